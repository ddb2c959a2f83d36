using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;
using Baton.Edge.Queues;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Monitoring;

/// <summary>
/// The queues' part of a status check. It does not wait for their functions, whose cold start can take minutes. An empty queue gets a
/// message that changes nothing: the send shows that the queue takes messages, and a later check finds it there if nothing consumes it.
/// </summary>
internal sealed class QueueHealth(QueueInspector inspector, IMessageQueues queues, TimeProvider time)
{
    /// <summary>Longer than all attempts of one call, and shorter than the CLI's timeout.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>A problem for each queue that fails.</summary>
    public async Task<IReadOnlyList<ServiceProblem>> CheckAsync(CancellationToken ct) =>
        [.. (await Task.WhenAll(CheckAsync(ProbePart.Urgent, ct), CheckAsync(ProbePart.Routine, ct))).OfType<ServiceProblem>()];

    private async Task<ServiceProblem?> CheckAsync(ProbePart queue, CancellationToken ct)
    {
        using var limit = new Deadline(Timeout, time, ct);
        try
        {
            if (await inspector.OldestAsync(queue.Name, limit.Token) is not { } oldest)
            {
                await queues.SendProbeAsync(queue.Name, QueueBody.NoProbe, limit.Token);
                return null;
            }

            return QueueView.IsStuck(oldest, time.GetUtcNow())
                ? Problem($"is not consumed: a message has been waiting since {InWords.Time(oldest)}.", queue.Advice)
                : null;
        }
        catch (Exception e) when (e is ApiException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return Problem(
                "cannot be reached, or rejects messages.",
                $"Check the control plane's log, and that the Service Bus in setting {QueueNames.Connection} is running.");
        }

        ServiceProblem Problem(string cause, string fix) => new(ServiceProblem.Queue, queue.Name, $"Queue {queue.Name} {cause}", fix);
    }
}
