namespace Baton.Cli.Cluster.Deploy;

/// <summary>What the file of <c>baton deploy</c> asks for, checked and with its defaults.</summary>
/// <param name="Subscription">The id of the subscription of all environments.</param>
/// <param name="First">The cluster that is the primary of a new pair.</param>
/// <param name="Second">The other cluster.</param>
internal sealed record PairFile(string Subscription, ClusterEntry First, ClusterEntry Second)
{
    /// <summary>The subscription's tenant; null for the one that azd chooses.</summary>
    public string? Tenant { get; init; }

    /// <summary>The lag limit; null for none.</summary>
    public long? MaxLagMs { get; init; } = 0;

    /// <summary>Whether the file has chosen that limit.</summary>
    public bool HasRpo { get; init; }

    /// <summary>Null for a pair without a witness.</summary>
    public AzdEnvironment? Witness { get; init; }

    /// <summary>Null for a pair without a name.</summary>
    public AzdEnvironment? PairName { get; init; }

    /// <summary>The user's own DNS name for the pair.</summary>
    public string? PairHost { get; init; }

    /// <summary>The tags that both clusters get, and so the witness and the name too; null if the file has none.</summary>
    public string? Tags { get; init; }
}

/// <summary>One cluster of the file.</summary>
/// <param name="Environment">Where it is deployed.</param>
/// <param name="Settings">The settings for both clusters, and over them its own.</param>
internal sealed record ClusterEntry(AzdEnvironment Environment, IReadOnlyDictionary<string, string> Settings);

/// <summary>An environment of one of the checkout's three azd projects.</summary>
/// <param name="Project">The project's folder in the checkout.</param>
/// <param name="Name">Its name, after which the resource group is named.</param>
/// <param name="Region">As Azure's APIs spell it.</param>
internal sealed record AzdEnvironment(string Project, string Name, string Region)
{
    public string Group => $"rg-{Name}";

    public override string ToString() => Name;
}
