using Baton.Core.Http.Messages;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Monitoring;
using Baton.Functions.Promotion.Witness;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions;

internal sealed record RoutineReconcileOutputs(
    [property: ServiceBusOutput(QueueNames.RoutineDeadLetter, Connection = QueueNames.Connection)] string? DeadLetter = null);

/// <summary>The routine queue's trigger. After a crash the message is redelivered, and every handler is safe to repeat.</summary>
internal sealed class RoutineReconcile(
    ReconcileRequests requests,
    SweepSchedule schedule,
    Sweep sweep,
    HookDelivery hooks,
    HookOutbox outbox,
    WitnessReconciler witness,
    ProbeStore probes,
    TimelineStore timeline,
    DeadLetters deadLetters)
{
    [Function("RoutineReconcile")]
    public async Task<RoutineReconcileOutputs> RunAsync(
        [ServiceBusTrigger(QueueNames.Routine, Connection = QueueNames.Connection, IsBatched = false)] byte[] body,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        switch (RoutineMessage.Parse(body))
        {
            case RoutineMessage.Reconcile request:
                if (request.Scope?.NodeId is { } nodeId && !await requests.HasNodeAsync(nodeId, cancellationToken))
                {
                    return await RejectAsync(DeadLetters.UnknownNode(nodeId), request.EventId);
                }

                await ReconcileAsync(request, client, cancellationToken);
                break;
            case RoutineMessage.ReplicasBehind:
                await schedule.RequestAsync(SweepSchedule.Soon, cancellationToken);
                break;
            case RoutineMessage.Sweep(var ticket, _):
                await sweep.RunAsync(client, ticket, cancellationToken);
                break;
            case RoutineMessage.Hooks:
                await hooks.RunAsync(cancellationToken);
                break;
            case RoutineMessage.Witness:
                await witness.RunAsync(client, reportedBy: null, cancellationToken);
                break;
            case RoutineMessage.Probe(var number):
                await probes.RecordAsync(ProbePart.Routine, number, cancellationToken);
                break;
            case RoutineMessage.Invalid(var reason):
                return await RejectAsync(reason, eventId: null);
        }

        return new RoutineReconcileOutputs();

        async Task<RoutineReconcileOutputs> RejectAsync(string reason, string? eventId) =>
            new(await deadLetters.RecordAsync(QueueNames.Routine, body, reason, eventId, cancellationToken));
    }

    private async Task ReconcileAsync(RoutineMessage.Reconcile request, DurableTaskClient client, CancellationToken cancellationToken)
    {
        if (request.Failover is { } failover)
        {
            await timeline.AddAsync(failover.ToEntry(request), cancellationToken);
            await outbox.WakeAsync(TimeSpan.Zero);
        }

        if (request.AwaitsLeaders)
        {
            await requests.AwaitTakeoverAsync(request.RequestedAt, cancellationToken);
        }

        await requests.RequestAsync(client, cancellationToken);
    }
}
