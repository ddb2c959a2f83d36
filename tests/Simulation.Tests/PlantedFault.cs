namespace Baton.Simulation.Tests;

/// <summary>A mistake that the simulation makes on purpose, to show that its checks find it.</summary>
internal enum PlantedFault
{
    None,

    /// <summary>The detector reports nobody.</summary>
    SilenceIsNotReported,

    /// <summary>The control plane writes a plan over a state that has changed since it was read.</summary>
    StateWriteIsUnconditional,

    /// <summary>A new leader does not seal its predecessor's journal.</summary>
    JournalIsNotSealed,

    /// <summary>A takeover drops the journals that hold a channel's unflushed records.</summary>
    HandOverForgetsEarlierTenures,

    /// <summary>A journal block counts as written although storage lacks it.</summary>
    LostBlockAcknowledged,

    /// <summary>Batches reach the node without their producer id and sequence.</summary>
    RetryLosesItsSequence,

    /// <summary>The same, and batches in flight overtake each other.</summary>
    PipelineIsReordered,

    /// <summary>A session reads from the offset after the one that was asked for.</summary>
    FetchSkipsAnOffset,

    /// <summary>A session does not name the partitions that have changed.</summary>
    ChangeIsNotReported,

    /// <summary>A poll ends only at its timeout.</summary>
    PollIsNotWoken,

    /// <summary>Followers get a block that storage lacks.</summary>
    LostBlockReplicated,

    /// <summary>A node follows only what it was assigned at its start.</summary>
    FollowerMissesAssignments,

    /// <summary>A recovery session takes a replica's last record for the log's, and heartbeats do not object.</summary>
    LineageIsNotCompared,

    /// <summary>A promoted partition appends without the gap of its epoch.</summary>
    GapLeftOut,

    /// <summary>A switchover does not wait for the successor.</summary>
    SwitchoverWithoutDrain,

    /// <summary>A promotion does not complete the broadcasts that have arrived in part.</summary>
    BroadcastsNotCompleted,

    /// <summary>A configuration that arrives by replication is treated as an operator's.</summary>
    ArrivalTakenForLocal,

    /// <summary>Each attempt of a gateway takes the producer's version of the moment when it arrives.</summary>
    VersionReadPerAttempt,

    /// <summary>A batch joins the transaction that is ongoing when it reaches the partition.</summary>
    BatchBoundAtPartition,

    /// <summary>Markers are sent while the decision is not durable.</summary>
    MarkersBeforeDecision,

    /// <summary>A partition acknowledges a marker that is not durable.</summary>
    MarkerAcknowledgedEarly,

    /// <summary>The coordinator responds while its decision is not durable.</summary>
    DecisionAcknowledgedEarly,

    /// <summary>Only a request of its producer completes a decided transaction.</summary>
    NoSweep,

    /// <summary>A consumer gets its offset while a transaction has another one pending.</summary>
    UnstableOffsets,

    /// <summary>A leader reports a gap in the sequences without asking storage whether it still leads.</summary>
    DeposedLeaderRejectsSequence,

    /// <summary>Under RPO 0, markers are sent before the secondary has the decision.</summary>
    MarkersOvertakeDecision,

    /// <summary>A promoted partition's gap aborts what is open.</summary>
    GapAbortsAll,

    /// <summary>A partition waits for a marker even when its metadata says that none will come.</summary>
    OrphansStayOpen,

    /// <summary>Offsets and decisions are mirrored without waiting for the records.</summary>
    CutWithoutBarrier,

    /// <summary>A barrier does not check the terms of its responses against a later cluster state.</summary>
    DeposedLeaderPassesBarrier,

    /// <summary>The commands of a cut take effect one by one.</summary>
    CutNotStaged,

    /// <summary>A promoted partition keeps the commits that the cut lacks.</summary>
    GapVoidsNothing,

    /// <summary>A new leader does not learn which commit markers the cut may lack.</summary>
    SnapshotForgetsCommits,

    /// <summary>The recovery of transactions does not wait for the gaps.</summary>
    RecoveryBeforeGaps,

    /// <summary>Groups keep their members, and those their positions, through a promotion with loss.</summary>
    MembersSurviveCut,

    /// <summary>A secondary serves commits that its cut lacks.</summary>
    ReadsPassCut,

    /// <summary>A partition's new start is mirrored at once.</summary>
    StartOvertakesCut,

    /// <summary>A promoted cluster takes a commit of which it has nothing for a retry of the producer's previous one.</summary>
    LostCommitTakenForRetry,

    /// <summary>Under RPO 0, consumers read what the secondary lacks.</summary>
    ReadsPassSecondary,

    /// <summary>A promotion under RPO 0 aborts the open transactions.</summary>
    RpoZeroAbortsOpen,

    /// <summary>A transaction that continues keeps its deadline.</summary>
    TimeoutNotRenewed,

    /// <summary>Under RPO 0, a log may run any distance ahead of the secondary.</summary>
    NoWaitAtSpan,

    /// <summary>The secondary relies on RPO 0 before it has caught up.</summary>
    RpoZeroWithoutBarrier,

    /// <summary>RPO 0 ends without a fence, whether or not the secondary has heard.</summary>
    RpoOffTakenAsHeard,

    /// <summary>Producers from before the fence go on at the coordinator.</summary>
    ProducersNotFrozen,

    /// <summary>A partition acknowledges a batch of a transaction from before the fence, which the secondary lacks.</summary>
    FencedBatchAcknowledged,

    /// <summary>Groups keep their generation behind the fence.</summary>
    GenerationNotRenewed,

    /// <summary>Behind the fence, a log grows into the secondary's offsets.</summary>
    NoJumpAtSpan,
}
