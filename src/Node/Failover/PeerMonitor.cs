using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;
using Baton.Node.Cluster;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Baton.Storage;
using Baton.Storage.Cluster;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Failover;

/// <summary>
/// Feeds this node's <see cref="FailureDetector"/> with heartbeats and refused connections. The metadata leader, which polls every node,
/// also requests a sweep when replicas lag, or when a node that was reported during a pause sends heartbeats again. It
/// learns from the same poll how much of the cluster's write budget the other leaders leave to it.
/// </summary>
internal sealed partial class PeerMonitor(
    ICluster cluster,
    BatonStorage storage,
    WriteBudget budget,
    FailureReports reports,
    IOptions<NodeSettings> node,
    AgreedTime agreed,
    TimeProvider time,
    ILogger<PeerMonitor> log,
    IMessageQueues? queues = null)
{
    /// <summary>Up to so many rows, one query costs less than the two reads that a node needs of them.</summary>
    private const int FewNodes = 5;

    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ReplicaCheckInterval = TimeSpan.FromSeconds(5);

    private readonly FailureDetector _detector = new(node.Value.Id);
    private long? _replicasCheckedAt;

    /// <summary>At the last poll, a live node's clients were being kept waiting. Its followers' recovery adds to that.</summary>
    public bool ClientsWait { get; private set; }

    private TimeSpan Interval => TimeSpan.FromMilliseconds(node.Value.HeartbeatIntervalMs);

    private TableClient Rows => storage.SingleAttemptTables.GetTableClient(TableNames.Nodes);

    /// <summary>
    /// A call to a leader has failed. Only a refusal is evidence. Anything else may be the network between the two nodes, and the one that
    /// is cut off would have every leader replaced in turn. The retry after a reset is refused if the leader is dead.
    /// </summary>
    public void CallFailed(string channel, LeaderHint leader, Exception fault)
    {
        if (fault.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused }
            && cluster.Known is { } state
            && state.Channels.GetValueOrDefault(channel) is { } led
            && (led.Leader, led.Term) == (leader.NodeId, leader.Term))
        {
            var reason = $"the leader of channel {channel} refuses connections";
            reports.Send(_detector.ConnectionFailed(leader.NodeId, state.Nodes[leader.NodeId].Incarnation, reason));
        }
    }

    /// <summary>Polls heartbeats until it is cancelled. Runs while this node is a member.</summary>
    public async Task RunAsync(WatchRules rules, CancellationToken ct)
    {
        while (true)
        {
            var pause = Interval;
            try
            {
                if (cluster.Known is { } state && _detector.Monitored(state) is [_, ..] monitored)
                {
                    pause = await PollAsync(state, monitored, rules, ct);
                }
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                budget.OtherWritesPerSecond = double.PositiveInfinity;

                // A gap between polls counts as two intervals of silence at most.
                LogPollFailed(log, e.Message.Split('\n')[0].Trim());
            }

            await Task.Delay(pause > MinPollInterval ? pause : MinPollInterval, time, ct);
        }
    }

    /// <returns>How long the next poll may wait.</returns>
    private async Task<TimeSpan> PollAsync(ClusterState state, IReadOnlyList<string> monitored, WatchRules rules, CancellationToken ct)
    {
        var (began, all) = (time.GetElapsedTime(0), _detector.MonitorsAll(state));
        var timeout = TimeSpan.FromMilliseconds(rules.HeartbeatTimeoutMs);
        var heartbeats = await (all || state.Nodes.Count <= FewNodes
            ? NodeRow.ReadMarksAsync(Rows, ct)
            : NodeRow.ReadMarksAsync(Rows, [node.Value.Id, .. monitored], ct));
        var check = _detector.Polled(state, heartbeats, timeout, Interval, began, agreed.StorageNow);
        foreach (var report in check.Reports)
        {
            reports.Send(report);
        }

        ClientsWait = heartbeats.Any(h => h.ClientsWait && agreed.StorageNow - h.StoredAt < timeout);
        budget.OtherWritesPerSecond = all ? WritesOfOtherLeaders(state, heartbeats) : double.PositiveInfinity;
        if (!all)
        {
            // The failover that makes this node the metadata leader has requested a reconciliation.
            _replicasCheckedAt = time.GetTimestamp();
        }
        else if (_replicasCheckedAt is not { } last || time.GetElapsedTime(last) >= ReplicaCheckInterval)
        {
            _replicasCheckedAt = time.GetTimestamp();
            await CheckReplicasAsync(state, timeout, rules.ReadyLag, ct);
        }

        return check.NextPoll(Interval);
    }

    // A leader that has not reported its writes may use the whole budget.
    private double WritesOfOtherLeaders(ClusterState state, IReadOnlyList<SeenBeat> heartbeats) => state.FindLeaders()
        .Where(leader => leader != node.Value.Id)
        .Sum(leader => heartbeats.FirstOrDefault(h => h.NodeId == leader)?.WritesPerSecond ?? double.PositiveInfinity);

    private async Task CheckReplicasAsync(ClusterState state, TimeSpan timeout, long readyLag, CancellationToken ct)
    {
        if (queues is null || !(state.Channels.Any(c => c.Value.Replicas.Count > 0) || HeldFailovers.In(state).Any()))
        {
            return;
        }

        var beats = await NodeRow.ReadAllAsync(Rows, ct);
        var replicas = new ReplicaReports(beats, timeout, readyLag, agreed.StorageNow);
        if (replicas.NeedPlan(state) || !ReferenceEquals(HeldFailovers.Heard(state, beats, timeout, agreed.StorageNow), state))
        {
            var eventId = string.Create(CultureInfo.InvariantCulture, $"behind-{state.Version}");
            var message = new RoutineReconcileMessage(eventId, "replicas are behind", agreed.StorageNow) { ReplicasOnly = true };
            await queues.SendAsync(QueueNames.Routine, JsonSerializer.Serialize(message, BatonJson.Options), ct);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to check the heartbeats of other nodes, will retry: {Reason}")]
    private static partial void LogPollFailed(ILogger log, string reason);
}
