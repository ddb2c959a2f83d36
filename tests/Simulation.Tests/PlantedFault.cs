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

    /// <summary>A recovery session takes a replica's last record for the log's.</summary>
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

    /// <summary>A commit is forgotten although the secondary lacks its markers.</summary>
    CommitsNotKept,

    /// <summary>Under RPO 0, markers are sent before the secondary has the decision.</summary>
    MarkersOvertakeDecision,

    /// <summary>A promotion leaves the groups' offsets as they are.</summary>
    OffsetsNotRestored,

    /// <summary>A promoted partition's gap aborts what is open.</summary>
    GapAbortsAll,

    /// <summary>A partition waits for a marker even when its metadata says that none will come.</summary>
    OrphansStayOpen,
}
