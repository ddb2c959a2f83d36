namespace Baton.Functions.Hosting;

/// <summary>The cluster's id, and the bearer token of every call to its nodes.</summary>
internal sealed record ClusterOptions(string Id, string Secret)
{
    /// <summary>The cluster is deployed for a pair: see <see cref="Core.Replication.ReplicateStanding.AwaitsAttach"/>.</summary>
    public bool IsPaired { get; init; }

    /// <summary>The operator has said that it is not one of a pair, also if it once was. Without the setting, neither is known.</summary>
    public bool IsSingle { get; init; }

    public static ClusterOptions From(IConfiguration configuration) =>
        new(configuration.RequiredId("Cluster:Id"), configuration.RequiredSecret("Cluster:Secret"))
        {
            IsPaired = configuration.Switch("Cluster:Paired", byDefault: false),
            IsSingle = !configuration.Switch("Cluster:Paired", byDefault: true),
        };

    /// <summary>Omits the secret, because options are logged.</summary>
    public override string ToString() => $"cluster {Id}";
}
