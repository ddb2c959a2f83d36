namespace Baton.Simulation.Tests;

/// <summary>What the simulation checks.</summary>
internal enum Invariant
{
    /// <summary>A term is opened once, and no lower term appends after that.</summary>
    OneLeaderAppends,

    /// <summary>Every later leader and reader finds each acknowledged record, once and at its LSN.</summary>
    RecordsStay,

    /// <summary>An offset of a partition means the same message in both regions, for ever.</summary>
    OneMessagePerOffset,

    TermsAndEpochsRise,

    /// <summary>Neither a channel nor the stored configuration goes back behind a forced promotion.</summary>
    ForcedConfigurationStays,

    /// <summary>A broadcast ends up on all channels of a region or on none.</summary>
    BroadcastIsWhole,

    /// <summary>An in-sync replica is a prefix of the log. When it becomes one, it has all records of earlier terms.</summary>
    NoFalseInSync,

    /// <summary>No reader of what is committed gets a batch of a transaction that is open or aborted.</summary>
    NoAbortedRead,

    /// <summary>An acknowledged commit can be read, unless an asynchronous secondary was promoted by force.</summary>
    CommitIsKept,

    /// <summary>All batches of a transaction can be read once, or none, unless a promotion has named its producer.</summary>
    WholeOrAbsent,

    BatchInItsTransaction,

    RetryEndsNoLaterTransaction,

    /// <summary>Below the group's offset each input is in one readable transaction, and from there on in none.</summary>
    InputCountsOnce,

    /// <summary>Once faults stop every channel accepts writes, nothing stays open, and replicas and the secondary catch up.</summary>
    NothingHangs,

    /// <summary>A promotion under RPO 0 names nobody.</summary>
    NoneNamedWithoutLoss,

    /// <summary>A leader that begins from a snapshot has the state of one that has applied every record.</summary>
    ReplayEqualsLive,

    /// <summary>The secondary, which may have been primary before, ends up with the primary's records and transactions.</summary>
    CopiesAreEqual,
}

internal sealed class BrokenInvariantException(Invariant invariant, string detail) : Exception($"{invariant}: {detail}");
