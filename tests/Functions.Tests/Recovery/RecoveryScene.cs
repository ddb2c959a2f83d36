using System.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Functions.Cluster;
using Baton.Functions.Recovery;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Recovery;

/// <summary>
/// Channels that n1 leads, with replicas far behind on further nodes, all as rows. No activity runs, so a session stays active until
/// the test stores its end. Sessions that run are tested in Cluster.Tests.
/// </summary>
internal static class RecoveryScene
{
    public static ReplicaKey Replica { get; } = new("ch1", "n2");

    /// <summary>The operation that runs the sessions of n2.</summary>
    public static RecoveryPair Pair { get; } = new("n1", "n2");

    /// <summary>Channel ch1, with one replica.</summary>
    public static Task<ControlPlane> StartRecoveriesAsync(this ModelAccounts storage, params (string Name, string Value)[] settings) =>
        storage.StartRecoveriesAsync(["ch1"], replicas: 1, settings);

    public static async Task<ControlPlane> StartRecoveriesAsync(
        this ModelAccounts storage, string[] channels, int replicas, params (string Name, string Value)[] settings)
    {
        // The test sends the heartbeats, and the waits of a recovery must not make them old.
        var plane = await ControlPlane.StartAsync(storage.NewAccount(), [("Failover:HeartbeatTimeoutMs", "600000"), .. settings]);
        plane.Engine.BeforeActivity = _ => new TaskCompletionSource().Task;
        string[] followers = [.. Enumerable.Range(2, replicas).Select(number => $"n{number}")];
        await plane.JoinNodesAsync(["n1", .. followers]);
        List<ReplicaState> states = [.. followers.Select(id => new ReplicaState(id, ReplicaMode.Sync, ReplicaProgress.Disconnected, 0))];
        var added = channels.Select((name, i) => KeyValuePair.Create(name, new ChannelState("n1", 1, replicas + 1, states, i + 1)));
        await plane.States.UpdateAsync(
            s => s with { Version = s.Version + 1, Channels = added.ToDictionary(StringComparer.Ordinal) }, default);
        await plane.ReportFarBehindAsync();
        plane.Storage.Clear();
        return plane;
    }

    /// <summary>Channel ch1, whose replica has completed a session, and is in sync in the cluster state.</summary>
    public static async Task<ControlPlane> StartInSyncAsync(this ModelAccounts storage, params (string Name, string Value)[] settings)
    {
        var plane = await storage.StartRecoveriesAsync(settings);
        await plane.SweepRecoveriesAsync();
        await plane.CompleteSessionsAsync();
        await plane.ReportLsnsAsync();
        Assert.Equal(ReplicaProgress.InSync, await plane.RepairedReadinessAsync());
        return plane;
    }

    /// <summary>Changes every channel but that of the metadata.</summary>
    public static Task ChangeChannelsAsync(this ControlPlane plane, Func<ChannelState, ChannelState> change) => plane.States.UpdateAsync(
        s => s with
        {
            Version = s.Version + 1,
            Channels = s.Channels.ToDictionary(
                c => c.Key, c => MetadataChannel.Is(c.Key) ? c.Value : change(c.Value), StringComparer.Ordinal),
        },
        default);

    /// <summary>Every channel has the same leader at the next term.</summary>
    public static Task RaiseTermAsync(this ControlPlane plane) => plane.ChangeChannelsAsync(c => c with { Term = c.Term + 1 });

    /// <summary>A heartbeat of every node but <paramref name="silent"/>, with what the state has it lead and follow.</summary>
    public static async Task ReportLsnsAsync(this ControlPlane plane, long leaders = 100, long replicas = 100, string? silent = null)
    {
        var state = await plane.StateAsync();
        foreach (var nodeId in state.Nodes.Keys.Where(id => id != silent))
        {
            var led = state.Channels.Where(c => c.Value.Leader == nodeId)
                .Select(c => new HeartbeatChannel(c.Key, c.Value.Term, Assignments.Leader, leaders, leaders));
            var followed = state.Channels.Where(c => c.Value.Replicas.Any(r => r.NodeId == nodeId))
                .Select(c => new HeartbeatChannel(
                    c.Key, c.Value.Term, Assignments.Replica, replicas, replicas, State: FollowState.Following));
            await plane.Get<HeartbeatStore>().WriteAsync(nodeId, [.. led, .. followed], default);
        }
    }

    public static Task ReportFarBehindAsync(this ControlPlane plane, string? silent = null) =>
        plane.ReportLsnsAsync(leaders: 1_000_000, replicas: 0, silent);

    /// <summary>Returns when the next sweep is due.</summary>
    public static Task<TimeSpan?> SweepRecoveriesAsync(this ControlPlane plane) =>
        plane.Get<RecoverySweep>().RunAsync(plane.Engine, default);

    /// <summary>Stores that every active session has found its replica in sync.</summary>
    public static async Task CompleteSessionsAsync(this ControlPlane plane)
    {
        var channels = await plane.Get<RecoveryStore>().ListAsync(default);
        foreach (var sender in channels.Values.SelectMany(c => c.Senders).Where(s => s.HasActiveSession))
        {
            var id = sender.Session!.Id;
            await plane.ChangeSenderAsync(
                sender.Replica, s => s.BeginConnect(id).Sender.RecordHandshake(id, 100, 100).Sender.CompleteSession(id));
        }
    }

    public static async Task ChangeSenderAsync(this ControlPlane plane, ReplicaKey replica, Func<ReplicaSender, SenderStep> change) =>
        Assert.Null((await plane.Get<RecoveryStore>().ChangeAsync(replica.Channel, 0, r => r.Change(replica, change), default))!.Refused);

    /// <summary>Runs one slice of <see cref="Pair"/>'s operation. Its requests to nodes are refused.</summary>
    public static Task RunSliceAsync(this ControlPlane plane) => plane.RunAsync<RunRecoveries, RecoverySliceEnd>(
        f => f.RunAsync(new RecoverySlice(new RecoveryPairInput(Pair), $"{Pair.OperationId}-1"), default));

    public static async Task<ReplicaSender?> SenderAsync(this ControlPlane plane, string nodeId = "n2") =>
        (await plane.Get<RecoveryStore>().ReadAsync("ch1", default)).Find(nodeId);

    /// <summary>Oldest first.</summary>
    public static async Task<IReadOnlyList<RecoveryEntry>> EventsAsync(this ControlPlane plane) =>
        [.. (await plane.Get<RecoveryLogStore>().ReadAsync(null, null, RecoveryLogStore.MaxEntries, default)).Reverse()];

    /// <summary>The <c>session_created</c> events, by session id.</summary>
    public static async Task<List<RecoveryEntry>> CreatedSessionsAsync(this ControlPlane plane) =>
        [.. (await plane.EventsAsync()).Where(e => e.Event == RecoveryEvents.SessionCreated).OrderBy(e => e.SessionId)];

    /// <summary><c>POST /api/recovery/assignments</c>.</summary>
    public static Task<Answer> AssignAsync(this ControlPlane plane, string body) =>
        plane.CallAsync<RecoveryAssign>((f, r) => f.RunAsync(r, plane.Engine, default), Encoding.UTF8.GetBytes(body));

    /// <summary>What the cluster state says of <see cref="Replica"/>.</summary>
    public static async Task<ReplicaProgress> ReadinessAsync(this ControlPlane plane) =>
        (await plane.StateAsync()).Channels["ch1"].Replicas.Single().State;

    /// <summary>The same after the step of a reconciliation that writes it.</summary>
    public static async Task<ReplicaProgress> RepairedReadinessAsync(this ControlPlane plane)
    {
        await plane.Get<ReplicaRepair>().RunAsync(null, default);
        return await plane.ReadinessAsync();
    }
}
