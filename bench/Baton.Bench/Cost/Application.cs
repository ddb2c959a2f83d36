namespace Baton.Bench.Cost;

/// <summary>What an application's consumers do with their offsets.</summary>
internal enum Consumption
{
    None,
    AutoCommit,
    CommitEachPoll,
    CopyInTransactions,
}

/// <summary>An ordinary Kafka application: one producer of keyed 1 KiB messages, and perhaps a consumer group.</summary>
internal sealed record Application(string Name, string Description)
{
    public static readonly Application Idempotent = new("idempotent", "an idempotent producer") { IsIdempotent = true };

    public static readonly IReadOnlyList<Application> All =
    [
        new("produce", "a producer with default settings"),
        Idempotent,
        new("consume", "a producer, and consumers with auto-commit") { Consumption = Consumption.AutoCommit },
        new("commit", "a producer, and consumers that commit after each poll") { Consumption = Consumption.CommitEachPoll },
        new("eos", "a producer, and consumers that copy to a second topic exactly once") { Consumption = Consumption.CopyInTransactions },
        new("compacted", "a producer that updates a few keys of a compacted topic") { IsCompacted = true },
        new("bulk", "a producer with 16 KB batches at full speed") { IsBulk = true, HasSmallBatches = true },
    ];

    public Consumption Consumption { get; init; }

    public bool IsIdempotent { get; init; }

    /// <summary>The producer's <c>linger.ms</c>; null for its default.</summary>
    public int? LingerMs { get; init; }

    public bool IsCompacted { get; init; }

    public bool IsBulk { get; init; }

    public bool HasSmallBatches { get; init; }

    public bool Copies => Consumption == Consumption.CopyInTransactions;

    /// <summary>On a shared cluster it would flush or compact what earlier applications wrote, and be billed for that.</summary>
    public bool NeedsOwnCluster => IsCompacted || IsBulk;
}
