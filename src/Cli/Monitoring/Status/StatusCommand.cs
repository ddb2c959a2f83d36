using System.CommandLine;
using Baton.Cli.Access;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Monitoring.Status;

/// <summary><c>status</c>: the cluster on one screen.</summary>
internal static class StatusCommand
{
    private const string Notes = """
        Under MIRRORING, BEHIND counts partitions, and LAG is the age of the oldest record that the
        secondary lacks. The exit code is 1 on both clusters while something is not being mirrored, is 10 s
        behind or cannot be checked, and while a pair with a witness is unprotected. RPO is "0 (suspended)"
        while the primary goes on alone, and "0 (may be suspended)" on a secondary that the witness does not
        list. A promoted cluster without a secondary says that it is unprotected, with exit code 0.

        A CHANNEL is a log without a topic, such as the metadata. TERM grows with each change of leader.
        Replica counts include the leader. Beside topics, only --all shows channels that no client has used.

        Mixed versions do not change the exit code. A version is "unknown" for an old release, and for a
        node that is joining or has left. The gateway is any that responds at the saved address within 3 s.
        With --watch, --json prints one document per line.

        A login without a control plane gets the gateway's shorter status, as on the status page. It needs
        Describe on the cluster and on all topics, groups and transactional ids, and DescribeConfigs on all
        topics and groups. With --json it has cluster, service and problems.
        """;

    private const int MostRows = 12;
    private const int MostOperations = 4;
    private const string UnknownVersion = "unknown";
    private static readonly TimeSpan Between = TimeSpan.FromSeconds(2);
    private static readonly Option<bool> Watch = new("--watch", "-w") { Description = "Refresh every 2 seconds until Ctrl-C." };
    private static readonly Option<bool> All =
        new("--all") { Description = $"Show every node, partition and channel, not only the first {MostRows}." };

    public static Command Create() => ClusterCommand.Create(
        "status",
        "Show role, nodes, partitions, replication and problems. "
        + "Exit code: 0 healthy, 1 something is wrong, 2 the cluster could not be queried.",
        RunAsync,
        Watch,
        All,
        PartitionNamesReader.Internals).WithNotes(Notes);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var replicas = new ReplicaCatchUp();
        var code = await OnceAsync(asked, replicas, cancellationToken);
        while (asked.Parsed.GetValue(Watch))
        {
            try
            {
                await Task.Delay(Between, Machine.Time, cancellationToken);
                code = await OnceAsync(asked, replicas, cancellationToken);
            }
            catch (NoAnswerException e)
            {
                code = ExitCode.CannotLook;
                await ExitCode.SayAsync(e.Message);
            }
            catch (OperationCanceledException)
            {
                return code;
            }
        }

        return code;
    }

    private static async Task<int> OnceAsync(Asked asked, ReplicaCatchUp replicas, CancellationToken cancellationToken)
    {
        if (asked.Cluster.Cluster.Profile.ControlPlane is null)
        {
            return await GatewayStatus.ShowAsync(asked, asked.Parsed.GetValue(Watch), cancellationToken);
        }

        var sight = asked.Parsed.GetValue(Watch)
            ? await ClusterSight.LookAsync(asked.Cluster, TimeSpan.Zero, replicas, cancellationToken)
            : await ClusterSight.SettledAsync(asked.Cluster, cancellationToken);
        asked.Print(sight.Names, sight, () =>
        {
            if (asked.Parsed.GetValue(Watch))
            {
                asked.Output.Clear();
            }

            var most = asked.Parsed.GetValue(All) ? int.MaxValue : MostRows;
            var showsInternals = asked.Parsed.GetValue(PartitionNamesReader.Internals);
            Print(asked.Output.Console, sight, most, id => OperationWatch.Following(asked, id), showsInternals);
        });
        asked.Output.Flush();
        return sight.Problems.Count == 0 ? ExitCode.Clean : ExitCode.Wrong;
    }

    /// <summary>Prints the screen, with at most <paramref name="most"/> rows in a table.</summary>
    public static void Print(
        IAnsiConsole console, ClusterSight sight, int most, Func<string, string> commandToFollow, bool showsInternals = false)
    {
        var configuration = sight.Configuration;
        console.MarkupLine(
            $"[bold]{Printable.Cell(configuration.ClusterId)}[/]  {Role(sight)}, configuration {Lines.Number(configuration.Version)}"
            + $"{(configuration.ForceUpdated ? $", [yellow]forced {InWords.Time(configuration.ForceUpdateTimestamp ?? default)}[/]" : "")}"
            + $"{(sight.Topology.Pause is null ? "" : "  [black on yellow] FAILOVER PAUSED [/]")}"
            + $"  [grey]{InWords.Time(sight.At)}[/]");
        console.WriteLine();
        Print(console, Nodes(sight, most), sight.Topology.Nodes.Count - most);
        var channels = ChannelTables.Listed(sight.Topology, showsAll: most == int.MaxValue);
        var tables = ChannelTables.Of(sight, channels, most, showsInternals);
        foreach (var table in tables)
        {
            Print(console, table, table == tables[^1] ? channels.Count - most : 0);
        }

        if (sight.Topology.PChannels.Intersect(channels).Any(c => c.TopicId is null))
        {
            console.MarkupLine("[grey]Channels without a topic serve the HTTP /channels routes. Kafka clients do not see them.[/]");
        }

        if (sight.Names.Failure is { } failure && sight.Topology.Channels.Any(c => PartitionNames.HasStoredName(sight.Names.Of(c.Name))))
        {
            console.MarkupLine($"[yellow]Some partitions are shown by their stored names.[/] {Printable.Cell(failure)}");
        }

        MirrorTable.Print(console, sight);
        console.MarkupLine($"Versions: {Printable.Cell(Versions(sight.Topology, sight.Gateway))}");
        var byVersion = sight.Topology.Nodes.ToLookup(n => n.ProgramVersion ?? UnknownVersion, n => n.NodeId, StringComparer.Ordinal);
        foreach (var nodes in byVersion.Where(_ => byVersion.Count > 1))
        {
            console.MarkupLine(Printable.Cell($"Nodes on version {nodes.Key}: {string.Join(", ", nodes)}"));
        }

        var drained = sight.Topology.Nodes.Where(n => n is { Draining: true, Failed: false }).Select(n => n.NodeId).ToList();
        if (drained.Count > 0)
        {
            var undo = "After maintenance, run `baton drain NODE --undo`.";
            console.MarkupLine($"[yellow]Drained:[/] {Printable.Cell($"{InWords.Few(drained)}. {undo}")}");
        }

        if (sight.CatchingUp is { } catchingUp)
        {
            console.MarkupLine($"[yellow]Catching up:[/] {Printable.Cell($"replicas of {sight.Names.Few(catchingUp)}.")}");
        }

        if (sight.Throttled is { } throttled)
        {
            var who = InWords.Few([.. throttled.Clients.Select(ThrottleReport.NameOf).Distinct(StringComparer.Ordinal)]);
            var text = $"{who}, in the last minute at gateway {throttled.GatewayId}. See `baton users quotas`.";
            console.MarkupLine($"[yellow]Throttled:[/] {Printable.Cell(text)}");
        }

        foreach (var operation in sight.Operations.Take(MostOperations))
        {
            var doing = $"{operation.Id}, {OperationCommand.StepOf(operation)}. Follow it: {commandToFollow(operation.Id)}";
            console.MarkupLine($"[yellow]Running:[/] {Printable.Cell(sight.Names.InText(doing))}");
        }

        if (sight.Operations.Count > MostOperations)
        {
            console.MarkupLine($"[grey]and {Lines.Number(sight.Operations.Count - MostOperations)} more: baton operation --running[/]");
        }

        PrintVerdict(console, sight);
    }

    private static void PrintVerdict(IAnsiConsole console, ClusterSight sight)
    {
        // A witness's own problem says the same, and its failback needs no command.
        var unprotected = sight.Mirror?.Witness is null ? UnprotectedWarning.Of(sight.Configuration) : null;
        if (unprotected is not null)
        {
            console.MarkupLine($"[yellow]{Printable.Cell($"{unprotected}. {UnprotectedWarning.Fix(sight.Configuration)}")}[/]");
        }

        foreach (var problem in sight.Problems)
        {
            console.MarkupLine($"[red]![/] {Printable.Cell($"{problem.What} {problem.Fix}".TrimEnd())}");
        }

        // Not counted as a problem: the gateway may be on a network that only clients reach.
        if (sight.Gateway is { Responded: false } silent)
        {
            var notChecked = $"The gateway at {silent.Endpoint} did not respond, so clients may be cut off. Run `baton doctor`.";
            console.MarkupLine($"[yellow]{(sight.Problems.Count == 0 ? "No problem found. " : "")}{Printable.Cell(notChecked)}[/]");
        }
        else if (sight.Problems.Count == 0)
        {
            console.MarkupLine(sight.Mirror?.SyncTopics?.Topics.Any(t => t.Protection == TopicProtection.NoSecondary) == true
                ? "[yellow]No problem found, but RPO 0 needs a secondary.[/]"
                : unprotected is not null ? "[yellow]No problem found, but the cluster is unprotected.[/]"
                : "[green]All is well.[/]");
        }
    }

    private static void Print(IAnsiConsole console, Table table, int left)
    {
        console.Write(table);
        if (left > 0)
        {
            console.MarkupLine($"[grey]and {Lines.Number(left)} more: --all[/]");
        }

        console.WriteLine();
    }

    private static string Role(ClusterSight sight)
    {
        var configuration = sight.Configuration;
        var targets = ReplicateRoles.TargetsOf(configuration.Configuration, configuration.ClusterId);
        return configuration.Role switch
        {
            ClusterRole.Secondary => $"secondary of {Printable.Cell(sight.Source?.ClusterId ?? "?")}",
            ClusterRole.Primary => $"primary of {Printable.Cell(InWords.Few(targets))}",
            _ => "standalone",
        };
    }

    /// <summary>The versions of a cluster's programs, in one line.</summary>
    public static string Versions(TopologyView topology, GatewayVersion? ofGateway)
    {
        var nodes = topology.Nodes
            .CountBy(n => n.ProgramVersion ?? UnknownVersion, StringComparer.Ordinal)
            .OrderBy(version => Version.TryParse(version.Key, out var number) ? number : new Version(int.MaxValue, 0))
            .Select(version => $"{version.Key} ({Lines.Number(version.Value)})")
            .DefaultIfEmpty("none");
        var gateway = ofGateway switch
        {
            null => "",
            { Responded: false } => "; gateway did not respond",
            { ProgramVersion: var version } => $"; gateway {version ?? UnknownVersion}",
        };
        return $"control plane {topology.ProgramVersion ?? UnknownVersion}; nodes {string.Join(", ", nodes)}{gateway}";
    }

    private static Table Nodes(ClusterSight sight, int most)
    {
        var leads = sight.Topology.Channels.Select(c => c.Leader).OfType<string>().CountBy(l => l).ToDictionary(StringComparer.Ordinal);
        var copies = sight.Topology.Channels.SelectMany(c => c.Replicas).CountBy(r => r.NodeId).ToDictionary(StringComparer.Ordinal);
        var table = Lines.Columns("NODE", "STATE", "LEADS", "FOLLOWS", "HEARTBEAT", "ADDRESS");
        var worstFirst = sight.Topology.Nodes.OrderByDescending(n => n.Failed).ThenBy(n => n.NodeId, StringComparer.Ordinal);
        foreach (var node in worstFirst.Take(most))
        {
            table.AddRow(
                Printable.Cell(node.NodeId),
                node.Failed ? "[red]down[/]" : node.Draining ? "[yellow]draining[/]" : "live",
                Lines.Number(leads.GetValueOrDefault(node.NodeId)),
                Lines.Number(copies.GetValueOrDefault(node.NodeId)),
                node.LastHeartbeat is { } heard ? $"{Lines.Span((sight.At - heard).TotalMilliseconds)} ago" : "never",
                Printable.Cell($"{node.Endpoint}".TrimEnd('/')));
        }

        return table;
    }
}
