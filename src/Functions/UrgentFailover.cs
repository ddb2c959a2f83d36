using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Functions.Failover;
using Baton.Functions.Monitoring;
using Baton.Functions.Promotion.Witness;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions;

internal sealed record UrgentFailoverOutputs(
    [property: ServiceBusOutput(QueueNames.UrgentDeadLetter, Connection = QueueNames.Connection)] string? DeadLetter = null);

/// <summary>
/// The urgent queue's trigger. A failure report takes the <see cref="FastPath"/>, which uses neither a lock nor Durable.
/// <para>
/// After a crash the message is redelivered. If the state was already written, the failover stands: new leaders learn of it with their next
/// heartbeat, and the redelivery plans nothing and sends the routine message.
/// </para>
/// </summary>
internal sealed class UrgentFailover(
    FailureReportHandler handler, WitnessReconciler witness, ProbeStore probes, DeadLetters deadLetters, TimeProvider time)
{
    [Function("UrgentFailover")]
    public async Task<UrgentFailoverOutputs> RunAsync(
        [ServiceBusTrigger(QueueNames.Urgent, Connection = QueueNames.Connection, IsBatched = false)] byte[] body,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        switch (UrgentMessage.Parse(body))
        {
            case UrgentMessage.Failure(var report):
                if (await FailOverAsync(report, cancellationToken) == FailoverOutcome.UnknownNode)
                {
                    return await RejectAsync(DeadLetters.UnknownNode(report.NodeId), report.EventId);
                }

                break;
            case UrgentMessage.Witness(var reportedBy):
                await witness.RunAsync(client, reportedBy, cancellationToken);
                break;
            case UrgentMessage.Probe(var number):
                await probes.RecordAsync(ProbePart.Urgent, number, cancellationToken);
                break;
            case UrgentMessage.Invalid(var reason, var eventId):
                return await RejectAsync(reason, eventId);
        }

        return new UrgentFailoverOutputs();

        async Task<UrgentFailoverOutputs> RejectAsync(string reason, string? eventId) =>
            new(await deadLetters.RecordAsync(QueueNames.Urgent, body, reason, eventId, cancellationToken));
    }

    private Task<FailoverOutcome> FailOverAsync(UrgentFailoverMessage report, CancellationToken cancellationToken)
    {
        // A handwritten report may omit the time.
        report = report.ObservedAt == default ? report with { ObservedAt = time.GetUtcNow() } : report;
        FailoverMetrics.QueueWait.Record(Math.Max(0, (time.GetUtcNow() - report.ObservedAt).TotalSeconds));
        return handler.HandleAsync(report, isDirect: false, cancellationToken);
    }
}
