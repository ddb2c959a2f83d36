using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Spectre.Console;

namespace Baton.Cli.Monitoring.Status;

/// <summary>The part of <c>status</c> that shows partitions, and then the channels without a topic.</summary>
internal sealed class ChannelTables(ClusterSight sight)
{
    private readonly ILookup<string, CdcTaskView> _tasks = sight.Replication.ToLookup(t => t.Channel, StringComparer.Ordinal);
    private readonly MirrorStatus? _mirror = sight.Configuration.Role == ClusterRole.Primary ? sight.Mirror : null;

    private readonly ILookup<string?, PartitionMirror> _mirrored =
        (sight.Mirror?.Partitions ?? []).ToLookup(p => (string?)p.Channel, StringComparer.Ordinal);

    private readonly HashSet<string> _failed =
        sight.Topology.Nodes.Where(n => n.Failed).Select(n => n.NodeId).ToHashSet(StringComparer.Ordinal);

    private bool ShowsLag => sight.Replication.Count > 0 || _mirror is not null;

    /// <summary>The channels that get a row. Beside topics, a healthy one that no client has used is only clutter.</summary>
    public static IReadOnlyList<ChannelView> Listed(TopologyView topology, bool showsAll) =>
        showsAll || topology.Channels.All(c => c.TopicId is null)
            ? topology.Channels
            : [.. topology.Channels.Where(c => c.IsUnused != true || !IsHealthy(c))];

    /// <summary>The tables that have a row, with the worst <paramref name="most"/> of <paramref name="channels"/> in all.</summary>
    public static IReadOnlyList<Table> Of(ClusterSight sight, IReadOnlyList<ChannelView> channels, int most, bool showsInternals)
    {
        var tables = new ChannelTables(sight);
        var shown = tables.WorstFirst(channels).Take(most).ToLookup(c => c.TopicId is not null);
        Table[] both = [tables.TableOf("PARTITION", shown[true], showsInternals), tables.TableOf("CHANNEL", shown[false], false)];
        return [.. both.Where(table => table.Rows.Count > 0)];
    }

    private static bool IsHealthy(ChannelView channel) =>
        channel.Status == ChannelAvailability.Online && ClusterSight.Ready(channel) == channel.Replicas.Count;

    private IEnumerable<ChannelView> WorstFirst(IEnumerable<ChannelView> channels) => channels
        .OrderBy(IsHealthy)
        .ThenBy(c => !_mirrored[c.Name].Any(p => p.Secondaries?.All(s => s.Problem is null) != true))
        .ThenBy(c => MetadataChannel.Is(c.Name))
        .ThenBy(c => sight.Names.Find(c.Name)?.Topic ?? c.Name, StringComparer.Ordinal)
        .ThenBy(c => sight.Names.Find(c.Name)?.Partition);

    private Table TableOf(string heading, IEnumerable<ChannelView> channels, bool withStoredName)
    {
        string[] Row(string[] cells, string lag, string storedName) =>
            [.. cells, .. ShowsLag ? [lag] : Array.Empty<string>(), .. withStoredName ? [storedName] : Array.Empty<string>()];

        var table = Lines.Columns(Row([heading, "LEADER", "TERM", "REPLICAS IN SYNC"], "LAG", "CHANNEL"));
        foreach (var channel in channels)
        {
            string[] cells =
            [
                Printable.Cell(sight.Names.Of(channel.Name)),
                channel.Leader is { } leader ? Printable.Cell(leader) : "[red]none[/]",
                Lines.Number(channel.Term),
                InSync(channel),
            ];
            table.AddRow(Row(cells, Lag(channel), Printable.Cell(channel.Name)));
        }

        return table;
    }

    // As the metadata counts for `baton topics` and Kafka clients: with the leader, and without nodes that are down.
    private string InSync(ChannelView channel)
    {
        if (MetadataChannel.Is(channel.Name))
        {
            return "-";
        }

        var leaders = channel.Leader is null ? 0 : 1;
        var followers = channel.Replicas.Where(r => !_failed.Contains(r.NodeId)).ToList();
        var inSync = followers.Count(r => r.State == ReplicaProgress.InSync);
        var text = $"{Lines.Number(leaders + inSync)} of {Lines.Number(leaders + followers.Count)}";
        return inSync < channel.Replicas.Count ? $"[yellow]{text}[/]" : text;
    }

    private string Lag(ChannelView channel)
    {
        if (_mirror is not null && channel.TopicId is not null)
        {
            return MirrorTable.Lag(_mirror, _mirrored[channel.Name].FirstOrDefault());
        }

        return _tasks.Contains(channel.Name) || MetadataChannel.Is(channel.Name) ? Lag(_tasks[channel.Name]) : "not replicated";
    }

    private static string Lag(IEnumerable<CdcTaskView> tasks) =>
        string.Join(", ", tasks.Select(t => $"{Printable.Cell(t.TargetCluster)} {Lag(t)}"));

    private static string Lag(CdcTaskView task) => task switch
    {
        { State: CdcTaskState.Superseded } => "[red]superseded[/]",
        { Progress: null } => "?",
        { Progress.Phase: CdcPhase.Shipping } => Lines.Span(task.Progress.LagMs),
        _ => $"[red]{task.Progress.Phase}, {Lines.Span(task.Progress.LagMs)}[/]",
    };
}
