namespace Baton.Core.Tests.Transactions.Model;

/// <summary>A mistake that the model's gateways or nodes make on purpose, to show that the model would notice it.</summary>
public enum TransactionFault
{
    None,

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
