using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Recovery;
using Baton.Node.Recovery;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>
/// A channel on two nodes, whose replica is in sync at first. A session begins only when the test orders it or sweeps. The nodes lack
/// the bulk route, as those of earlier versions do, so that a <see cref="Tap"/> sees each step.
/// </summary>
internal sealed class SessionScene(ReplicatedChannel channel, Server leader, Server node)
{
    public const int SnapshotEvery = 100;

    /// <summary>Settings with which every second snapshot seals a segment.</summary>
    public static string[] SmallSegments { get; } =
        [$"Node:SnapshotEveryRecords={SnapshotEvery}", "Wal:WritesPerSecond=0", "Wal:MaxSegmentBlocks=3"];

    public static ClusterPlan Plan { get; } = new() { Nodes = 2, Gateways = 1, Settings = ["Placement:AutoRebalance=false"] };

    public TestCluster Cluster => channel.Cluster;

    public ReplicatedChannel Channel => channel;

    public Server Leader { get; private set; } = leader;

    /// <summary>The node with the replica.</summary>
    public Server Node { get; private set; } = node;

    public ReplicaKey Key => new(channel.Name, Node.Host);

    public RecoveryPair Pair => new(Leader.Host, Node.Host);

    /// <summary>The steps that have reached the replica since the last order.</summary>
    public List<string> Steps { get; } = [];

    /// <summary>The last LSN that the test has written.</summary>
    public long Last { get; private set; }

    private RecoveryStore Store => Cluster.A.ControlPlane.Service<RecoveryStore>();

    public static Task RunAsync(Func<SessionScene, Task> test) => RunAsync([], test);

    public static Task RunAsync(string[] settings, Func<SessionScene, Task> test) =>
        TestCluster.RunAsync(Plan with { Settings = [.. Plan.Settings, .. settings] }, async cluster =>
        {
            cluster.A.LoseSweepRequests();
            foreach (var server in cluster.A.Nodes)
            {
                Tap.Reject(server, "POST /replicas/steps", StatusCodes.Status404NotFound);
            }

            await test(await CreateAsync(cluster, "ch"));
        });

    /// <summary>A further channel in the cluster of a scene.</summary>
    public static async Task<SessionScene> CreateAsync(TestCluster cluster, string name)
    {
        var channel = new ReplicatedChannel(cluster.A.Client, name, copies: 2);
        await channel.Region.CreateChannelAsync(name, copies: 2);
        await cluster.SweepUntilInSyncAsync();
        var scene = new SessionScene(channel, await channel.LeaderAsync(), (await channel.ReplicasAsync()).Single());
        foreach (var server in cluster.A.Nodes)
        {
            server.Middleware.Add(scene.RecordAsync);
        }

        return scene;
    }

    /// <summary>The route of a replica's step, or of the leader's <c>history</c>.</summary>
    public string Route(string step) =>
        step == ReplicaStep.History ? $"GET /channels/{channel.Name}/history" : $"POST /replicas/{channel.Name}/{step}";

    public Server ServerOf(string step) => step == ReplicaStep.History ? Leader : Node;

    public HeldStep Hold(string step) => new(ServerOf(step), Route(step));

    public Tap Intercept(string step, Func<HttpContext, RequestDelegate, Task> handle) =>
        Tap.Intercept(ServerOf(step), Route(step), handle);

    public Tap Rewrite<T>(string step, Func<T, T> change) => Tap.Rewrite<T>(ServerOf(step), Route(step), (_, response) => change(response));

    /// <summary>The step is rejected for good.</summary>
    public Tap Reject(string step) => Tap.Reject(ServerOf(step), Route(step), StatusCodes.Status409Conflict);

    /// <summary>Calls to the replica's disk hang from the first <c>catch-up</c> on, until the result is completed.</summary>
    public TaskCompletionSource HangDiskInCatchUp()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Intercept("catch-up", (http, next) =>
        {
            ReplicatedChannel.DiskOf(Node).Gate = gate.Task;
            return next(http);
        });
        return gate;
    }

    public async Task WriteAsync(int records) => Last = records > 0 ? await channel.WriteAsync(records) : Last;

    /// <summary>Writes, and waits until the replica has flushed the records.</summary>
    public async Task ReplicateAsync(int records)
    {
        await WriteAsync(records);
        await channel.UntilFollowedAsync(Last);
    }

    /// <summary>Writes <see cref="SnapshotEvery"/> records, and waits for their snapshot. That moves them out of the journal.</summary>
    public async Task WriteSnapshotAsync()
    {
        await WriteAsync(SnapshotEvery);
        await Cluster.EventuallyAsync($"LSN {Last} has a snapshot", async () => (await channel.ManifestAsync()).SnapshotLsn == Last);
    }

    /// <summary>The replica misses so many records: it has not got the release of a session, and holds still for a minute.</summary>
    public async Task LagAsync(int records)
    {
        var lost = Reject("release");
        await RunSessionAsync(SessionKind.Catchup);
        lost.Remove();
        await WriteAsync(records);
    }

    /// <summary>The replica's node restarts with records that the log lacks, and waits for a session.</summary>
    /// <param name="foreign">How many such records.</param>
    /// <param name="written">How many records the log gets meanwhile.</param>
    /// <param name="common">The last LSN that it keeps of the log; all by default.</param>
    public async Task DivergeAsync(int foreign, int written, long? common = null)
    {
        await channel.UntilFollowedAsync(Last);
        Node.KillForNow();
        if (common is { } lsn)
        {
            await channel.TruncateAsync(Node, lsn);
        }

        await channel.AddForeignRecordsAsync(Node, foreign);
        await WriteAsync(written);
        await channel.Region.StartNodeAsync(Node);
        await Cluster.EventuallyAsync(
            "the replica reports that it has diverged",
            async () => (await channel.Region.ChannelAsync(channel.Name)).Replicas is [{ Following: FollowState.Diverged }]);
    }

    /// <summary>Moves the channel to the replica's node.</summary>
    public async Task SwapRolesAsync()
    {
        await channel.Region.MoveAsync(channel.Name, Node);
        (Leader, Node) = (Node, Leader);
    }

    /// <summary>Returns the session's id.</summary>
    public async Task<long> OrderAsync(SessionKind kind)
    {
        Steps.Clear();
        await channel.OrderAsync(Node, kind);
        return await channel.LastSessionAsync(Node);
    }

    /// <summary>Creates a session and starts no operation for it, as a crash between the two does. Returns its id.</summary>
    public async Task<long> StoreSessionAsync(SessionKind kind)
    {
        var state = await Cluster.A.StateAsync();
        var intent = new AssignmentIntent(
            channel.Name,
            state.Channels[channel.Name].Term,
            [new AssignedReplica(Node.Host, ReplicaEndpoint.Of(state.Nodes[Node.Host]))],
            new Dictionary<string, SessionKind>(StringComparer.Ordinal) { [Node.Host] = kind });
        await Store.ChangeAsync(channel.Name, 1, registry => registry.Apply(intent), default);
        return await channel.LastSessionAsync(Node);
    }

    /// <summary>Orders a session, and returns its events when it has ended.</summary>
    public async Task<List<string>> RunSessionAsync(SessionKind kind) => await EndOfAsync(await OrderAsync(kind));

    /// <summary>The events of a session, when no session runs any more.</summary>
    public async Task<List<string>> EndOfAsync(long session)
    {
        await Cluster.UntilSessionsEndAsync();
        return await EventsAsync(session);
    }

    /// <summary>Name and detail of each, oldest first.</summary>
    public async Task<List<string>> EventsAsync(long session) =>
        [.. (await channel.EventsAsync(Node)).Where(e => e.SessionId == session).Select(e => $"{e.Event} {e.Detail}".TrimEnd())];

    /// <summary>The orchestration of the last attempt of <see cref="Pair"/>'s operation.</summary>
    public async Task<string> PairInstanceAsync() =>
        (await Cluster.A.ControlPlane.Service<OperationStore>().ReadHeadAsync(Pair.OperationId, default))!.InstanceId;

    /// <summary>What table <c>Recovery</c> says of the replica.</summary>
    public async Task<ReplicaProgress> StateAsync() => (await Store.ReadAsync(channel.Name, default)).Find(Node.Host)!.State;

    /// <summary>The first and the last LSN in the replica's files.</summary>
    public async Task<(long First, long Last)> BoundsAsync()
    {
        using var store = await channel.SnapshotOfAsync(Node);
        return (store.Log(channel.Name).FirstLsn, store.Log(channel.Name).LastLsn);
    }

    /// <summary>
    /// What holds when no session runs: the replica is in that state, and has the log if it is in sync. Nothing pins the log, and each
    /// session has ended once.
    /// </summary>
    /// <param name="expected">The replica's state.</param>
    /// <param name="isReleased">False where the release may have been lost.</param>
    public async Task AssertSettledAsync(ReplicaProgress expected = ReplicaProgress.InSync, bool isReleased = true)
    {
        Assert.Equal(expected, await StateAsync());
        Assert.DoesNotContain((await channel.ManifestAsync()).Pins, pin => pin.Id.StartsWith("recovery-", StringComparison.Ordinal));
        if (expected == ReplicaProgress.InSync)
        {
            await AssertHasLogAsync();
        }

        if (isReleased)
        {
            // A replica that is bound would name its session.
            var follower = Node.Service<ReplicaTable>().Find(channel.Name)!;
            var rejection = await Assert.ThrowsAsync<ApiException>(() => follower.HandshakeAsync(long.MaxValue, default));
            Assert.Equal(Refusals.NoActiveSession, rejection.Error.Detail);
        }

        var events = (await channel.EventsAsync(Node)).FindAll(e => e.SessionId > 0);
        Assert.Equal(events.Distinct(), events);
        var created = events.Where(e => e.Event == "session_created").Select(e => e.SessionId).ToList();
        Assert.Equal(created.Order(), created);
        foreach (var session in events.GroupBy(e => e.SessionId))
        {
            Assert.Equal("session_created", session.First().Event);
            Assert.Single(session, e => e.EndsSession);
            Assert.Equal(
                session.Where(e => e.Event == "history_pinned").Select(_ => "pins_released"),
                session.SkipWhile(e => !e.EndsSession).Skip(1).Select(e => e.Event));
        }
    }

    public async Task AssertHasLogAsync()
    {
        var (first, last) = await BoundsAsync();
        Assert.Equal(Last, last);
        if (Math.Max(first, (await channel.ManifestAsync()).FirstLsn) <= last)
        {
            await channel.AssertCopyAsync(Node, Last);
        }
    }

    private Task RecordAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Request.Path.StartsWithSegments($"/replicas/{channel.Name}", StringComparison.Ordinal, out var step))
        {
            Steps.Add(step.Value!.TrimStart('/'));
        }

        return next(http);
    }
}
