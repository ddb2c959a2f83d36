using System.Globalization;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Edge.Queues;
using Baton.Node.Leadership;
using Baton.Node.Settings;
using Baton.Node.Time;
using Baton.Storage;
using Baton.Storage.Cluster;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster;

/// <summary>
/// Finds nodes that have fallen silent, and says so to the control plane, which sleeps until then. The node that leads the metadata
/// looks at all rows, every other at that one's: so each is looked at, and a cluster of any size costs a query a second and node.
/// <code>
/// it dies, or is cut off from the storage    who finds it
/// any node                                   the metadata's leader, after the timeout
/// the metadata's leader                      every other node: the same report each time, and one failover
/// both in the same moment                    first the leader; the next leader finds the other after one timeout more
/// </code>
/// A report is sent again every second for as long as the state shows the node as live: a message may be lost. In a pause the state shows
/// that the report was taken. Where replicas are behind, it asks for a reconciliation, in which they get their sessions; also where a node
/// is heard of again that was reported in a pause.
/// </summary>
internal sealed partial class PeerWatch(
    ICluster cluster,
    Membership membership,
    BatonStorage storage,
    FailureReports reports,
    IOptions<NodeSettings> node,
    AgreedTime agreed,
    TimeProvider time,
    ILogger<PeerWatch> log,
    IMessageQueues? queues = null) : BackgroundService
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ReplicaPause = TimeSpan.FromSeconds(5);

    private long? _replicasAt;

    private TimeSpan BeatInterval => TimeSpan.FromMilliseconds(node.Value.HeartbeatIntervalMs);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var watch = (Rules: WatchRules.Default, Silences: (SilenceWatch?)null);
        while (!stoppingToken.IsCancellationRequested)
        {
            var pause = BeatInterval;
            try
            {
                if (Watched() is { } watched)
                {
                    if (watch.Silences is null || watch.Rules != membership.Watch)
                    {
                        var timeout = TimeSpan.FromMilliseconds(membership.Watch.HeartbeatTimeoutMs);
                        watch = (membership.Watch, new SilenceWatch(node.Value.Id, timeout, BeatInterval));
                    }

                    pause = await LookAsync(watch.Silences!, watched, stoppingToken);
                }
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                // What was not seen is nobody's silence.
                LogNotSeen(log, e.Message.Split('\n')[0].Trim());
            }

            await Task.Delay(pause > ShortestPause ? pause : ShortestPause, time, stoppingToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The live nodes that this one looks at; null where it is no member itself, or alone.</summary>
    private Watched? Watched()
    {
        if (membership.Incarnation == 0 || cluster.Known is not { } state)
        {
            return null;
        }

        var leader = state.Channels.GetValueOrDefault(MetadataChannel.Name)?.Leader;
        var all = leader == node.Value.Id;
        var live = state.Nodes
            .Where(n => n.Value.IsLive && n.Key != node.Value.Id && (all || n.Key == leader))
            .ToDictionary(n => n.Key, n => n.Value.Incarnation, StringComparer.Ordinal);
        return live.Count == 0 ? null : new Watched(state, live, all);
    }

    /// <summary>One look. Answers how long the next may wait.</summary>
    private async Task<TimeSpan> LookAsync(SilenceWatch silences, Watched watched, CancellationToken ct)
    {
        var rows = storage.SingleAttemptTables.GetTableClient(TableNames.Nodes);
        var began = time.GetTimestamp();
        var beats = watched.All
            ? await NodeRow.ReadMarksAsync(rows, ct)
            : await NodeRow.ReadMarksAsync(rows, [node.Value.Id, .. watched.Live.Keys], ct);
        var isPaused = watched.State.IsPausedAt(agreed.StorageNow);
        foreach (var silence in silences.Look(time.GetElapsedTime(0, began), beats).Where(
            s => watched.Live.ContainsKey(s.NodeId) && !(isPaused && watched.State.Nodes[s.NodeId].IsSilent)))
        {
            reports.Send(silence.NodeId, silence.Report(watched.Live[silence.NodeId]));
        }

        if (watched.All && (_replicasAt is not { } last || time.GetElapsedTime(last) >= ReplicaPause))
        {
            _replicasAt = time.GetTimestamp();
            await LookAtReplicasAsync(rows, watched.State, ct);
        }

        var due = silences.NextDue(watched.Live.Keys);
        return due > TimeSpan.Zero && due < BeatInterval ? due : BeatInterval;
    }

    private async Task LookAtReplicasAsync(Azure.Data.Tables.TableClient rows, ClusterState state, CancellationToken ct)
    {
        if (queues is null || !(state.Channels.Any(c => c.Value.Replicas.Count > 0) || HeldFailovers.In(state).Any()))
        {
            return;
        }

        var beats = await NodeRow.ReadAllAsync(rows, ct);
        var timeout = TimeSpan.FromMilliseconds(membership.Watch.HeartbeatTimeoutMs);
        var plan = new RecoveryPlan(beats, timeout, membership.Watch.ReadyLag, agreed.StorageNow);
        if (plan.IsDue(state) || !ReferenceEquals(HeldFailovers.Heard(state, beats, timeout, agreed.StorageNow), state))
        {
            var eventId = string.Create(CultureInfo.InvariantCulture, $"behind-{state.Version}");
            var message = new RoutineReconcileMessage(eventId, "replicas are behind", agreed.StorageNow);
            await queues.SendAsync(QueueNames.Routine, JsonSerializer.Serialize(message, BatonJson.Options), ct);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to check the heartbeats of other nodes, will retry: {Reason}")]
    private static partial void LogNotSeen(ILogger log, string reason);
}

/// <summary>Whom a node looks at.</summary>
/// <param name="State">The state that says so.</param>
/// <param name="Live">The nodes with their incarnations.</param>
/// <param name="All">Whether they are all that there are.</param>
internal sealed record Watched(ClusterState State, IReadOnlyDictionary<string, long> Live, bool All);
