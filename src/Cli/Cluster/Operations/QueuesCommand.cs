using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Cluster.Operations;

/// <summary><c>queues</c>: what waits for the control plane, and what was given up.</summary>
internal static class QueuesCommand
{
    private static readonly Option<bool> Forget = new("--forget") { Description = "Delete the dead letters." };

    public static Command Create() => ClusterCommand.Create(
        "queues", "Show the control plane's queued messages and dead letters.", RunAsync, Forget);

    /// <summary>How each queue stands.</summary>
    public static Task<IReadOnlyList<QueueView>> ReadAsync(ClusterApi cluster, CancellationToken cancellationToken) =>
        cluster.CallAsync(MonitoringRoutes.ReadQueues, cancellationToken);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var queues = await ReadAsync(asked.Cluster, cancellationToken);
        if (asked.Parsed.GetValue(Forget))
        {
            foreach (var queue in queues.Where(q => q.DeadLetters.Count > 0))
            {
                await asked.Cluster.CallAsync(MonitoringRoutes.ForgetDeadLetters.At(queue.Name), cancellationToken);
            }

            queues = await ReadAsync(asked.Cluster, cancellationToken);
        }

        asked.Print(queues, () => Print(asked.Output, queues));
        return queues.All(q => q.Advice is null) ? ExitCode.Clean : ExitCode.Wrong;
    }

    private static void Print(Output output, IReadOnlyList<QueueView> queues)
    {
        var table = Lines.Columns("QUEUE", "WAITING", "SCHEDULED", "DEAD LETTERS");
        foreach (var queue in queues)
        {
            table.AddRow(Printable.Cell(queue.Name), Count(queue.Waiting), Count(queue.Scheduled), Count(queue.DeadLetters.Count));
        }

        output.Console.Write(table);
        foreach (var queue in queues)
        {
            foreach (var letter in queue.DeadLetters)
            {
                output.Line(Printable.Plain($"{InWords.Time(letter.At)}  {queue.Name}  {letter.Reason}"));
            }
        }

        foreach (var advice in queues.Select(q => q.Advice).OfType<string>().Distinct(StringComparer.Ordinal))
        {
            output.Line(Printable.Plain(advice));
        }
    }

    private static string Count(int number) => Lines.Number(number) + (number < QueueView.MostCounted ? "" : " or more");
}
