using static Baton.Cluster.Tests.Life.EventKind;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// The lives of the first seeds. Together they have every kind of event, each at a time when it applies, and every two
/// <see cref="Features"/>. Lives 5 to 7 have most of those pairs: each takes one RPO through all its ways of promotion. Some planted faults
/// name one of these lives.
/// </summary>
internal static class FixedLives
{
    private const string Spread = "Placement:LeaderPolicy=Spread";
    private const Features AgedLogs = Features.Restore | Features.Compaction | Features.Pages | Features.Undo;

    public static IReadOnlyList<LifePlan> All { get; } =
    [
        Life(0, Shape.OneRegion, LifePlan.SmallLogs,
        [
            Event(ZombieMembers), Event(LongTransactions, lasts: 20), Event(ChangeUser), Event(AddMember),
            Event(KillNodeInWrite, lasts: 3, wait: 5), Event(ChangeUser), Event(ChangeRights), Event(RestartStaticMembers),
            Event(ReplaceLiveLeader, lasts: 8), Event(Settle),
            Event(RestoreTopic, wait: 3), Event(CreateOrGrowTopic, choice: 2), Event(KillMember), Event(ChangeUser, choice: 4),
            Event(KillNodeInWrite, lasts: 3, wait: 4), Event(LongTransactions, lasts: 28), Event(KillGateway, lasts: 3),
            Event(RecreateTopic, wait: 12, choice: 1), Event(PauseNode, lasts: 5, wait: 8), Event(KillAllNodes, lasts: 2, wait: 8),
            Event(Replay), Event(RestartStaticMembers), Event(FlakyStorage, lasts: 10, wait: 6), Event(KillNode, lasts: 3),
            Event(Settle), Event(AbortTransaction),
        ]),
        Life(1, Shape.Asynchronous, LifePlan.SmallLogs,
        [
            Event(SlowSecondary, lasts: 10), Event(ChangeUser), Event(RecreateTopic, wait: 2), Event(ChangeUser),
            Event(CutRegionsApart, lasts: 2, wait: 0), Event(EventKind.Switchover, wait: 5), Event(Settle),
            Event(LoseRegionAfterCommit, lasts: 15, choice: 1), Event(Settle),
            Event(LoseRegionAfterCommit, lasts: 15, choice: 2), Event(Settle),
            Event(CutRegionsApart, lasts: 26), Event(IsolateRegion, lasts: 20), Event(Replay),
            Event(LoseRegionAfterAddingTopic, lasts: 2), Event(LoseSecondary),
        ]) with { SetUp = Features.Since },
        Life(2, Shape.Rpo0, [],
        [
            Event(LongTransactions, lasts: 15), Event(LoseRegionAfterCommit, lasts: 15), Event(Settle),
            Event(TableOutage, lasts: 20, wait: 22), Event(BlobOutage, lasts: 8), Event(Settle),
            Event(LoseRegionAfterCommit, lasts: 15, choice: 2), Event(LoseRegionAfterRpoOff, lasts: 2),
            Event(LoseRegionAfterAddingTopic, lasts: 2),
        ]),
        Life(3, Shape.Witness, [],
        [
            Event(SlowStorageUnderBurst, lasts: 12),
            Event(CutWitness, lasts: 3, wait: 4), Event(ZombieMembers), Event(PauseRegion, lasts: 24, wait: 5), Event(RecreateTopic),
            Event(Settle), Event(CutRegionsApart, lasts: 35, wait: 18), Event(LoseRegion, lasts: 18),
        ]) with { SetUp = Features.ChosenTopics },
        Life(4, Shape.OneRegion, [Spread, LifePlan.TableJournal],
        [
            Event(AddMember, wait: 4), Event(PauseClient, lasts: 20), Event(KillNodeAndControlPlane, lasts: 8, choice: 1),
            Event(ConnectionStorm, wait: 10), Event(IsolateNode, lasts: 5, wait: 6), Event(SwitchGroupProtocol, choice: 1),
            Event(CutNodeFromStorage, lasts: 6, wait: 4), Event(PauseGateway, lasts: 12), Event(CutNodeFromPeers, lasts: 5, wait: 6),
            Event(StorageOutage, lasts: 4, wait: 5), Event(QueueOutage, lasts: 3), Event(PauseControlPlane, lasts: 3, wait: 4),
            Event(KillControlPlane, lasts: 2, wait: 5), Event(ReplaceLiveLeader, lasts: 8, wait: 10, choice: 1), Event(StopMember),
            Event(RollingRestart), Event(Settle), Event(BulkLoad, wait: 0), Event(KillNode, lasts: 3, wait: 8),
            Event(JournalTableThrottled, lasts: 10, wait: 4), Event(KillNode, lasts: 3),
        ]),
        Life(5, Shape.Asynchronous, [Spread],
        [
            Event(SlowSecondary, lasts: 5), Event(CreateOrGrowTopic, wait: 3, choice: 2),
            Event(Detach, wait: 3), Event(DeleteTopic), Event(Reattach), Event(RotateSecretWithoutPeer), Event(RotateSecret),
            Event(ChangeReplicationFactor), Event(KillNode, lasts: 3), Event(TakeBackUnheard, lasts: 5),
            Event(EventKind.Switchover), Event(KeepAll, lasts: 2, choice: 1), Event(LoseRegionAfterRpoOff, lasts: 2),
        ]) with { SetUp = Features.LagLimit | Features.ChosenTopics | Features.Since | AgedLogs },
        Life(6, Shape.Witness, [],
        [
            Event(OverrideWitness, lasts: 5), Event(LoseRegionAfterCommit, lasts: 20, choice: 3), Event(Settle),
            Event(TakeBack, lasts: 5), Event(EventKind.Switchover), Event(KeepAll, lasts: 2, choice: 2),
            Event(LoseRegionAfterRpoOff, lasts: 2),
        ]) with { SetUp = Features.ChosenTopics | Features.Since | AgedLogs, History = ManifestLayout.Paged },
        Life(7, Shape.Asynchronous, [],
        [
            Event(LongTransactions, lasts: 8), Event(ChooseTopics, wait: 5, choice: 2), Event(RecreateTopic, wait: 3, choice: 2),
            Event(LoseRegionAfterCommit, lasts: 15, choice: 1), Event(Settle),
            Event(EventKind.Switchover), Event(LoseRegionAfterRestore, lasts: 2), Event(KeepAll, lasts: 2, choice: 3),
            Event(UnchooseTopics, choice: 2), Event(TakeBack, lasts: 2),
        ]) with { SetUp = Features.ChosenTopics | AgedLogs },
        Life(8, Shape.OneRegion, [],
        [
            Event(KillNode, lasts: 3, wait: 45), Event(LosePages), Event(KillAllNodes, lasts: 2, wait: 8), Event(Replay),
        ]) with { SetUp = Features.Pages, History = ManifestLayout.Flat },
        Life(9, Shape.OneRegion, [],
        [
            Event(StreamToExpiringTopic), Event(DamageJournal, lasts: 10), Event(DamageJournal), Event(VaryRetries),
            Event(DamageSegment), Event(KillAllNodes, lasts: 2, wait: 8), Event(Settle), Event(TableOutage, lasts: 25),
        ]),
    ];

    private static LifePlan Life(int seed, Shape shape, string[] settings, LifeEvent[] events) =>
        new(seed, shape, settings, [.. events.Select((next, number) => next with { Number = number })]);

    /// <summary>An event at the primary. The times are seconds.</summary>
    private static LifeEvent Event(EventKind kind, int lasts = 0, int wait = 1, int choice = 0) =>
        new(0, kind, AtSecondary: false, choice, TimeSpan.FromSeconds(lasts), TimeSpan.FromSeconds(wait));
}
