using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Cluster.Operations;
using Baton.Core.Failover;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;

namespace Baton.Core.Monitoring.Status;

/// <summary>What the cluster's tables held at one moment.</summary>
/// <param name="At">That moment (UTC).</param>
/// <param name="State">Nodes, channels, leaders.</param>
/// <param name="Beats">Last heartbeats by node id.</param>
/// <param name="Configuration">The replicate configuration in force.</param>
/// <param name="Superseded">Which cluster was promoted in this one's place.</param>
/// <param name="Operations">What is running.</param>
/// <param name="Timeline">The newest rows of the timeline.</param>
public sealed record ClusterTablesRead(
    DateTimeOffset At,
    ClusterState State,
    IReadOnlyDictionary<string, NodeBeat> Beats,
    ReplicateConfiguration? Configuration,
    Supersession? Superseded,
    IReadOnlyList<Operation> Operations,
    IReadOnlyList<JsonElement> Timeline);

/// <summary>Makes a status of what the tables hold: what matters to people, as much of it as fits a page.</summary>
public static class ClusterStatus
{
    /// <summary>Channels that are shown; of the others only their number.</summary>
    public const int MostChannels = 100;

    /// <summary>Happenings that are shown.</summary>
    public const int MostHappenings = 25;

    private const string Reconciled = "reconciled";

    private static readonly CdcPhase[] LeastFirst =
        [CdcPhase.Superseded, CdcPhase.Refused, CdcPhase.HistoryGone, CdcPhase.Connecting, CdcPhase.Shipping];

    /// <summary>The status.</summary>
    public static StatusView Of(ClusterTablesRead read)
    {
        ArgumentNullException.ThrowIfNull(read);
        var state = read.State;
        var shown = state.Channels
            .OrderBy(c => IsWell(c.Value))
            .ThenBy(c => c.Value.Index)
            .Take(MostChannels)

            // Whoever looks on finds a channel where it was.
            .OrderBy(c => c.Value.Index)
            .Select(c => ChannelOf(read.State, c.Key, read.Beats));
        return new StatusView(
            read.At,
            state.ClusterId,
            ReplicateRoles.RoleOf(read.Configuration, state.ClusterId),
            state.Version,
            NodesOf(read),
            state.Channels.Count,
            state.Channels.Count(c => c.Value.Offline),
            [.. shown],
            TargetsOf(read),
            read.Operations,
            [.. read.Timeline.Where(t => !IsReconciliation(t)).Take(MostHappenings)])
        {
            Source = ReplicateRoles.SourceOf(read.Configuration, state.ClusterId),
            Superseded = read.Superseded,
            Unreplicated = read.Superseded is null && Unreplicated.In(read.Configuration, state) is { Count: > 0 } found ? found : null,
            Pause = PauseView.Of(state, read.At),
        };
    }

    private static bool IsWell(ChannelState channel) =>
        !channel.Offline && channel.Replicas.All(r => r.State == ReplicaProgress.InSync);

    private static StatusChannel ChannelOf(ClusterState state, string name, IReadOnlyDictionary<string, NodeBeat> beats)
    {
        var view = Topologies.ChannelOf(state, name, beats);
        var led = NodeBeat.OfLeader(beats, name, state.Channels[name]);
        return new StatusChannel(name, view.Leader, view.Term, led?.FlushedLsn, view.Replicas)
        {
            Topic = view.Topic,
            Partition = view.Partition,
        };
    }

    private static List<NodeStatus> NodesOf(ClusterTablesRead read)
    {
        var channels = read.State.Channels.Values;
        var leads = Count(channels.Select(c => c.Leader).OfType<string>());
        var copies = Count(channels.SelectMany(c => c.Replicas).Select(r => r.NodeId));
        return
        [
            .. read.State.Nodes
                .Where(n => n.Value.RemovedAt is null)
                .OrderBy(n => n.Key, StringComparer.Ordinal)
                .Select(n => new NodeStatus(
                    n.Key,
                    n.Value.Failed ? NodeCondition.Failed : n.Value.Draining ? NodeCondition.Draining : NodeCondition.Live,
                    read.Beats.GetValueOrDefault(n.Key) is { } beat ? Math.Max(0, (long)(read.At - beat.At).TotalMilliseconds) : null,
                    leads.GetValueOrDefault(n.Key),
                    copies.GetValueOrDefault(n.Key),
                    n.Value.Zone)),
        ];
    }

    private static Dictionary<string, int> Count(IEnumerable<string> nodes) =>
        nodes.CountBy(n => n, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);

    private static List<TargetStatus> TargetsOf(ClusterTablesRead read)
    {
        // Only what a present leader says: a former one may have spoken of a time before the present one began.
        var said = from beat in read.Beats
                   from led in beat.Value.Channels
                   where led is { Role: Assignments.Leader, Cdc: not null }
                       && read.State.Channels.GetValueOrDefault(led.Name) is { } channel
                       && (channel.Leader, channel.Term) == (beat.Key, led.Term)
                   from progress in led.Cdc!
                   select (Channel: led.Name, Progress: progress);
        var byTarget = said.ToLookup(p => p.Progress.TargetCluster, StringComparer.Ordinal);
        var targets = ReplicateRoles.TargetsOf(read.Configuration, read.State.ClusterId);
        return [.. targets.Select(t => TargetOf(read.State, t, [.. byTarget[t]]))];
    }

    private static TargetStatus TargetOf(ClusterState state, string target, IReadOnlyList<(string Channel, CdcProgress Progress)> said)
    {
        if (said.Count == 0)
        {
            return new TargetStatus(target, null, null, null, null, 0);
        }

        var (channel, least) = said
            .OrderBy(s => Array.IndexOf(LeastFirst, s.Progress.Phase))
            .ThenByDescending(s => s.Progress.LagMs)
            .First();
        var lacking = said.Count(s => s.Progress.Missing is { Count: > 0 });
        var partition = state.FindPartition(channel);
        return new TargetStatus(target, least.Phase, said.Max(s => s.Progress.LagMs), channel, least.Reason, lacking)
        {
            Topic = partition?.Topic,
            Partition = partition?.Partition,
        };
    }

    private static bool IsReconciliation(JsonElement happening) =>
        happening.TryGetProperty("kind", out var kind) && kind.ValueEquals(Reconciled);
}
