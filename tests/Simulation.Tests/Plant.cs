namespace Baton.Simulation.Tests;

/// <summary>A planted fault, the invariant that must find it, and the runs in which to look.</summary>
internal sealed record Plant(PlantedFault Fault, Invariant Invariant, Mirroring Mode = Mirroring.None)
{
    public static IReadOnlyList<Plant> All { get; } =
    [
        new(PlantedFault.SilenceIsNotReported, Invariant.NothingHangs),
        new(PlantedFault.StateWriteIsUnconditional, Invariant.TermsAndEpochsRise),
        new(PlantedFault.JournalIsNotSealed, Invariant.OneLeaderAppends),
        new(PlantedFault.HandOverForgetsEarlierTenures, Invariant.RecordsStay),
        new(PlantedFault.LineageIsNotCompared, Invariant.NoFalseInSync),
        new(PlantedFault.GapLeftOut, Invariant.OneMessagePerOffset, Mirroring.Asynchronous),
        new(PlantedFault.SwitchoverWithoutDrain, Invariant.CopiesAreEqual, Mirroring.Asynchronous),
        new(PlantedFault.BroadcastsNotCompleted, Invariant.BroadcastIsWhole, Mirroring.Asynchronous),
        new(PlantedFault.ArrivalTakenForLocal, Invariant.ForcedConfigurationStays, Mirroring.Asynchronous),
        new(PlantedFault.VersionReadPerAttempt, Invariant.RetryEndsNoLaterTransaction),
        new(PlantedFault.BatchBoundAtPartition, Invariant.BatchInItsTransaction),
        new(PlantedFault.MarkersBeforeDecision, Invariant.InputCountsOnce),
        new(PlantedFault.MarkerAcknowledgedEarly, Invariant.WholeOrAbsent),
        new(PlantedFault.DecisionAcknowledgedEarly, Invariant.CommitIsKept),
        new(PlantedFault.NoSweep, Invariant.NothingHangs),
        new(PlantedFault.UnstableOffsets, Invariant.InputCountsOnce),
        new(PlantedFault.CommitsNotKept, Invariant.WholeOrAbsent, Mirroring.Asynchronous),
        new(PlantedFault.MarkersOvertakeDecision, Invariant.NoneNamedWithoutLoss, Mirroring.Synchronous),
        new(PlantedFault.OffsetsNotRestored, Invariant.InputCountsOnce, Mirroring.Asynchronous),
        new(PlantedFault.GapAbortsAll, Invariant.CommitIsKept, Mirroring.Synchronous),
        new(PlantedFault.OrphansStayOpen, Invariant.NothingHangs, Mirroring.Synchronous),
    ];
}
