namespace Baton.Simulation.Tests;

/// <summary>A planted fault, the invariant that must find it, and the runs in which to look.</summary>
internal sealed record Plant(PlantedFault Fault, Invariant Invariant, Mirroring Mode = Mirroring.None, bool HasRealDataPath = false)
{
    /// <summary>Where the search for a rare one begins. If a change of the code moves its seed, the search only takes longer.</summary>
    public int FirstSeed { get; init; }

    public static IReadOnlyList<Plant> All { get; } =
    [
        new(PlantedFault.SilenceIsNotReported, Invariant.NothingHangs, Mirroring.Asynchronous) { FirstSeed = 724 },
        new(PlantedFault.StateWriteIsUnconditional, Invariant.TermsAndEpochsRise),
        new(PlantedFault.JournalIsNotSealed, Invariant.OneLeaderAppends, HasRealDataPath: true),
        new(PlantedFault.HandOverForgetsEarlierTenures, Invariant.RecordsStay, HasRealDataPath: true),
        new(PlantedFault.LostBlockAcknowledged, Invariant.RecordsStay, HasRealDataPath: true),
        new(PlantedFault.RetryLosesItsSequence, Invariant.RecordsStay, HasRealDataPath: true),
        new(PlantedFault.PipelineIsReordered, Invariant.BatchesKeepTheirOrder, HasRealDataPath: true),
        new(PlantedFault.FetchSkipsAnOffset, Invariant.FetchIsTheLog, HasRealDataPath: true),
        new(PlantedFault.ChangeIsNotReported, Invariant.ConsumerIsWoken, HasRealDataPath: true),
        new(PlantedFault.PollIsNotWoken, Invariant.ConsumerIsWoken, HasRealDataPath: true),
        new(PlantedFault.LostBlockReplicated, Invariant.ReplicaIsAPrefix, HasRealDataPath: true),
        new(PlantedFault.FollowerMissesAssignments, Invariant.NothingHangs, HasRealDataPath: true),
        new(PlantedFault.LineageIsNotCompared, Invariant.NoFalseInSync, HasRealDataPath: true) { FirstSeed = 140 },
        new(PlantedFault.GapLeftOut, Invariant.OneMessagePerOffset, Mirroring.Asynchronous),
        new(PlantedFault.SwitchoverWithoutDrain, Invariant.CopiesAreEqual, Mirroring.Asynchronous),
        new(PlantedFault.BroadcastsNotCompleted, Invariant.BroadcastIsWhole, Mirroring.Asynchronous),
        new(PlantedFault.ArrivalTakenForLocal, Invariant.ForcedConfigurationStays, Mirroring.Asynchronous),
        new(PlantedFault.VersionReadPerAttempt, Invariant.RetryEndsNoLaterTransaction),
        new(PlantedFault.BatchBoundAtPartition, Invariant.BatchInItsTransaction) { FirstSeed = 11_080 },
        new(PlantedFault.MarkersBeforeDecision, Invariant.InputCountsOnce),
        new(PlantedFault.MarkerAcknowledgedEarly, Invariant.WholeOrAbsent),
        new(PlantedFault.DecisionAcknowledgedEarly, Invariant.CommitIsKept) { FirstSeed = 2_540 },
        new(PlantedFault.NoSweep, Invariant.NothingHangs),
        new(PlantedFault.UnstableOffsets, Invariant.InputCountsOnce),
        new(PlantedFault.DeposedLeaderRejectsSequence, Invariant.NoErrorWithoutLoss) { FirstSeed = 3_070 },
        new(PlantedFault.MarkersOvertakeDecision, Invariant.NoErrorWithoutLoss, Mirroring.Synchronous),
        new(PlantedFault.GapAbortsAll, Invariant.CommitIsKept, Mirroring.Synchronous),
        new(PlantedFault.OrphansStayOpen, Invariant.NothingHangs, Mirroring.Asynchronous),
        new(PlantedFault.CutWithoutBarrier, Invariant.NoOffsetAheadOfOutput, Mirroring.Asynchronous),
        new(PlantedFault.DeposedLeaderPassesBarrier, Invariant.CutHasItsRecords, Mirroring.Asynchronous) { FirstSeed = 646 },
        new(PlantedFault.CutNotStaged, Invariant.NoOffsetAheadOfOutput, Mirroring.Asynchronous) { FirstSeed = 5_754 },
        new(PlantedFault.GapVoidsNothing, Invariant.WholeOrAbsent, Mirroring.Asynchronous),
        new(PlantedFault.SnapshotForgetsCommits, Invariant.InputCountsOnce, Mirroring.Asynchronous),
        new(PlantedFault.RecoveryBeforeGaps, Invariant.InputCountsOnce, Mirroring.Asynchronous),
        new(PlantedFault.MembersSurviveCut, Invariant.NoOffsetAheadOfOutput, Mirroring.Asynchronous),
        new(PlantedFault.ReadsPassCut, Invariant.ReadIsKept, Mirroring.Asynchronous),
        new(PlantedFault.StartOvertakesCut, Invariant.InputIsKept, Mirroring.Asynchronous),
        new(PlantedFault.LostCommitTakenForRetry, Invariant.CommitIsKept, Mirroring.Asynchronous) { FirstSeed = 1_194 },
        new(PlantedFault.ReadsPassSecondary, Invariant.ReadIsKept, Mirroring.Synchronous),
        new(PlantedFault.RpoZeroAbortsOpen, Invariant.NoOffsetAheadOfOutput, Mirroring.Synchronous),
        new(PlantedFault.TimeoutNotRenewed, Invariant.NoErrorWithoutLoss, Mirroring.Synchronous),
        new(PlantedFault.NoWaitAtSpan, Invariant.TailFitsSmallGap, Mirroring.Synchronous),
        new(PlantedFault.RpoZeroWithoutBarrier, Invariant.WriteIsKept, Mirroring.Changing),
        new(PlantedFault.RpoOffTakenAsHeard, Invariant.WriteIsKept, Mirroring.Changing),
        new(PlantedFault.ProducersNotFrozen, Invariant.CommitIsKept, Mirroring.Changing) { FirstSeed = 498 },
        new(PlantedFault.FencedBatchAcknowledged, Invariant.CommitIsKept, Mirroring.Changing) { FirstSeed = 14_288 },
        new(PlantedFault.GenerationNotRenewed, Invariant.NoOffsetAheadOfOutput, Mirroring.Changing),
        new(PlantedFault.NoJumpAtSpan, Invariant.OneMessagePerOffset, Mirroring.Changing),
    ];
}
