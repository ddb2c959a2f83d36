using Baton.Deployment.Azd;

namespace Baton.TestLibrary;

/// <summary>Runs the real programs of the clusters that <see cref="AzdStandIn"/> deploys.</summary>
internal interface IClusterHosts
{
    /// <summary>The blob that a provisioned witness offers.</summary>
    public string WitnessUrl { get; }

    /// <summary>What a first cluster gets as its client secret.</summary>
    public string ClientSecret { get; }

    /// <summary>The CA of the programs' real certificates, as PEM; null if they serve no TLS.</summary>
    public string? Ca { get; }

    /// <summary>The addresses of a cluster, which a rebuild does not change.</summary>
    public (Uri ControlPlane, Uri Gateway) AddressesOf(string clusterId);

    /// <summary>Starts or restarts a cluster's programs, and returns the vault's secret <c>operator</c>.</summary>
    public Task<string> DeployAsync(AzdSettings settings);

    /// <summary>Ends a cluster's programs, and deletes its data.</summary>
    public Task DeleteAsync(string clusterId);
}
