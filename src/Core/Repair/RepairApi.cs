using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Repair;

/// <summary><c>POST /api/repairs/scan</c>.</summary>
/// <param name="Channel">The stored name of the only channel to scan. Without it, all are scanned.</param>
/// <param name="WithoutSecondary">Repair channels without a topic even if a secondary cannot be asked for its copy.</param>
public sealed record ScanLogsRequest(string? Channel = null, bool WithoutSecondary = false) : IRequestBody;

/// <summary><c>POST /repair</c>. With an id alone it asks how far the job is. Every request may be repeated.</summary>
/// <param name="Id">The job, as the caller names it.</param>
/// <param name="Scan">Starts the job: the channels to scan, which the node leads.</param>
/// <param name="Apply">After the scan: the channels to repair. This accepts the losses that the scan has reported, and no others.</param>
/// <param name="WithoutSecondary">With a scan: repair channels without a topic even if a secondary cannot be asked for its copy.</param>
public sealed record RepairRequest(
    string Id, IReadOnlyList<string>? Scan = null, IReadOnlyList<string>? Apply = null, bool WithoutSecondary = false) : IRequestBody;

/// <summary>What a scan has found or a repair has done, in an operation or in one node's job.</summary>
/// <param name="Running">It scans or repairs.</param>
/// <param name="Scanned">How many channels it has scanned.</param>
/// <param name="Rescued">Damaged blobs whose content the node has written again from memory.</param>
/// <param name="Channels">The channels that were not found whole. Once the job has ended, that includes those it could not scan.</param>
public sealed record RepairView(bool Running, int Scanned, IReadOnlyList<string> Rescued, IReadOnlyList<ChannelRepair> Channels);

/// <summary>How far the repair of a channel is.</summary>
public enum RepairStatus
{
    /// <summary>It was scanned, and can be repaired.</summary>
    Damaged,

    /// <summary>It waits for <see cref="RepairTerms"/>.</summary>
    Waiting,

    /// <summary>It is closed, and being rewritten.</summary>
    Repairing,

    /// <summary>It is whole and open.</summary>
    Repaired,

    /// <summary>See <see cref="ChannelRepair.Error"/>.</summary>
    Failed,
}

/// <summary>What is wrong with a channel, and what a repair does about it.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Status">How far that is.</param>
public sealed record ChannelRepair(string Channel, RepairStatus Status)
{
    /// <summary>Effects that a <see cref="Summary"/> names. The node's log has all.</summary>
    private const int EffectsShown = 50;

    /// <summary>The first damaged places.</summary>
    public IReadOnlyList<string> Damage { get; init; } = [];

    /// <summary>The records of which there is a copy.</summary>
    public IReadOnlyList<RestoredRange> Restored { get; init; } = [];

    /// <summary>Those of which there is none.</summary>
    public IReadOnlyList<LsnRange> Lost { get; init; } = [];

    /// <summary>If the log's end is unknown: records may be lost from the first LSN on, and new ones follow the last.</summary>
    public LsnRange? Skipped { get; init; }

    /// <summary>The readable parts of transactions that the loss aborts.</summary>
    public IReadOnlyList<LsnRange> Aborted { get; init; } = [];

    /// <summary>The ongoing Kafka transactions that may lack records. Once the channel waits, those that the repair has aborted.</summary>
    public IReadOnlyList<TransactionSummary> Transactions { get; init; } = [];

    /// <summary>The readable parts of the ongoing transactions that the scan has found.</summary>
    public IReadOnlyList<LsnRange> TransactionParts { get; init; } = [];

    /// <summary>The transaction coordinator could not be asked, so the repair may abort ongoing transactions that are not listed.</summary>
    public bool HasUnknownTransactions { get; init; }

    /// <summary>Where values of deleted keys may return, because the other cluster's log could not be compared far enough.</summary>
    public LsnRange? UncheckedKeys { get; init; }

    /// <summary>Nodes and clusters that may have a copy and could not be asked, with the reason.</summary>
    public IReadOnlyList<string> Unreachable { get; init; } = [];

    /// <summary>Sentences for the operator: what the loss means, and what to do about it.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The channel's term when it began to wait.</summary>
    public long Term { get; init; }

    /// <summary>When it got its status.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>Why it failed, and what to do.</summary>
    public string? Error { get; init; }

    /// <summary>Whether the repair gives up records, or may.</summary>
    public bool LosesRecords() => Lost.Count > 0 || Skipped is not null || UncheckedKeys is not null
        || Aborted.Count > 0 || Transactions.Count > 0 || HasUnknownTransactions;

    /// <summary>The first <see cref="Effects"/>, to follow "the repair" in a sentence.</summary>
    public string Summary(bool inOffsets)
    {
        var effects = Effects(inOffsets).ToList();
        var shown = string.Join("; ", effects.Take(EffectsShown).DefaultIfEmpty("loses no record"));
        return effects.Count > EffectsShown ? $"{shown}; and more" : shown;
    }

    /// <summary>What the repair does, losses first, in Kafka's offsets or else in LSNs.</summary>
    public IEnumerable<string> Effects(bool inOffsets)
    {
        LsnRange[] skipped = Skipped is null ? [] : [Skipped];
        LsnRange[] uncheckedKeys = UncheckedKeys is null ? [] : [UncheckedKeys];
        string[] unknown = HasUnknownTransactions ? ["aborts any other open transaction that may have lost records"] : [];
        return
        [
            .. Lost.Select(r => $"loses {Range(r.FirstLsn, r.LastLsn)}"),
            .. skipped.Select(r => $"loses any records from {One(r.FirstLsn)} on, and continues at {One(r.LastLsn + 1)}"),
            .. Aborted.Select(r => $"aborts the transaction at {Range(r.FirstLsn, r.LastLsn)}"),
            .. Transactions.Select(t => $"aborts {t.Describe()} in all its partitions, and fences its producer"),
            .. unknown,
            .. uncheckedKeys.Select(r => $"may bring back deleted keys at {Range(r.FirstLsn, r.LastLsn)}: "
                + "their tombstones may have expired, and the other cluster's log could not be compared far enough"),
            .. Restored.Select(r => $"restores {Range(r.FirstLsn, r.LastLsn)} from {r.From}"),
        ];

        ShownPosition One(long lsn) => new(lsn, inOffsets);
        string Range(long first, long last) => One(first).Through(last);
    }
}

/// <summary>Records, and the node or cluster that has them.</summary>
public sealed record RestoredRange(long FirstLsn, long LastLsn, string From);

/// <summary><c>POST /replicas/{channel}/records</c>: asks for the first records that a node's disk has of a range.</summary>
public sealed record ReplicaRecordsRequest(long FromLsn, long ThroughLsn) : IRequestBody;

/// <summary><c>POST /mirror/records</c>: the same of another cluster, as far as its epochs agree with <paramref name="Through"/>.</summary>
public sealed record MirrorRecordsRequest(string Topic, TopicOrigin Origin, int Partition, long FromLsn, LogEnd Through) : IRequestBody;

/// <summary>One record, as a batch of the log, and the term at which it was written.</summary>
public sealed record CopiedRecord(long Term, ReadOnlyMemory<byte> Batch);

/// <summary><c>POST /repair/metadata</c>: asks a node for the metadata in its memory, if that reaches beyond an LSN.</summary>
public sealed record MetadataMemoryRequest(long AfterLsn) : IRequestBody;

/// <summary>A node's metadata as a <see cref="MetadataSnapshot"/>, and its last time tick. Empty if it has nothing newer.</summary>
public sealed record MetadataMemory(ReadOnlyMemory<byte> Snapshot, long Tick);
