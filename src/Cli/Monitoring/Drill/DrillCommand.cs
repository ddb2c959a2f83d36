using System.CommandLine;
using System.Globalization;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Runtime.Text;
using Baton.DevHost.Commands;
using Spectre.Console;

namespace Baton.Cli.Monitoring.Drill;

/// <summary><c>drill</c>: a leader fails on purpose, and the report says what clients saw.</summary>
internal static class DrillCommand
{
    private const int WritesBefore = 50;
    private const int WritesAfter = 50;
    private const int MovesAtOnce = 8;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(250);

    /// <summary>Who was heard of so lately may be given channels. The control plane's time is known to the second only.</summary>
    private static readonly TimeSpan Heard = TimeSpan.FromSeconds(2);

    private static readonly Argument<string?> Node = new("node") { Description = "The node to fail.", Arity = ArgumentArity.ZeroOrOne };
    private static readonly Option<string?> Channel = new("--partition", "--channel")
    {
        Description = "Write marked messages to this partition or channel, which the node must lead. Default: a temporary topic.",
    };

    private static readonly Option<int> Seconds = DurationOption.Seconds(
        "--seconds",
        "How long the node stops responding.",
        byDefault: DrillRequest.UsualOutageMs / 1_000,
        most: DrillRequest.LongestOutageMs / 1_000);

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only check the preconditions." };

    public static Command Create() => ClusterCommand.Create(
        "drill",
        "Fail a leader on purpose, if the cluster can tolerate it, and measure what clients see. The node stops responding for some "
        + "seconds, comes back, and regains its leaderships. With --region: check that a promotion would work now. "
        + "Exit code: 0 the drill passed, 1 it failed.",
        RunAsync,
        Node,
        Channel,
        Seconds,
        DryRun,
        RegionDrill.Region,
        RegionDrill.KafkaTls,
        TriggerFindings.Timeout,
        Confirmation.Yes);

    private static Task<int> RunAsync(Asked asked, CancellationToken cancellationToken) =>
        (asked.Parsed.GetValue(Node), asked.Parsed.GetValue(RegionDrill.Region)) switch
        {
            ({ } node, false) => FailNodeAsync(asked, node, cancellationToken),
            (null, true) => RegionDrill.RunAsync(asked, cancellationToken),
            _ => throw new CannotLookException("Give either a node or --region.", "See --help."),
        };

    private static async Task<int> FailNodeAsync(Asked asked, string node, CancellationToken cancellationToken)
    {
        var dryRun = MonitoringRoutes.DrillNode.At(node).Sending(new DrillRequest(DryRun: true));
        var plan = await asked.Cluster.CallAsync(dryRun, cancellationToken);
        if (!asked.Json)
        {
            asked.Output.Console.MarkupLine($"[bold]Failover drill for {Printable.Cell(node)}[/]");
            await Preconditions.PrintAsync(asked, plan.Preconditions, cancellationToken);
        }

        var passed = plan.Preconditions.All(p => p.Passed);
        if (!passed || asked.Parsed.GetValue(DryRun))
        {
            asked.Print(plan, () => asked.Output.Line("Nothing was done."));
            return passed ? ExitCode.Clean : ExitCode.Wrong;
        }

        var seconds = asked.Parsed.GetValue(Seconds);
        var what = $"{node} will stop responding for {seconds} s, and other nodes will lead in its place meanwhile.";
        if (!await Confirmation.AskAsync(asked, node, what, cancellationToken))
        {
            return ExitCode.Wrong;
        }

        var order = new DrillRequest(seconds * 1_000);
        var (report, errors) = await CarryOutAsync(asked, node, order, cancellationToken);
        asked.Print(report, () => Print(asked.Output, report, errors));
        return report.Broken.Count == 0 ? ExitCode.Clean : ExitCode.Wrong;
    }

    private static async Task<(DrillReport Report, IReadOnlyList<string> Errors)> CarryOutAsync(
        Asked asked, string node, DrillRequest order, CancellationToken cancellationToken)
    {
        var cluster = asked.Cluster;
        var name = string.Create(CultureInfo.InvariantCulture, $"baton-drill-{cluster.Now:yyyyMMddHHmmss}");
        await using var channel = await DrillChannel.OfAsync(cluster, asked.Parsed.GetValue(Channel), name, cancellationToken);
        Say(asked, $"clients write to {channel.Shown}");
        await LedByAsync(asked, channel, node, cancellationToken);
        await using var clients = new DrillClients(cluster, channel.InPath, name);
        clients.Start();
        await UntilAsync("clients can write", () => Task.FromResult(clients.Acknowledged >= WritesBefore), cancellationToken);

        var led = await LedAsync(cluster, node, cancellationToken);
        var term = clients.Term;
        var drill = await cluster.CallAsync(MonitoringRoutes.DrillNode.At(node).Sending(order), cancellationToken);
        Say(asked, $"{node} has stopped responding");
        string? leader = null;
        try
        {
            await UntilAsync("another node leads", () => Task.FromResult(clients.Term > term), cancellationToken);
            leader = (await ChannelAsync(cluster, channel.Name, cancellationToken)).Leader;
            Say(asked, $"{leader} leads {channel.Shown}, and clients write");
        }
        catch (NoAnswerException)
        {
            // Nobody took over: the report says so, and what was moved away is still brought back.
        }

        var restored = await RestoreAsync(asked, node, led, cancellationToken);
        var enough = clients.Acknowledged + WritesAfter;
        await UntilAsync("clients can write", () => Task.FromResult(clients.Acknowledged >= enough), cancellationToken);
        var log = await clients.FinishAsync();
        var report = new DrillReport(
            node,
            channel.Name,
            leader,
            clients.Acknowledged,
            (long)clients.LongestGap.TotalMilliseconds,
            clients.Errors,
            log.Lost,
            log.Doubled,
            log.Misplaced,
            restored);
        await cluster.CallAsync(MonitoringRoutes.ReportDrill.At(drill.DrillId!).Sending(report), cancellationToken);
        return (report, clients.ErrorsTold);
    }

    // The node must lead what is written to, and another have a copy of it that could lead.
    private static async Task LedByAsync(Asked asked, DrillChannel target, string node, CancellationToken cancellationToken)
    {
        var name = target.Name;
        var channel = await ChannelAsync(asked.Cluster, name, cancellationToken);
        if (channel.Leader != node && asked.Parsed.GetValue(Channel) is not null)
        {
            var leader = channel.Leader ?? "no node";
            throw new RefusedException(Printable.Plain($"{target.Shown} is led by {leader}: specify a partition that {node} leads."));
        }

        if (channel.Leader != node)
        {
            await MoveAsync(asked.Cluster, name, node, cancellationToken);
        }

        await UntilAsync(
            $"another node has an in-sync replica of {target.Shown}",
            async () => (await ChannelAsync(asked.Cluster, name, cancellationToken)).Replicas.Any(r => r.State == ReplicaProgress.InSync),
            cancellationToken);
    }

    /// <summary>Waits for the node and gives it back what it led.</summary>
    private static async Task<bool> RestoreAsync(Asked asked, string node, IReadOnlyList<string> led, CancellationToken cancellationToken)
    {
        var cluster = asked.Cluster;
        try
        {
            await UntilAsync(
                $"{node} is back",
                async () =>
                {
                    var topology = await cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
                    var copies = topology.Channels.SelectMany(c => c.Replicas).Where(r => r.NodeId == node);
                    return topology.Nodes.Any(n => n.NodeId == node && !n.Failed && cluster.Now - n.LastHeartbeat < Heard)
                        && copies.All(r => r.State == ReplicaProgress.InSync);
                },
                cancellationToken);
            Say(asked, $"{node} is back");
            var moved = led.Except(await LedAsync(cluster, node, cancellationToken), StringComparer.Ordinal).ToList();
            await Parallel.ForEachAsync(
                moved,
                new ParallelOptions { MaxDegreeOfParallelism = MovesAtOnce, CancellationToken = cancellationToken },
                async (channel, ct) => await MoveAsync(cluster, channel, node, ct));
            Say(asked, $"{node} has regained its leaderships");
            return !led.Except(await LedAsync(cluster, node, cancellationToken), StringComparer.Ordinal).Any();
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            Say(asked, await PartitionNamesReader.InTextAsync(cluster, e.Message, cancellationToken));
            return false;
        }
    }

    private static async Task MoveAsync(ClusterApi cluster, string channel, string node, CancellationToken cancellationToken)
    {
        var route = TopologyRoutes.MoveChannel.At(channel).Sending(new MoveChannelRequest(node));
        await cluster.CallAsync(route, cancellationToken);
        await UntilAsync(
            $"{node} leads {channel}",
            async () => (await ChannelAsync(cluster, channel, cancellationToken)).Leader == node,
            cancellationToken);
    }

    private static async Task<IReadOnlyList<string>> LedAsync(ClusterApi cluster, string node, CancellationToken cancellationToken)
    {
        var topology = await cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        return [.. topology.Channels.Where(c => c.Leader == node).Select(c => c.Name)];
    }

    private static async Task<ChannelView> ChannelAsync(ClusterApi cluster, string name, CancellationToken cancellationToken) =>
        (await cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken)).Channels.FirstOrDefault(c => c.Name == name)
            ?? throw new RefusedException(Printable.Plain($"there is no channel '{name}'."));

    private static async Task UntilAsync(string what, Func<Task<bool>> isSo, CancellationToken cancellationToken)
    {
        var began = Machine.Time.GetTimestamp();
        while (!await isSo())
        {
            if (Machine.Time.GetElapsedTime(began) > Patience)
            {
                var patience = Lines.Span(Patience.TotalMilliseconds);
                throw new NoAnswerException(
                    Printable.Plain($"Timed out after {patience} waiting until {what}."), "See `baton status` for details.");
            }

            await Task.Delay(Between, Machine.Time, cancellationToken);
        }
    }

    private static void Print(Output output, DrillReport report, IReadOnlyList<string> errors)
    {
        var table = Lines.Columns("", "");
        table.AddRow("longest gap between acknowledged writes", Lines.Span(report.LongestGapMs));
        table.AddRow("acknowledged writes", Lines.Number(report.Acknowledged));
        table.AddRow("errors that clients saw", Lines.Number(report.Errors));
        table.AddRow(
            "writes lost, duplicated, out of order",
            $"{Lines.Number(report.Lost)}, {Lines.Number(report.Doubled)}, {Lines.Number(report.Misplaced)}");
        output.Console.Write(table);
        foreach (var error in errors)
        {
            output.Line(Printable.Plain($"error: {error}"));
        }

        output.Console.MarkupLine(report.Broken is { Count: > 0 } broken
            ? $"[red]The drill failed:[/] {Printable.Cell(string.Join(", ", broken))}."
            : "[green]The drill passed.[/]");
    }

    private static void Say(Asked asked, string line) => asked.Say($"{InWords.Time(asked.Cluster.Now)}  {line}");
}
