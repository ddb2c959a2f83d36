using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Core.Api;
using Baton.Core.Operations;
using Baton.Core.Witness;
using Baton.Functions.ForcedPromotion;
using Baton.Functions.Hosting;
using Baton.Functions.Messaging;
using Baton.Functions.Monitoring;
using Baton.Functions.Operations;
using Baton.Functions.Recovery;

namespace Baton.Functions;

/// <summary>
/// Body of queue <c>routine-reconcile</c>: a <see cref="RoutineReconcileMessage"/>, with the failover that asked for it, where one did.
/// One with a look asks for that, and for no reconciliation; so does one for webhooks. One of a failover waits for the new leaders, if
/// they were told.
/// </summary>
internal sealed record ReconcileRequest(
    string EventId,
    string Reason,
    DateTimeOffset RequestedAt,
    ReconcileScope? Scope = null,
    FailoverReport? Failover = null,
    SweepTicket? Look = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Hooks = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool AwaitsLeaders = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool ReplicasOnly = false);

/// <summary>What the fast path did, for the timeline: the fast path adds the entry itself only where it cannot send this.</summary>
internal sealed record FailoverReport(string Summary, IReadOnlyList<TimelineStep> Steps, OrderNote? Order = null)
{
    /// <summary>Its entry. The same request gives the same entry, whoever adds it.</summary>
    public TimelineEntry ToEntry(ReconcileRequest request) =>
        new TimelineEntry($"failover-{request.EventId}", TimelineKinds.Failover, request.RequestedAt, Summary, Steps: Steps)
            .OrderedBy(Order);
}

/// <summary>What a routine message becomes, besides an operation.</summary>
/// <param name="DeadLetter">The message itself, where nobody can act on it.</param>
internal sealed record RoutineReconcileOutputs(
    [property: ServiceBusOutput(QueueNames.RoutineDeadLetter, Connection = QueueNames.Connection)] string? DeadLetter = null);

/// <summary>
/// Asks for the cluster's one <c>Reconcile</c> operation: starts it, or, while it runs, counts one more request, after which it makes one more pass however many
/// requests came (<see cref="ReconcileRequests"/>). A crash before the request: the message is delivered again. The same queue brings the
/// looks at work that is under way (<see cref="SweepSchedule"/>).
/// </summary>
internal sealed class RoutineReconcile(
    ReconcileRequests requests,
    SweepSchedule sweeps,
    Sweep looks,
    HookDelivery hooks,
    HookOutbox outbox,
    ProbeStore probes,
    WitnessReconciler witness,
    TimelineStore timeline,
    TimeProvider time,
    ILogger<RoutineReconcile> logger)
{
    /// <summary>The one operation.</summary>
    public const string OperationId = ReconcileRequests.OperationId;

    /// <summary>Handles one message.</summary>
    [Function("RoutineReconcile")]
    public async Task<RoutineReconcileOutputs> RunAsync(
        [ServiceBusTrigger(QueueNames.Routine, Connection = QueueNames.Connection, IsBatched = false)] byte[] body,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var (request, unreadable) = QueueBody.Read<ReconcileRequest>(body);
        if (request is not { EventId: not null })
        {
            if (QueueBody.Read<WitnessReport>(body).Value is { ReportedBy: not null })
            {
                await witness.RunAsync(client, reportedBy: null, cancellationToken);
                return new RoutineReconcileOutputs();
            }

            if (await probes.TryRecordAsync(ProbePart.Routine, body, cancellationToken))
            {
                return new RoutineReconcileOutputs();
            }

            return await DeadLetterAsync(body, eventId: null, $"it cannot be read: {unreadable ?? "eventId is missing"}", cancellationToken);
        }

        if (request.Look is { Id: not null } look)
        {
            await looks.RunAsync(client, look, cancellationToken);
            return new RoutineReconcileOutputs();
        }

        if (request.Hooks)
        {
            await hooks.RunAsync(cancellationToken);
            return new RoutineReconcileOutputs();
        }

        if (request.Scope?.NodeId is { } nodeId && !await requests.HasNodeAsync(nodeId, cancellationToken))
        {
            return await DeadLetterAsync(body, request.EventId, $"it names node '{nodeId}', which this cluster does not have", cancellationToken);
        }

        if (request.Failover is { } failover)
        {
            await timeline.AddAsync(failover.ToEntry(request), cancellationToken);
            await outbox.WakeAsync(TimeSpan.Zero);
        }

        if (request.ReplicasOnly)
        {
            await sweeps.RequestAsync(SweepSchedule.Soon, cancellationToken);
            return new RoutineReconcileOutputs();
        }

        if (request.AwaitsLeaders)
        {
            await requests.AwaitTakeoverAsync(request.RequestedAt, cancellationToken);
        }

        await requests.RequestAsync(client, cancellationToken);
        return new RoutineReconcileOutputs();
    }

    private async Task<RoutineReconcileOutputs> DeadLetterAsync(ReadOnlyMemory<byte> body, string? eventId, string reason, CancellationToken cancellationToken)
    {
        logger.LogError("Dead-lettering a message on {Queue}: {Reason}", QueueNames.Routine, reason);
        var letter = new DeadLetter(QueueNames.Routine, reason, time.GetUtcNow(), Convert.ToBase64String(body.Span));
        await timeline.AddAsync(letter.ToEntry(eventId), cancellationToken);
        return new RoutineReconcileOutputs(JsonSerializer.Serialize(letter, BatonJson.Options));
    }
}
