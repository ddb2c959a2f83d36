using System.CommandLine;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Repair;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Routes;
using Baton.Core.Repair;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Cluster.Operations;

/// <summary><c>operation</c>: how something stands that runs on, or what there is.</summary>
internal static class OperationCommand
{
    private static readonly Argument<string?> Id = new("id")
    {
        Description = "The operation's id. Omit it to list the newest operations.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<bool> Follow = new("--wait") { Description = "Wait for it to finish, and show its steps." };
    private static readonly Option<bool> Running = new("--running") { Description = "List only running operations." };
    private static readonly Option<int> Last = Number.Option("--last", "How many to list.", byDefault: 20, most: 100);

    public static Command Create() => ClusterCommand.Create(
        "operation", "Show the status of an operation, or list operations.", RunAsync, Id, Follow, Running, Last);

    /// <summary>What runs, the newest first.</summary>
    public static Task<IReadOnlyList<Operation>> RunningAsync(ClusterApi cluster, CancellationToken cancellationToken) =>
        cluster.CallAsync(MonitoringRoutes.ReadOperations.With(InQuery.Status, "running").With(InQuery.Last, 20), cancellationToken);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        if (asked.Parsed.GetValue(Id) is not { } id)
        {
            return await ListAsync(asked, cancellationToken);
        }

        var operation = asked.Parsed.GetValue(Follow)
            ? await OperationWatch.FollowAsync(asked, id, cancellationToken)
            : await asked.Cluster.CallAsync(MonitoringRoutes.ReadOperation.At(id), cancellationToken);
        if (!asked.Json && operation.Status != OperationStatus.Running && (RepairIds.IsScan(id) || RepairIds.IsRepair(id)))
        {
            await RepairReport.ShowAsync(asked, id, cancellationToken);
        }

        return await OperationWatch.EndedAsync(asked, operation, cancellationToken);
    }

    private static async Task<int> ListAsync(Asked asked, CancellationToken cancellationToken)
    {
        var status = asked.Parsed.GetValue(Running) ? "running" : null;
        var route = MonitoringRoutes.ReadOperations.With(InQuery.Status, status).With(InQuery.Last, asked.Parsed.GetValue(Last));
        var operations = await asked.Cluster.CallAsync(route, cancellationToken);
        var names = await PartitionNamesReader.ForTextsAsync(asked.Cluster, operations.Select(NoteOf), cancellationToken);
        asked.Print(operations, () =>
        {
            if (operations.Count == 0)
            {
                asked.Output.Line("No operations.");
                return;
            }

            var table = Lines.Columns("ID", "STATUS", "STARTED", "DURATION", "");
            foreach (var one in operations)
            {
                var status = one.Status.ToString().ToLowerInvariant();
                table.AddRow(
                    Printable.Cell(one.Id),
                    one.Status switch
                    {
                        OperationStatus.Running => $"[yellow]{status}[/]",
                        OperationStatus.Failed => $"[red]{status}[/]",
                        _ => status,
                    },
                    InWords.Time(one.StartedAt),
                    Lines.Span(((one.FinishedAt ?? asked.Cluster.Now) - one.StartedAt).TotalMilliseconds),
                    Printable.Cell(names.InText(NoteOf(one))));
            }

            asked.Output.Console.Write(table);
        });
        return ExitCode.Clean;
    }

    private static string NoteOf(Operation operation) =>
        operation.Error?.Detail ?? (operation.Status == OperationStatus.Running ? StepOf(operation) : "");

    /// <summary>What an operation is doing.</summary>
    public static string StepOf(Operation operation) => operation.Steps switch
    {
        [.., { Detail: { Length: > 0 } detail } last] => $"step {last.Name} ({detail.TrimEnd('.')})",
        [.., var last] => $"step {last.Name}",
        _ => "starting",
    };
}
