using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Node.Recovery;
using Baton.Node.Recovery.Feed;
using Baton.Node.Tests.Harness;
using Baton.Storage.Replicas;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Recovery;

/// <summary>What comes while a step waits for the activity before it.</summary>
public sealed class FollowerRaceTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory]
    [InlineData(7L)]
    [InlineData(null)]
    public async Task An_assignment_that_comes_while_a_session_connects_is_neither_lost_nor_undone(long? term)
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var node = await scene.StartFollowerAsync();
        await using var leader = await scene.LeadAsync(term: 5);
        var hook = new LogHook(" was Disconnected and is ");
        using var loops = LoopsOf(node, hook);
        using var follower = new Follower(scene.Channel, loops);
        var first = new Assignment(scene.Channel, Assignments.Replica, 5, ReplicaScene.AddressOf(leader));

        // The step waits for the activity, which is in its log call, when the assignment changes.
        var started = hook.StartAsync(() =>
        {
            var step = follower.ConnectAsync(new ReplicaConnectRequest(1, 6, null), CancellationToken.None);
            var waits = !step.IsCompleted;
            follower.Assign(term is { } newer ? first with { Term = newer } : null);
            return (step, waits);
        });
        follower.Assign(first);
        var (connecting, hasWaited) = await started;
        Assert.True(hasWaited);
        if (term is null)
        {
            Assert.Equal(ApiErrorCode.Unavailable, (await Assert.ThrowsAsync<ApiException>(() => connecting)).Error.Code);
            await Eventually.HoldsAsync(() => !follower.Assigned, "it follows no more");
        }
        else
        {
            Assert.Equal(ApiErrorCode.Conflict, (await Assert.ThrowsAsync<ApiException>(() => connecting)).Error.Code);
            Assert.Equal(term, follower.KnownTerm);
        }

        await follower.CloseAsync();
    }

    [Fact]
    public async Task An_order_that_ends_while_another_step_runs_has_ended()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync(
            settings:
            [("Node:SnapshotEveryRecords", "100"), ("Wal:MaxSegmentBlocks", "3"), ("Wal:RetainMs", "0"), ("Wal:SnapshotsKept", "1")]);
        var last = (await leader.AppendAsync(scene.Channel, "a")).LastLsn;
        await using var node = await scene.StartFollowerAsync();
        var hook = new LogHook(" must be rebuilt");
        var store = node.Services.GetRequiredService<WalStore>();
        using var loops = LoopsOf(node, hook);
        using var follower = new Follower(scene.Channel, loops);
        follower.Assign(new Assignment(scene.Channel, Assignments.Replica, 1, ReplicaScene.AddressOf(leader)));
        await Eventually.HoldsAsync(() => follower.Status().LastLsn >= last, "it has what there is");
        await follower.ConnectAsync(new ReplicaConnectRequest(1, 1, null), CancellationToken.None);
        await Eventually.HoldsAsync(
            async () =>
            {
                last = (await leader.AppendAsync(scene.Channel, [.. Enumerable.Range(0, 40).Select(i => $"m{i}")])).LastLsn;
                return await store.ReadManifestAsync(scene.Channel, CancellationToken.None) is { } manifest && manifest.FirstLsn > follower.Status().LastLsn + 1;
            },
            "what the replica needs next is gone");

        var position = hook.StartAsync(() => follower.PositionAsync(1, 1, CancellationToken.None));
        var catchingUp = follower.CatchUpAsync(new ReplicaCatchUpRequest(1, last, 60_000), CancellationToken.None);
        Assert.Equal(1, (await await position).Lsn);
        var answer = await catchingUp.WaitAsync(TimeSpan.FromSeconds(120), TestMachine.Time);
        Assert.Equal((false, FollowState.NeedsRebuild), (answer.Done, answer.State));
        await follower.CloseAsync();
    }

    /// <summary>The follower's timers are paused, so no timeout ends the step.</summary>
    [Fact]
    public async Task A_step_stops_waiting_for_a_dead_leader_when_the_assignment_changes()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync(term: 3);
        await using var dead = await Relay.StartAsync(ReplicaScene.AddressOf(leader));
        dead.Cut();
        await using var node = await scene.StartFollowerAsync();
        var paused = TestMachine.NewProcess();
        paused.Pause(TimeSpan.FromDays(1));
        using var loops = LoopsOf(node, NullLogger<Follower>.Instance, paused);
        using var follower = new Follower(scene.Channel, loops);
        follower.Assign(new Assignment(scene.Channel, Assignments.Replica, 1, null));
        await Eventually.HoldsAsync(() => follower.Assigned, "it is a replica");
        var connecting = follower.ConnectAsync(new ReplicaConnectRequest(1, 2, dead.Address), CancellationToken.None);
        await Eventually.HoldsAsync(() => dead.Connections > 0, "the step tries the leader");

        follower.Assign(new Assignment(scene.Channel, Assignments.Replica, 3, ReplicaScene.AddressOf(leader)));

        var failure = await Assert.ThrowsAsync<ApiException>(() => connecting.WaitAsync(TimeSpan.FromSeconds(120), TestMachine.Time));
        Assert.Equal(ApiErrorCode.Unavailable, failure.Error.Code);
        await Eventually.HoldsAsync(async () => (await leader.StatusAsync(scene.Channel)).Replicas is [_], "it follows the next leader");
        await follower.CloseAsync();
    }

    private static FollowerLoops LoopsOf(TestNode node, ILogger<Follower> log, TimeProvider? time = null) => new(
        node.Services.GetRequiredService<FeedConnector>(),
        node.Services.GetRequiredService<ReplicaStore>(),
        Options.Create(new FollowSettings()),
        time ?? TestMachine.Time,
        new SeededRandom(),
        log);

    /// <summary>Runs a step of the test inside the first call that logs a text.</summary>
    private sealed class LogHook(string text) : ILogger<Follower>
    {
        private Action? _step;

        public Task<T> StartAsync<T>(Func<T> step)
        {
            var started = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
            _step = () => started.SetResult(step());
            return started.Task;
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (formatter(state, exception).Contains(text, StringComparison.Ordinal))
            {
                Interlocked.Exchange(ref _step, null)?.Invoke();
            }
        }
    }
}
