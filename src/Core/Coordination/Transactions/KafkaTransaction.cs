using System.Text.Json.Serialization;
using Baton.Core.Metadata;

namespace Baton.Core.Coordination.Transactions;

/// <summary>What the coordinator has done with a Kafka transaction.</summary>
public enum TransactionPhase
{
    /// <summary>It accepts partitions, offsets and batches.</summary>
    Ongoing,

    /// <summary>The commit is decided, and its offsets are applied. Markers may be missing.</summary>
    Committing,

    /// <summary>The abort is decided. Markers may be missing.</summary>
    Aborting,

    /// <summary>All commit markers are written. Versions before 0.4.0 kept it until every secondary had them.</summary>
    Committed,
}

/// <summary>A Kafka transaction at its coordinator.</summary>
/// <param name="TxnId">Its id, in the metadata and in every partition: see <see cref="TransactionIds"/>.</param>
/// <param name="TransactionalId">Its producer's name.</param>
/// <param name="ProducerId">Its producer.</param>
/// <param name="Phase">How far it is.</param>
/// <param name="ExpiresAt">When it is aborted, if it is still ongoing.</param>
public sealed record KafkaTransaction(long TxnId, string TransactionalId, long ProducerId, TransactionPhase Phase, DateTimeOffset ExpiresAt)
{
    /// <summary>Partitions and groups of one transaction, each.</summary>
    public const int MaxEntries = 5_000;

    // So many fit into one record, whatever their names and notes are.
    private const int PartitionsPerCommand = 5_000;
    private const int OffsetBytesPerCommand = 1_000_000;

    // The JSON of an offset with the longest names and numbers, and of an escaped character of its note.
    private const int OffsetBytes = 256;
    private const int NoteCharBytes = 6;

    /// <summary>Its partitions.</summary>
    public IReadOnlyList<TransactionPartition> Partitions { get; init; } = [];

    /// <summary>The groups that it may commit offsets of.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>The offsets that it commits.</summary>
    public IReadOnlyList<TransactionOffset> Offsets { get; init; } = [];

    /// <summary>If a version before 0.4.0 has merged a run of commits into it, the first of them.</summary>
    public long? MergedFrom { get; init; }

    /// <summary>Its commit or abort is decided, and markers may be missing.</summary>
    [JsonIgnore]
    public bool NeedsMarkers => Phase is TransactionPhase.Committing or TransactionPhase.Aborting;

    /// <summary>Its commit is decided.</summary>
    [JsonIgnore]
    public bool IsCommit => Phase is TransactionPhase.Committing or TransactionPhase.Committed;

    /// <summary>The first transaction that it stands for.</summary>
    [JsonIgnore]
    public long FirstTxnId => MergedFrom ?? TxnId;

    /// <summary>The same without partitions, groups and offsets.</summary>
    public KafkaTransaction Header() => this with { Partitions = [], Groups = [], Offsets = [] };

    /// <summary>The commands that add all of it to the metadata.</summary>
    public IEnumerable<MetadataCommand> ToCommands() =>
    [
        new PutTransaction(Header() with { Groups = Groups, Partitions = [.. Partitions.Take(PartitionsPerCommand)] }),
        .. Partitions.Chunk(PartitionsPerCommand).Skip(1).Select(some => new PutTransaction(Header() with { Partitions = some })),
        .. ToAdd(Offsets),
    ];

    /// <summary>The commands that add offsets to it, or replace those of the same partitions.</summary>
    public IEnumerable<MetadataCommand> ToAdd(IEnumerable<TransactionOffset> offsets) =>
        MetadataBatches.Split(offsets, o => OffsetBytes + (NoteCharBytes * (o.Note?.Length ?? 0)), OffsetBytesPerCommand)
            .Select(some => new PutTransaction(Header() with { Offsets = some }));

    /// <summary>With the header of <paramref name="later"/>, and its entries in place of those with the same key or behind them.</summary>
    public KafkaTransaction Merge(KafkaTransaction later) => later with
    {
        Partitions = Merge(Partitions, later.Partitions, p => p.Key),
        Groups = Merge(Groups, later.Groups, g => g),
        Offsets = Merge(Offsets, later.Offsets, o => o.Key),
    };

    /// <summary>Without the partitions and offsets of other topics.</summary>
    public KafkaTransaction Only(Func<string, bool> keepsTopic) =>
        Partitions.All(p => keepsTopic(p.Topic)) && Offsets.All(o => keepsTopic(o.Topic)) ? this : this with
        {
            Partitions = [.. Partitions.Where(p => keepsTopic(p.Topic))],
            Offsets = [.. Offsets.Where(o => keepsTopic(o.Topic))],
        };

    /// <summary>Whether both say the same.</summary>
    public bool Equals(KafkaTransaction? other) => other is not null
        && (TxnId, ProducerId, Phase, ExpiresAt) == (other.TxnId, other.ProducerId, other.Phase, other.ExpiresAt)
        && (TransactionalId, MergedFrom) == (other.TransactionalId, other.MergedFrom)
        && Partitions.SequenceEqual(other.Partitions) && Offsets.SequenceEqual(other.Offsets)
        && Groups.SequenceEqual(other.Groups, StringComparer.Ordinal);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(TxnId, Phase);

    private static IReadOnlyList<T> Merge<T, TKey>(IReadOnlyList<T> earlier, IReadOnlyList<T> later, Func<T, TKey> keyOf)
        where TKey : notnull
    {
        if (later.Count == 0)
        {
            return earlier;
        }

        var merged = new OrderedDictionary<TKey, T>();
        foreach (var entry in earlier.Concat(later))
        {
            merged[keyOf(entry)] = entry;
        }

        return [.. merged.Values];
    }
}

/// <summary>A partition by its topic's name in the metadata, which all clusters share.</summary>
public readonly record struct PartitionKey(string Topic, int Partition);

/// <summary>A partition of a transaction.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">Its number.</param>
/// <param name="LastLsn">The transaction's last record there; 0 for none. Only versions before 0.4.0 note it.</param>
/// <param name="MarkerLsn">Its marker there, once it is <see cref="TransactionPhase.Committed"/>.</param>
public sealed record TransactionPartition(string Topic, int Partition, long LastLsn = 0, long MarkerLsn = 0)
{
    /// <summary>Which partition it is.</summary>
    [JsonIgnore]
    public PartitionKey Key => new(Topic, Partition);
}

/// <summary>An offset that a transaction commits.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">As <see cref="CommitOffset.Offset"/>.</param>
/// <param name="Note">As <see cref="CommitOffset.Note"/>.</param>
/// <param name="Previous">From the decision on, the offset that it replaced. Nothing reads it, but stored commands have it.</param>
public sealed record TransactionOffset(string GroupId, string Topic, int Partition, long Offset, string? Note = null, long Previous = 0)
{
    /// <summary>The version of the request that sent it, and then of the decision that applied it; 0 if it is not known.</summary>
    public long Version { get; init; }

    /// <summary>Which offset it is.</summary>
    [JsonIgnore]
    public (string GroupId, string Topic, int Partition) Key => (GroupId, Topic, Partition);

    /// <summary>What it commits.</summary>
    public OffsetState State() => OffsetState.Of(Offset, Note);
}
