using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Mirroring;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Groups;
using Baton.Node.Metadata;
using Baton.Node.Metadata.Store;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Restore;

/// <summary>Another write gets the metadata log's lock after the leader has decided on a step of an undo, and before that step.</summary>
public sealed class RestoreRaceTests
{
    private const string UndoId = "restore-undo";

    private static readonly RestoreAction.Abandon Cancellation = new(RestoreState.Cancelled, "An operator has ended it.");

    [Fact, Tier(Tier.Nightly)]
    public Task A_cancellation_just_before_the_swap_wins() => RunAsync(async undo =>
    {
        var before = undo.TopicId;
        var release = undo.HoldLock();
        var cancellation = undo.CancelAsync();
        await undo.LetLeaderDecideAsync();

        release();

        await cancellation;
        Assert.Equal(RestoreState.Cancelled, await undo.EndAsync());
        Assert.Equal(before, undo.TopicId);
    });

    [Fact]
    public Task A_cancellation_just_before_a_failure_stays_the_result() => RunAsync(async undo =>
    {
        await undo.WriteAsync(_ => TakeName());
        var release = undo.HoldLock();
        var cancellation = undo.CancelAsync();
        await undo.LetLeaderDecideAsync();

        release();

        await cancellation;
        Assert.Equal(RestoreState.Cancelled, await undo.EndAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_takes_the_name_just_before_the_swap_is_not_deleted() => RunAsync(async undo =>
    {
        var release = undo.HoldLock();
        var creation = undo.WriteAsync(_ => TakeName());
        await undo.LetLeaderDecideAsync();

        release();

        var created = await creation;
        Assert.Equal(RestoreState.Failed, await undo.EndAsync());
        Assert.Equal(created.LastLsn, undo.TopicId);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_member_that_joins_again_just_before_the_swap_is_removed_again() => TestCluster.RunAsync(
        KafkaScenario.Smallest,
        async cluster =>
        {
            var undo = await Undo.AfterRestoreAsync(cluster);
            var joined = await JoinAsync(undo);
            await undo.BeginAsync();
            var release = undo.HoldLock();
            await undo.LetLeaderDecideAsync();
            var again = joined.Modern! with { Epoch = joined.Modern.Epoch + 2 };
            var join = undo.WriteAsync(head => IdleState.Dated(head, joined.GroupId, joined.Name!, again));

            release();

            await join;
            Assert.Equal(RestoreState.Done, await undo.EndAsync());
            Assert.Empty(undo.State.Groups[joined.GroupId].Members);
            Assert.Equal(again.Epoch + 1, undo.State.Groups[joined.GroupId].Modern!.Epoch);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_commit_of_a_named_group_just_before_the_swap_must_reach_the_secondary_first() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var undo = await Undo.AfterRestoreAsync(pair.Cluster);
        await undo.BeginAsync();
        var release = undo.HoldLock();
        var commit = undo.WriteAsync(_ => [new CommitOffset(undo.Record.Positions[0].GroupId, "in", 0, 4)]);
        await undo.LetLeaderDecideAsync();
        var resume = await SyncTopicsTests.StallAsync(pair.Cluster.A, SyncTopicsTests.Metadata);

        release();

        await commit;
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(RestoreState.Ready, undo.Record.State);
        resume();
        Assert.Equal(RestoreState.Done, await undo.EndAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_the_primary_holds_a_restore_back_for_a_member() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var undo = await Undo.AfterRestoreAsync(pair.Cluster);
        await JoinAsync(undo);
        await undo.BeginAsync();

        var swap = new RestorePlanner(undo.State, undo.Record, "a", pair.Cluster.Test.GetUtcNow()).Swap([]);

        Assert.NotNull(FenceOf(pair.Cluster.A).Check(undo.State, swap));
        Assert.Null(FenceOf(pair.Cluster.B).Check(undo.State, swap));

        static RestoreFence FenceOf(Region region) => new(CoordinatorOf(region).Store, CoordinatorOf(region).ClassicGroups);
    });

    private static Coordinator CoordinatorOf(Region region) => region.Nodes[0].Service<Coordinators>().Require();

    private static MetadataCommand[] TakeName() => [new DeleteTopic("out"), new CreateTopic("out", 1, 1)];

    private static async Task<ConsumerGroup> JoinAsync(Undo undo)
    {
        var client = new KafkaClient(undo.Cluster, "reader", new() { PinnedTo = undo.Cluster.A, UsesConsumerProtocol = true });
        await new GroupMember(client, "reader", "out").JoinAsync();
        return undo.State.Groups.Values.Single(group => group.Name == "reader");
    }

    private static Task RunAsync(Func<Undo, Task> test) => TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
    {
        var undo = await Undo.AfterRestoreAsync(cluster);
        await undo.BeginAsync();
        await test(undo);
    });

    /// <summary>The undo of a restore of <see cref="Counter"/>. It has no copy to wait for, so the test decides when it swaps.</summary>
    private sealed class Undo(TestCluster cluster)
    {
        private readonly Coordinator _coordinator = CoordinatorOf(cluster.A);

        public TestCluster Cluster => cluster;

        public MetadataState State => _coordinator.Store.Cached;

        public RestoreRecord Record => State.FindRestore(UndoId)!;

        public long TopicId => State.Topics["out"].TopicId;

        public static async Task<Undo> AfterRestoreAsync(TestCluster cluster)
        {
            var (_, at) = await Counter.CreateAsync(cluster);
            await cluster.ExpectAsync($"topics restore log out --at {at} --group {Counter.Group} --replace --yes -c a");
            return new Undo(cluster);
        }

        /// <summary>Stores the record just after a poll of the leader, whose next one is seconds away.</summary>
        public async Task BeginAsync()
        {
            await LetLeaderDecideAsync();
            var step = new RestoreBeginStep(UndoId, RestoreRequest.UndoOf(State.Restores[0].Id), cluster.Test.GetUtcNow());
            await WriteAsync(head => RestorePlan.OfUndo(head, step, "a").Commands("a"));
        }

        /// <summary>Writes get the lock in their order, once the returned action has run.</summary>
        public Action HoldLock()
        {
            var released = new TaskCompletionSource<bool>();
            cluster.Clock.Watch(_coordinator.Log.Log.WriteLockedAsync(() => released.Task, CancellationToken.None));
            return () => released.SetResult(true);
        }

        public Task LetLeaderDecideAsync()
        {
            _coordinator.RestoreRunner.Wake();
            return cluster.AdvanceAsync(TimeSpan.FromMilliseconds(500));
        }

        public Task CancelAsync() => _coordinator.RestoreRunner.WriteAsync(UndoId, (planner, _) => planner.Abandon(Cancellation), default);

        public Task<MetadataAppend> WriteAsync(Func<MetadataState, IReadOnlyList<MetadataCommand>> decide) =>
            _coordinator.Store.WriteAsync(MetadataWrite.Decided(decide) with { Level = WriteLevel.Durable }, default);

        public async Task<RestoreState> EndAsync()
        {
            await LetLeaderDecideAsync();
            await cluster.UntilAsync("the undo has ended", () => !Record.IsRunning, TimeSpan.FromSeconds(20));
            return Record.State;
        }
    }
}
