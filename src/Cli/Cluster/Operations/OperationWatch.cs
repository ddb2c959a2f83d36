using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Routes;
using Baton.Core.Repair;
using Baton.Core.Restore;

namespace Baton.Cli.Cluster.Operations;

/// <summary>Follows an operation to its end. The operation does not depend on it: whoever stops watching stops nothing.</summary>
internal static class OperationWatch
{
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SlowStep = TimeSpan.FromSeconds(3);

    /// <summary>Prints each step as it begins, and returns the operation as it ended.</summary>
    /// <exception cref="CannotLookException">Ctrl-C: the message says how to follow it again.</exception>
    public static Task<Operation> FollowAsync(Asked asked, string id, CancellationToken cancellationToken) =>
        FollowAsync(asked, id, showsOnlySlowSteps: false, cancellationToken);

    /// <summary>The same, for a command that may have no room for steps that pass quickly.</summary>
    public static async Task<Operation> FollowAsync(Asked asked, string id, bool showsOnlySlowSteps, CancellationToken cancellationToken)
    {
        var shown = new HashSet<string>(StringComparer.Ordinal);
        var names = PartitionNames.None;
        var silent = false;
        while (true)
        {
            try
            {
                var operation = await asked.Cluster.CallAsync(MonitoringRoutes.ReadOperation.At(id), cancellationToken);
                silent = false;
                var steps = showsOnlySlowSteps ? SlowStepOf(operation, asked.Cluster.Now) : operation.Steps;
                foreach (var step in steps.Where(s => shown.Add($"{s.Name} {s.Detail}")))
                {
                    var line = $"{Lines.Span((step.At - operation.StartedAt).TotalMilliseconds),8}  {step.Name,-12}  {step.Detail}";
                    if (names == PartitionNames.None && !asked.Json)
                    {
                        names = await PartitionNamesReader.ForTextsAsync(asked.Cluster, [line], cancellationToken);
                    }

                    asked.Say(names.InText(line));
                }

                if (operation.Status != OperationStatus.Running)
                {
                    return operation;
                }

                await Task.Delay(Between, Machine.Time, cancellationToken);
            }
            catch (NoAnswerException e)
            {
                // A control plane that dies takes nothing along: its next start goes on.
                if (!silent)
                {
                    asked.Say($"          {e.Message} The operation continues when the control plane is back.");
                }

                silent = true;
                await DelayAsync(asked, id, cancellationToken);
            }
            catch (OperationCanceledException)
            {
                throw Left(asked, id);
            }
        }
    }

    /// <summary>Says how it ended, and returns the exit code.</summary>
    public static async Task<int> EndedAsync(Asked asked, Operation operation, CancellationToken cancellationToken)
    {
        var names = await PartitionNamesReader.ForTextsAsync(asked.Cluster, [operation.Error?.Detail], cancellationToken);
        asked.Print(operation, () => asked.Output.Line(operation switch
        {
            { Status: OperationStatus.Succeeded } =>
                $"Done in {Lines.Span(((operation.FinishedAt ?? operation.StartedAt) - operation.StartedAt).TotalMilliseconds)}.",
            { Status: OperationStatus.Running } =>
                $"Operation {Printable.Plain(operation.Id)} is running. Follow it: {Following(asked, operation.Id)}",
            { Error: { } error } => Printable.Plain($"{operation.Status}: {names.InText(error.Detail)}"),
            _ => $"{operation.Status}.",
        }));
        return operation.Status is OperationStatus.Succeeded or OperationStatus.Running ? ExitCode.Clean : ExitCode.Wrong;
    }

    /// <summary>What to type to follow an operation.</summary>
    public static string Following(Asked asked, string id) =>
        Printable.Plain($"baton operation {id} --wait{asked.Cluster.Cluster.Argument}");

    private static IReadOnlyList<OperationStep> SlowStepOf(Operation operation, DateTimeOffset now) =>
        operation is { Status: OperationStatus.Running, Steps: [.., var step] } && now - step.At >= SlowStep ? [step] : [];

    private static async Task DelayAsync(Asked asked, string id, CancellationToken cancellationToken)
    {
        try
        {
            await Task.Delay(4 * Between, Machine.Time, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            throw Left(asked, id);
        }
    }

    /// <summary>What Ctrl-C says. A restore may wait for hours and then discard messages, so it also says how to cancel one.</summary>
    public static CannotLookException Left(Asked asked, string id)
    {
        var cancel = RestoreLines.IsId(id) ? $"To cancel it, run `{RestoreLines.Cancel(id)}{asked.Cluster.Cluster.Argument}`. " : "";
        var scope = RepairIds.IsScan(id) ? " It only scans, and repairs nothing." : "";
        return new(
            $"Operation {Printable.Plain(id)} continues in the background.{scope}",
            $"{Printable.Plain(cancel)}Follow it: {Following(asked, id)}");
    }
}
