using Baton.Deployment.Azd;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>The azd settings that a cluster of the pair must have. It keeps all others as they are.</summary>
internal static class ClusterSettings
{
    public const string PairHost = "BATON_KAFKA_PAIR_HOST", PeerNetwork = "BATON_PEER_NETWORK_ID", WitnessId = "BATON_WITNESS_ID";

    /// <summary>In this machine's environment from before an <c>azd up</c> until it has succeeded.</summary>
    public const string Unfinished = "BATON_UP_UNFINISHED";

    private const string Id = "BATON_CLUSTER_ID", Network = "BATON_NETWORK", PromotionReady = "BATON_PROMOTION_READY";

    /// <summary>The one setting that only the hooks read.</summary>
    private const string HookTimeout = "BATON_HOOK_TIMEOUT";

    /// <summary>This command or the provisioning sets them.</summary>
    private static readonly string[] Derived =
    [
        PairHost, PeerNetwork, WitnessId, "BATON_PAIRED", "BATON_PEERED_NETWORK_ID", "BATON_CONNECTED_WITNESS_ID", "BATON_NETWORK_ID",
        "BATON_CONTROL_PLANE_URL", "BATON_PACKED_SETTINGS",
    ];

    /// <summary>The two clusters cannot have the same value.</summary>
    private static readonly string[] Distinct =
    [
        Id, Network, "BATON_KAFKA_HOST", "BATON_NODE_SUBNET_ID", "BATON_GATEWAY_SUBNET_ID", "BATON_CONTROL_PLANE_SUBNET_ID",
        "BATON_ENDPOINT_SUBNET_ID",
    ];

    /// <summary>They depend on a cluster's own network, history or secrets, so a new cluster does not take them from the other.</summary>
    private static readonly string[] NotInherited =
    [
        "BATON_DNS_ZONES", "BATON_OUTBOUND_TYPE", "BATON_SERVICE_CIDR", "BATON_MAINTENANCE_DAY", "BATON_HELD_NODES", "BATON_NODE_POOL",
        "BATON_SCHEMA_REGISTRY_URL", "BATON_SCHEMA_REGISTRY_USER",
    ];

    /// <summary>They would win over a <c>BATON_SIZE</c> of the file.</summary>
    private static readonly string[] OfSize = ["BATON_NODES", "BATON_GATEWAYS"];

    /// <summary>The rest of a sentence about the setting; null if the file may have it.</summary>
    public static string? WhyNotInFile(string name, bool isShared, Checkout checkout) => name switch
    {
        _ when IsCredential(name) => "is a secret or a certificate, which the file must not hold. Set it with `azd env set`.",
        _ when Derived.Contains(name) => "is set by this command. Remove it.",
        _ when isShared && Distinct.Contains(name) => "differs between the clusters. Move it to first.settings or second.settings.",
        _ when name != HookTimeout && !checkout.Defaults.ContainsKey(name) => "is unknown. See docs/reference/deployment.md.",
        _ => null,
    };

    /// <summary>All but the settings that refer to other parts of the pair.</summary>
    public static Dictionary<string, string> Wanted(ClusterFacts cluster, PairFacts facts, Checkout checkout)
    {
        var wanted = new Dictionary<string, string>(cluster.Entry.Settings, StringComparer.Ordinal) { ["BATON_PAIRED"] = "true" };

        // With "auto", only the second cluster is ready.
        wanted.TryAdd(PromotionReady, cluster.Settings[PromotionReady] == "false" ? "false" : "true");
        if (cluster.Provisioned is null)
        {
            foreach (var (name, value) in OfNew(cluster, facts, checkout).Where(setting => !cluster.Settings.Has(setting.Key)))
            {
                wanted.TryAdd(name, value);
            }
        }

        return wanted;
    }

    /// <summary>The cluster's settings once it has <paramref name="wanted"/>.</summary>
    public static AzdSettings With(this AzdSettings settings, IReadOnlyDictionary<string, string> wanted) =>
        new(wanted.UnionBy(settings.Values, setting => setting.Key, StringComparer.Ordinal));

    /// <summary>The names of the wanted values that the last provisioning did not have.</summary>
    public static IEnumerable<string> Changed(AzdSettings provisioned, IReadOnlyDictionary<string, string> wanted, Checkout checkout) =>
        from name in wanted.Keys.Order(StringComparer.Ordinal)
        where checkout.Defaults.ContainsKey(name)
        let byDefault = checkout.Defaults[name]
        where provisioned.Or(name, byDefault) != (wanted[name].Length > 0 ? wanted[name] : byDefault)
        select name;

    private static bool IsCredential(string name) => name is "BATON_KAFKA_CERTIFICATE"
        || name.StartsWith("BATON_TLS_", StringComparison.Ordinal)
        || name.StartsWith("BATON_CURRENT_", StringComparison.Ordinal)
        || name.StartsWith("BATON_ALTERNATE_", StringComparison.Ordinal)
        || name.StartsWith("BATON_SCHEMA_REGISTRY_PASSWORD", StringComparison.Ordinal);

    // A secondary must carry the primary's load and accept its clients, also when this machine has never seen its environment.
    private static Dictionary<string, string> OfNew(ClusterFacts cluster, PairFacts facts, Checkout checkout)
    {
        var peer = facts.PeerOf(cluster);
        var hasSize = facts.Clusters.Any(c => c.Entry.Settings.ContainsKey("BATON_SIZE"));
        var settings = (peer.IsNew ? new([]) : peer.Settings).Values
            .Where(setting => setting.Value.Length > 0 && WhyNotInFile(setting.Key, isShared: true, checkout) is null)
            .Where(setting => !NotInherited.Contains(setting.Key) && !peer.Entry.Settings.ContainsKey(setting.Key))
            .Where(setting => !hasSize || !OfSize.Contains(setting.Key))
            .ToDictionary(StringComparer.Ordinal);
        var isFirst = ReferenceEquals(cluster, facts.First);
        var theirs = peer.Settings.With(peer.Entry.Settings);
        var predecessor = peer.Running?.View.FormerPrimary ?? peer.Running?.Secondaries.FirstOrDefault();
        settings[Id] = predecessor?.ClusterId ?? Free(Id, "a", "b");

        // Azure refuses two peers with the same addresses. A hook deletes only the peering with this environment's former network.
        var taken = peer.PeeredRanges
            .Where(other => !other.Id.Contains($"/{cluster.Environment.Group}/", StringComparison.OrdinalIgnoreCase))
            .Select(other => other.Range);
        settings[Network] = Enumerable.Range(2, 254).Select(number => $"{number}").Prepend(Free(Network, "0", "1"))
            .First(number => number != theirs[Network] && !taken.Contains($"10.{number}.0.0/16", StringComparer.Ordinal));
        return settings;

        string Free(string name, string ofFirst, string ofSecond) =>
            theirs[name] == ofFirst || (!isFirst && theirs[name] != ofSecond) ? ofSecond : ofFirst;
    }
}
