using Baton.Cli.Monitoring.Doctor;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Promotion.Witness;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Monitoring.Status;

/// <summary><c>status</c> for a login without a control plane: what the gateway gives the status page.</summary>
internal static class GatewayStatus
{
    public static async Task<int> ShowAsync(Asked asked, bool isWatching, CancellationToken ct)
    {
        var service = await ServiceStatus.ReadAsync(asked.Cluster, isWatching ? TimeSpan.Zero : ServiceStatus.SettleTime, ct);
        if (service is { IsStorageDown: true, Problems: [var storage, ..] })
        {
            throw new NoAnswerException(
                Printable.Plain($"The cluster's state cannot be read. {storage.Cause}"), Printable.Plain(storage.Fix));
        }

        var view = await asked.Cluster.GatewayAsync(StatusRoutes.ReadStatus, ct);
        List<Problem> problems = [.. service.Problems.Select(p => new Problem(p.Cause, p.Fix)), .. ProblemsIn(view)];
        asked.Print(new { Cluster = view, Service = service, Problems = problems }, () =>
        {
            if (isWatching)
            {
                asked.Output.Clear();
            }

            Print(asked.Output.Console, view, problems);
        });
        asked.Output.Flush();
        return problems.Count == 0 ? ExitCode.Clean : ExitCode.Wrong;
    }

    private static IEnumerable<Problem> ProblemsIn(StatusView view)
    {
        List<string> down = [.. view.Nodes.Where(node => node.State == NodeCondition.Failed).Select(node => node.NodeId)];
        var syncTopics = SyncTopicsText.Findings(view.Mirror?.SyncTopics).Where(finding => finding.Verdict == Verdict.Wrong);
        string?[] problems =
        [
            view.Pause is { } pause ? $"Automatic failover is paused until {InWords.Time(pause.Until)}." : null,
            view.OfflineCount > 0 ? $"No leader for {Lines.Count(view.OfflineCount, "partition")}." : null,
            view.Superseded is { } by ? $"Cluster {by.By} was promoted in place of this one, which now rejects writes." : null,
            view.WriteRefusal,
            down.Count > 0 ? $"Down: {InWords.Few(down)}." : null,
            .. view.Mirror?.Problems ?? [],
            .. view.Targets.Where(target => target.Reason is not null).Select(t => $"Replication to {t.ClusterId} has stopped: {t.Reason}"),
            .. syncTopics.Select(finding => $"{finding.What}: {finding.Detail}"),
            view.Mirror?.Witness is { IsProtected: false } witness ? WitnessText.Problem(witness) : null,
        ];
        return problems.OfType<string>().Select(what => new Problem(what, ""));
    }

    private static void Print(IAnsiConsole console, StatusView view, List<Problem> problems)
    {
        var role = view.Role switch
        {
            ClusterRole.Secondary => $"secondary of {view.Source}",
            ClusterRole.Primary => "primary",
            _ => "standalone",
        };
        console.MarkupLine($"[bold]{Printable.Cell(view.ClusterId)}[/]  {Printable.Cell(role)}  [grey]{InWords.Time(view.At)}[/]");
        console.WriteLine();
        var table = Lines.Columns("NODE", "STATE", "LEADS", "FOLLOWS", "HEARTBEAT");
        foreach (var node in view.Nodes)
        {
            table.AddRow(
                Printable.Cell(node.NodeId),
                node.State switch { NodeCondition.Failed => "[red]down[/]", NodeCondition.Draining => "[yellow]draining[/]", _ => "live" },
                Lines.Number(node.Leads),
                Lines.Number(node.Copies),
                node.SilentMs is { } ms ? $"{Lines.Span(ms)} ago" : "never");
        }

        console.Write(table);
        console.WriteLine();
        foreach (var link in view.Mirror?.Links ?? [])
        {
            var lag = link is { IsConnected: true, LagMs: { } ms } ? $"{Lines.Span(ms)} behind" : "interrupted";
            var direction = view.Role == ClusterRole.Secondary ? "from" : "to";
            console.MarkupLine(Printable.Cell($"Mirroring {direction} {link.ClusterId}: {lag}."));
        }

        foreach (var operation in view.Operations)
        {
            console.MarkupLine($"[yellow]Running:[/] {Printable.Cell(operation.Id)}");
        }

        problems.ForEach(problem => console.MarkupLine($"[red]![/] {Printable.Cell($"{problem.What} {problem.Fix}".TrimEnd())}"));
        var verdict = problems.Count == 0 ? "[green]No problem found.[/] " : "";
        console.MarkupLine($"{verdict}[grey]Replicas and versions were not checked: that needs the control plane.[/]");
    }
}
