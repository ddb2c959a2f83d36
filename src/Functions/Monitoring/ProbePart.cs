using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;

namespace Baton.Functions.Monitoring;

/// <summary>A trigger that a probe exercises.</summary>
/// <param name="Name">Its name in the API.</param>
/// <param name="Column">Its column in <see cref="ProbeStore"/>.</param>
/// <param name="Advice">What is broken if it does not run, and what to do.</param>
internal sealed record ProbePart(string Name, string Column, string Advice)
{
    private const string QueueFix = "Check that it is enabled, the function app's log for listener errors, "
        + $"the setting {QueueNames.Connection}, and the app's role on the queue.";

    public static ProbePart Urgent { get; } =
        new(QueueNames.Urgent, "Urgent", $"Failed nodes are not replaced unless the function UrgentFailover runs. {QueueFix}");

    public static ProbePart Routine { get; } =
        new(QueueNames.Routine, "Routine", $"Replicas are not repaired unless the function RoutineReconcile runs. {QueueFix}");

    public static ProbePart Durable { get; } = new(
        "durable",
        "Durable",
        "No promotion, move or recovery completes unless Durable runs orchestrations and activities. Check the function app's log for "
        + "listener errors, the setting AzureWebJobsStorage, and the app's blob, queue and table roles.");

    public static IReadOnlyList<ProbePart> All { get; } = [Urgent, Routine, Durable];

    /// <summary>The part as the API shows it.</summary>
    public TriggerProbePart View(bool passed) => new(Name, passed, passed ? null : Advice);
}
