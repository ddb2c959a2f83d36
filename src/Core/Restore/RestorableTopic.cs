using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;

namespace Baton.Core.Restore;

/// <summary>What the metadata keeps of a deleted or retired topic while its logs are retained.</summary>
/// <param name="Name">The name that it had.</param>
/// <param name="TopicId">The id that it had.</param>
/// <param name="Origin">Its identity across clusters.</param>
/// <param name="Logs">Its logs.</param>
/// <param name="Partitions">How many partitions it had.</param>
/// <param name="ReplicationFactor">Its replication factor.</param>
/// <param name="BaseEpoch">See <see cref="TopicState.BaseEpoch"/>.</param>
/// <param name="Config">Its configs.</param>
public sealed record RestorableTopic(
    string Name,
    long TopicId,
    TopicOrigin Origin,
    TopicLogs Logs,
    int Partitions,
    int ReplicationFactor,
    long BaseEpoch,
    IReadOnlyDictionary<string, string> Config)
{
    private const int RowBytes = 64;

    /// <summary>The LSN of its deletion.</summary>
    public long DeletedLsn { get; init; }

    /// <summary>The time of its deletion.</summary>
    public DateTimeOffset DeletedAt { get; init; }

    /// <summary>It was retired, not deleted.</summary>
    public bool WasRetired { get; init; }

    /// <summary>Null unless it was itself a restored topic. Data before 0.6.0 has none.</summary>
    public NameTenure? Tenure { get; init; }

    /// <summary>The groups that had offsets on it.</summary>
    public IReadOnlyList<SavedGroup> Groups { get; init; } = [];

    /// <summary>Its part of each Kafka transaction that was ongoing at the deletion and is not decided yet.</summary>
    public IReadOnlyList<KafkaTransaction> Undecided { get; init; } = [];

    /// <summary>The Kafka transactions that committed, and whose markers its logs may lack.</summary>
    public IReadOnlyList<long> Commits { get; init; } = [];

    /// <summary>It is deleted, and this says what it was.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public TopicLifecycle.Deleted Lifecycle => new(TopicCodec.LifecycleOf(Config));

    /// <summary>What <see cref="Config"/> means. Each call decodes it.</summary>
    public TopicProperties Properties() => TopicCodec.Decode(Config);

    /// <summary>What Kafka clients called it.</summary>
    public string KafkaName() => KafkaNames.Of(Name, Config);

    /// <summary>The channels of its partitions.</summary>
    public IEnumerable<string> Channels() => Enumerable.Range(0, Partitions).Select(Logs.ChannelOf);

    /// <summary>Its approximate size. It decides what is evicted, so changing it changes the state that a log leads to.</summary>
    internal long SizeBytes() => (RowBytes * (4L + Commits.Count))
        + Config.Sum(c => c.Key.Length + c.Value.Length)
        + Groups.Sum(g => RowBytes + (g.Name?.Length ?? 0) + g.Offsets.Sum(o => SizeOf(o.Note)))
        + Undecided.Sum(t => (RowBytes * t.Partitions.Count) + t.Offsets.Sum(o => SizeOf(o.Note)));

    private static long SizeOf(string? note) => RowBytes + (note?.Length ?? 0);
}

/// <summary>A group's offsets on a deleted topic, in the order of their commits, and what it takes to create the group again.</summary>
public sealed record SavedGroup(string GroupId, string? Name, string? Protocol, IReadOnlyList<SavedOffset> Offsets);

/// <summary>A committed offset on a deleted topic.</summary>
public sealed record SavedOffset(int Partition, long Offset, string? Note)
{
    /// <summary>What it stands for.</summary>
    public OffsetState State() => OffsetState.Of(Offset, Note);
}

/// <summary>A topic's logs, by the name and generation under which they were created. A restore does not rename them.</summary>
public sealed record TopicLogs(string Name, long Generation)
{
    /// <summary>The channel of <paramref name="partition"/>.</summary>
    public string ChannelOf(int partition) => PartitionChannels.NameOf(Name, partition, Generation);
}

/// <summary>How a topic was restored.</summary>
/// <param name="At">When.</param>
/// <param name="Logs">The logs that it continues.</param>
/// <param name="From">The deleted topic, of which secondaries may still have a copy; null if it was retired.</param>
/// <param name="Commits">See <see cref="RestorableTopic.Commits"/>. Each partition writes these markers itself.</param>
public sealed record TopicRestore(DateTimeOffset At, TopicLogs Logs, TopicOrigin? From, IReadOnlyList<long> Commits)
{
    /// <summary>The deleted topic's <see cref="RestorableTopic.Tenure"/>.</summary>
    public NameTenure? Before { get; init; }
}

/// <summary>Which topic of which name a restored topic was, and its <see cref="TopicState.NamedAt"/>.</summary>
public sealed record NameTenure(string Name, long Generation, DateTimeOffset? NamedAt);
