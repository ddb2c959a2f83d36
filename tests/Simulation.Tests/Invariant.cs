namespace Baton.Simulation.Tests;

/// <summary>What the simulation checks.</summary>
internal enum Invariant
{
    /// <summary>A term is opened once, and no lower term appends after that.</summary>
    OneLeaderAppends,

    /// <summary>Every later leader and reader finds each acknowledged record, once and at its LSN.</summary>
    RecordsStay,

    /// <summary>Batches that a producer has in flight together are stored in the order of their sequences.</summary>
    BatchesKeepTheirOrder,

    /// <summary>A fetch returns exactly the stored batches of its range and isolation, byte for byte.</summary>
    FetchIsTheLog,

    /// <summary>A session reports each move of an end that it has served, and that ends its polls at once.</summary>
    ConsumerIsWoken,

    /// <summary>An offset of a partition means the same message in both regions, for ever.</summary>
    OneMessagePerOffset,

    TermsAndEpochsRise,

    /// <summary>Neither a channel nor the stored configuration goes back behind a forced promotion.</summary>
    ForcedConfigurationStays,

    /// <summary>A broadcast ends up on all channels of a region or on none.</summary>
    BroadcastIsWhole,

    /// <summary>A replica holds only stored records, at their LSNs and without a gap. Its oldest may be evicted.</summary>
    ReplicaIsAPrefix,

    /// <summary>An in-sync replica is a prefix of the log. When it becomes one, it has all records of earlier terms.</summary>
    NoFalseInSync,

    /// <summary>No reader of what is committed gets a batch of a transaction that is open or aborted.</summary>
    NoAbortedRead,

    /// <summary>An acknowledged commit can be read, unless a promotion with loss came after it.</summary>
    CommitIsKept,

    /// <summary>The same for a batch outside transactions.</summary>
    WriteIsKept,

    /// <summary>The same for what a consumer has read, at its offset. And no cluster's own cut takes back what it has served.</summary>
    ReadIsKept,

    /// <summary>A cut has every record that a client may have seen before its state was taken.</summary>
    CutHasItsRecords,

    /// <summary>A promoted cluster has not deleted input whose results it lacks.</summary>
    InputIsKept,

    /// <summary>A promotion under RPO 0 skips two spans at most.</summary>
    GapIsSmall,

    /// <summary>Under RPO 0, a log enters no span that the secondary would use if it were promoted now.</summary>
    TailFitsSmallGap,

    /// <summary>All batches of a transaction can be read once, or none, unless a promotion has kept all that arrived.</summary>
    WholeOrAbsent,

    BatchInItsTransaction,

    RetryEndsNoLaterTransaction,

    /// <summary>An application's output has every input below its committed position.</summary>
    NoOffsetAheadOfOutput,

    /// <summary>The input of every transactional output can be read.</summary>
    NoOutputWithoutInput,

    /// <summary>A transactional output has no input twice, and none from the committed position on.</summary>
    InputCountsOnce,

    /// <summary>Once faults stop every channel accepts writes, nothing stays open, and replicas and the cut catch up.</summary>
    NothingHangs,

    /// <summary>A failover, a switchover and a lossless promotion give producers no error.</summary>
    NoErrorWithoutLoss,

    /// <summary>A leader that begins from a snapshot has the state of one that has applied every record.</summary>
    ReplayEqualsLive,

    /// <summary>The secondary, which may have been primary before, ends up with the primary's records and transactions.</summary>
    CopiesAreEqual,
}

internal sealed class BrokenInvariantException(Invariant invariant, string detail) : Exception($"{invariant}: {detail}");
