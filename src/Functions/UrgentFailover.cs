using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Witness;
using Baton.Functions.Failover;
using Baton.Functions.ForcedPromotion;
using Baton.Functions.Hosting;
using Baton.Functions.Messaging;
using Baton.Functions.Monitoring;

namespace Baton.Functions;

/// <summary>What becomes of a report, besides a failover.</summary>
/// <param name="DeadLetter">The message itself, where nobody can act on it.</param>
internal sealed record UrgentFailoverOutputs(
    [property: ServiceBusOutput(QueueNames.UrgentDeadLetter, Connection = QueueNames.Connection)] string? DeadLetter = null);

/// <summary>
/// The fast path (<see cref="FastPath"/>), and nothing besides it but a look at the node's heartbeat where a report of silence is late
/// (<see cref="LateReports"/>): it takes no lock and shares no queue with reconciliation. The same queue brings a node's report that the
/// other cluster is lost (<see cref="WitnessReconciler"/>). Only that uses the engine, to start a promotion.
/// <para>
/// A crash before the write: nothing has happened, and the message is delivered again. After the write: the failover stands; leaders that
/// were not told open at their next heartbeat; the message is delivered again, finds nothing to plan, and sends the routine message.
/// </para>
/// </summary>
internal sealed class UrgentFailover(
    FailureReportHandler handler,
    ProbeStore probes,
    WitnessReconciler witness,
    TimelineStore timeline,
    TimeProvider time,
    ILogger<UrgentFailover> logger)
{
    /// <summary>Handles one report.</summary>
    [Function("UrgentFailover")]
    public async Task<UrgentFailoverOutputs> RunAsync(
        [ServiceBusTrigger(QueueNames.Urgent, Connection = QueueNames.Connection, IsBatched = false)] byte[] body,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var (message, unreadable) = QueueBody.Read<UrgentFailoverMessage>(body);
        if (message is not { EventId: not null, NodeId: not null })
        {
            if (QueueBody.Read<WitnessReport>(body).Value is { ReportedBy: { } nodeId })
            {
                await witness.RunAsync(client, nodeId, cancellationToken);
                return new UrgentFailoverOutputs();
            }

            if (await probes.TryRecordAsync(ProbePart.Urgent, body, cancellationToken))
            {
                return new UrgentFailoverOutputs();
            }

            return await DeadLetterAsync(body, eventId: null, $"it cannot be read: {unreadable ?? "eventId or nodeId is missing"}", cancellationToken);
        }

        if (message.Leaderships is { } leaderships && !Leaderships.AreValid(leaderships))
        {
            return await DeadLetterAsync(
                body,
                message.EventId,
                $"its leaderships must be 1 to {Leaderships.Max} distinct channels, each at a term above 0",
                cancellationToken);
        }

        // Whoever writes one by hand may leave it out: it is observed when it is read.
        message = message.ObservedAt == default ? message with { ObservedAt = time.GetUtcNow() } : message;
        FailoverMetrics.QueueWait.Record(Math.Max(0, (time.GetUtcNow() - message.ObservedAt).TotalSeconds));

        return await handler.HandleAsync(message, isDirect: false, cancellationToken) == FailoverOutcome.UnknownNode
            ? await DeadLetterAsync(
                body, message.EventId, $"it names node '{message.NodeId}', which this cluster does not have", cancellationToken)
            : new UrgentFailoverOutputs();
    }

    // At once, with its reason, and as a success: delivering it again could not help, and meanwhile it would stand before others.
    private async Task<UrgentFailoverOutputs> DeadLetterAsync(ReadOnlyMemory<byte> body, string? eventId, string reason, CancellationToken cancellationToken)
    {
        logger.LogError("Dead-lettering a message on {Queue}: {Reason}", QueueNames.Urgent, reason);
        var letter = new DeadLetter(QueueNames.Urgent, reason, time.GetUtcNow(), Convert.ToBase64String(body.Span));
        await timeline.AddAsync(letter.ToEntry(eventId), cancellationToken);
        return new UrgentFailoverOutputs(DeadLetter: JsonSerializer.Serialize(letter, BatonJson.Options));
    }
}
