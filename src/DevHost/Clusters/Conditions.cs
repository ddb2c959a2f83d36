using Baton.Core.Cluster.Balancing;
using Baton.DevHost.Chaos;

namespace Baton.DevHost.Clusters;

/// <summary>How close to a deployment local clusters run.</summary>
/// <param name="Storage">The storage profile; null for plain Azurite.</param>
/// <param name="PaceMs">The nodes' <c>Wal:PaceMs</c>; null leaves it unset.</param>
/// <param name="UsesTls">Whether clients and Baton's processes connect with TLS.</param>
public sealed record Conditions(StorageProfile? Storage, int? PaceMs = null, bool UsesTls = false)
{
    /// <summary>Plain Azurite, no pacing, no TLS.</summary>
    public static Conditions Plain { get; } = new(Storage: null);

    /// <summary>
    /// Azure's storage profile, and the defaults of the deployment templates. Like them, it sets neither <c>Wal:PaceMs</c> nor
    /// <c>Kafka:BrokerIds</c>.
    /// </summary>
    public static Conditions Deployed { get; } = new(StorageProfile.Azure, UsesTls: true)
    {
        WritesPerSecond = 30,
        UsesTableJournal = true,
        LeaderPolicy = Core.Cluster.Balancing.LeaderPolicy.PreferCoordinator,
        WarmsUp = true,
        KafkaMaxIdleMs = 200_000,
    };

    /// <summary>The nodes' <c>Wal:WritesPerSecond</c>; null leaves it unset.</summary>
    public int? WritesPerSecond { get; init; }

    /// <inheritdoc cref="LocalClusterOptions.UsesTableJournal"/>
    public bool UsesTableJournal { get; init; }

    /// <summary>The control plane's <c>Placement:LeaderPolicy</c>; null keeps that of the cluster's options.</summary>
    public LeaderPolicy? LeaderPolicy { get; init; }

    /// <inheritdoc cref="LocalClusterOptions.WarmsUp"/>
    public bool WarmsUp { get; init; }

    /// <inheritdoc cref="LocalClusterOptions.KafkaMaxIdleMs"/>
    public int? KafkaMaxIdleMs { get; init; }

    /// <summary>Pacing and leaders are those of <see cref="Deployed"/>, whatever the storage and TLS.</summary>
    public bool IsPacedAsDeployed =>
        PaceMs == Deployed.PaceMs && WritesPerSecond == Deployed.WritesPerSecond && LeaderPolicy == Deployed.LeaderPolicy;

    /// <summary>With the write budget and the leader policy of <see cref="Deployed"/>, unless others were given.</summary>
    public Conditions Paced() => this with
    {
        WritesPerSecond = WritesPerSecond ?? Deployed.WritesPerSecond,
        LeaderPolicy = LeaderPolicy ?? Deployed.LeaderPolicy,
    };

    /// <summary>The options of a cluster on a machine that was started with <see cref="Storage"/>.</summary>
    public LocalClusterOptions Apply(LocalMachine machine, LocalClusterOptions options) => options with
    {
        PaceMs = PaceMs ?? options.PaceMs,
        WritesPerSecond = WritesPerSecond ?? options.WritesPerSecond,
        LeaderPolicy = LeaderPolicy ?? options.LeaderPolicy,
        UsesTableJournal = UsesTableJournal || options.UsesTableJournal,
        WarmsUp = WarmsUp || options.WarmsUp,
        KafkaMaxIdleMs = KafkaMaxIdleMs ?? options.KafkaMaxIdleMs,
        Tls = UsesTls ? machine.Certificates : options.Tls,
    };

    /// <summary>The pacing, in words.</summary>
    public string DescribePace() => (PaceMs, WritesPerSecond) switch
    {
        ( > 0, _) => $"paced at {PaceMs} ms",
        (null, > 0) => $"paced at {WritesPerSecond} writes a second",
        _ => "not paced",
    };

    /// <summary>The machine and these conditions, for the last line of a benchmark.</summary>
    public override string ToString() => $"{Environment.ProcessorCount} cores, .NET {Environment.Version}, Azurite in memory"
        + (Storage is null ? "" : $", storage profile {Storage.Name}")
        + ((PaceMs ?? WritesPerSecond) > 0 ? $", {DescribePace()}" : "")
        + (UsesTableJournal ? ", table journal" : "")
        + (LeaderPolicy is null ? "" : $", {LeaderPolicy}")
        + (UsesTls ? ", TLS" : "");
}
