using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Deployment.Azd;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>What Azure, this machine and the clusters have now. The witness and the name are null while Azure lacks them.</summary>
internal sealed record PairFacts(ClusterFacts First, ClusterFacts Second, WitnessFacts? Witness = null, NameFacts? PairName = null)
{
    public IReadOnlyList<ClusterFacts> Clusters => [First, Second];

    public ClusterFacts PeerOf(ClusterFacts cluster) => ReferenceEquals(cluster, First) ? Second : First;
}

/// <summary>One cluster, which need not exist.</summary>
internal sealed record ClusterFacts(ClusterEntry Entry)
{
    public AzdEnvironment Environment => Entry.Environment;

    /// <summary>Its environment on this machine; null if there is none.</summary>
    public AzdSettings? Local { get; init; }

    /// <summary>The settings and outputs of its last provisioning that succeeded, from Azure; null if there was none.</summary>
    public AzdSettings? Provisioned { get; init; }

    /// <summary>What it has, or else what <c>azd up</c> would give it.</summary>
    public AzdSettings Settings => Provisioned ?? Local ?? new([]);

    /// <summary>Whether its Kubernetes cluster exists, and so has its share of the quota.</summary>
    public bool HasMachines { get; init; }

    /// <summary>The ids of the networks to which the templates' network has a working peering.</summary>
    public IReadOnlyList<string> PeeredNetworks { get; init; } = [];

    /// <summary>The addresses of the other networks in its peerings, also of disconnected ones, by their ids.</summary>
    public IReadOnlyList<(string Id, string Range)> PeeredRanges { get; init; } = [];

    public CertificateFacts Certificates { get; init; } = new();

    /// <summary>Null until its control plane has been deployed.</summary>
    public ClusterAccess? Access { get; init; }

    /// <summary>Its name in <c>baton clusters</c>.</summary>
    public string Name => Access?.Name ?? Environment.Name;

    /// <summary>Null if its control plane was never deployed, or does not respond.</summary>
    public RunningFacts? Running { get; init; }

    /// <summary>Why a control plane that has been deployed could not be read.</summary>
    public string? Failure { get; init; }

    /// <summary>It has never taken a write: it does not exist, no node has joined it, or it waits for its first attach.</summary>
    public bool IsNew => Running is null or { View: { Version: 0, AwaitsAttach: true } } or { View.Version: 0, HasHadNodes: false };

    /// <summary>Whether an entry of a replicate configuration is this cluster. Ids repeat between deployments.</summary>
    public bool Is(ReplicateCluster? entry) => entry is not null && Provisioned is not null
        && ClusterAddress.Normal(entry.Uri) == ClusterAddress.Normal(Provisioned["BATON_CONTROL_PLANE_URL"]);
}

/// <summary>What a cluster says of itself.</summary>
/// <param name="View">Its role and the pair's configuration.</param>
/// <param name="Versions">Of its control plane, its live nodes and a gateway. A held node is left out.</param>
internal sealed record RunningFacts(ReplicateConfigurationView View, IReadOnlyList<string> Versions)
{
    public bool HasHadNodes { get; init; } = true;

    /// <summary>Whether a node and a gateway run.</summary>
    public bool HasServers { get; init; } = true;

    public bool HasTopics { get; init; } = true;

    /// <summary>Whether it has users or ACLs. That is read only while it waits for its first attach, and with a login.</summary>
    public bool HasUsers { get; init; }

    /// <summary>Whether <c>baton pause</c> holds its failovers and automatic promotions back.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Whether it has topics, or may have metadata of a primary.</summary>
    public bool HasData { get; init; }

    /// <summary>The address that its gateways advertise; null if the port is closed.</summary>
    public string? Kafka { get; init; }

    /// <summary>Null if it mirrors nothing, or no node responds.</summary>
    public MirrorStatus? Mirror { get; init; }

    /// <summary>On a former primary: all its partitions are counted, and none has a record that the new primary lacks.</summary>
    public bool HasNothingToSalvage { get; init; }

    /// <summary>Whether a secondary in its configuration responds.</summary>
    public bool HasLiveSecondary { get; init; }

    public IEnumerable<ReplicateCluster> Secondaries =>
        ReplicateRoles.TargetsOf(View.Configuration, View.ClusterId).Select(id => View.Configuration!.Find(id)!);
}

/// <summary>The witness's storage account.</summary>
/// <param name="Id">Its resource id.</param>
/// <param name="Url">The blob.</param>
/// <param name="Principals">The identities that may write it.</param>
internal sealed record WitnessFacts(string Id, string Url, IReadOnlyList<string> Principals)
{
    public bool IsPrivate { get; init; }

    /// <summary>In the form of <c>BATON_TAGS</c>.</summary>
    public string Tags { get; init; } = "";
}

/// <summary>The Traffic Manager profile.</summary>
/// <param name="DnsName">Its name in DNS.</param>
/// <param name="Targets">The host names of its endpoints.</param>
internal sealed record NameFacts(string DnsName, IReadOnlyList<string> Targets)
{
    /// <summary>The names of the endpoints that an operator has disabled.</summary>
    public IReadOnlyList<string> Disabled { get; init; } = [];

    /// <summary>In the form of <c>BATON_TAGS</c>.</summary>
    public string Tags { get; init; } = "";
}
