using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;

namespace Baton.Functions.Runtime.Messaging;

/// <summary>A message on <c>routine-reconcile</c>. The wire has no type tag, so the fields that a body has decide its type.</summary>
internal closed record RoutineMessage
{
    /// <summary>Requests a reconciliation. <paramref name="AwaitsLeaders"/> lets a failover's new leaders open their logs first.</summary>
    public sealed record Reconcile(
        string EventId,
        string Reason,
        DateTimeOffset RequestedAt,
        ReconcileScope? Scope = null,
        FailoverReport? Failover = null,
        bool AwaitsLeaders = false) : RoutineMessage;

    /// <summary>Replicas need recovery, for which a sweep is enough.</summary>
    public sealed record ReplicasBehind : RoutineMessage;

    public sealed record Sweep(SweepTicket Ticket, DateTimeOffset RequestedAt) : RoutineMessage;

    /// <summary>Webhooks are due.</summary>
    public sealed record Hooks(DateTimeOffset RequestedAt) : RoutineMessage;

    /// <summary>The primary may be able to list its secondary in the witness, or to become a secondary itself.</summary>
    public sealed record Witness : RoutineMessage;

    public sealed record Probe(long Number) : RoutineMessage;

    public sealed record Invalid(string Reason) : RoutineMessage;

    /// <summary>Reads any body, in one pass.</summary>
    public static RoutineMessage Parse(ReadOnlySpan<byte> body) => QueueBody.Parse<Body, RoutineMessage>(body, Classify, Unreadable);

    /// <summary>Each of these needs an event id: see <see cref="Classify"/>.</summary>
    public string ToJson()
    {
        var body = this switch
        {
            Reconcile m => new Body(m.EventId, m.Reason, m.RequestedAt, m.Scope, m.Failover, AwaitsLeaders: m.AwaitsLeaders),
            Sweep m => new Body($"look-{m.Ticket.Id}", "operation sweep", m.RequestedAt, Sweep: m.Ticket),
            Hooks m => new Body("hooks", "webhooks are due", m.RequestedAt, Hooks: true),
            ReplicasBehind or Witness or Probe or Invalid =>
                throw new InvalidOperationException($"{this} cannot be sent this way: see SendProbeAsync and FailureMessages."),
        };
        return JsonSerializer.Serialize(body, BatonJson.Options);
    }

    private static RoutineMessage Classify(Body body) => body switch
    {
        { EventId: not null, Sweep: { Id: not null } ticket } => new Sweep(ticket, body.RequestedAt),
        { EventId: not null, Hooks: true } => new Hooks(body.RequestedAt),
        { EventId: not null, ReplicasOnly: true } => new ReplicasBehind(),
        { EventId: not null } => new Reconcile(body.EventId, body.Reason, body.RequestedAt, body.Scope, body.Failover, body.AwaitsLeaders),
        { ReportedBy.ValueKind: JsonValueKind.String } => new Witness(),
        _ when QueueBody.IsProbe(body.Probe, out var number) => new Probe(number),
        _ => Unreadable("eventId is missing"),
    };

    private static Invalid Unreadable(string problem) => new($"it cannot be read: {problem}");

    // The fields of all types; any may be absent. The last two are untyped, because a monitor's request may use these names for itself.
    private sealed record Body(
        string EventId,
        string Reason,
        DateTimeOffset RequestedAt,
        ReconcileScope? Scope = null,
        FailoverReport? Failover = null,
        [property: JsonPropertyName("look")] SweepTicket? Sweep = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Hooks = false,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool AwaitsLeaders = false,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool ReplicasOnly = false,
        JsonElement? ReportedBy = null,
        JsonElement? Probe = null);
}

/// <summary>Identifies a scheduled sweep, and the sweep that scheduled it, if one did.</summary>
internal sealed record SweepTicket(string Id, string? After = null);

/// <summary>A failover's timeline entry. It travels in the message to spare the fast path a write.</summary>
internal sealed record FailoverReport(string Summary, IReadOnlyList<TimelineStep> Steps, OrderNote? Order = null)
{
    /// <summary>The same request always gives the same entry, so both its sender and its receiver may add it.</summary>
    public TimelineEntry ToEntry(RoutineMessage.Reconcile request) =>
        new TimelineEntry($"failover-{request.EventId}", TimelineKinds.Failover, request.RequestedAt, Summary, Steps: Steps)
            .RequestedBy(Order);
}
