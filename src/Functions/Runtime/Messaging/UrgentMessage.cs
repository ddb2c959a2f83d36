using System.Text.Json;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;

namespace Baton.Functions.Runtime.Messaging;

/// <summary>A message on <c>urgent-failover</c>. The wire has no type tag, so the fields that a body has decide its type.</summary>
internal closed record UrgentMessage
{
    /// <summary>A node is down, or cannot lead some of its channels.</summary>
    public sealed record Failure(UrgentFailoverMessage Report) : UrgentMessage;

    /// <summary>A node has lost the other cluster.</summary>
    public sealed record Witness(string ReportedBy) : UrgentMessage;

    public sealed record Probe(long Number) : UrgentMessage;

    public sealed record Invalid(string Reason, string? EventId = null) : UrgentMessage;

    /// <summary>Reads any body, in one pass.</summary>
    public static UrgentMessage Parse(ReadOnlySpan<byte> body) => QueueBody.Parse<Body, UrgentMessage>(body, Classify, Unreadable);

    private static UrgentMessage Classify(Body body) => body switch
    {
        { EventId: not null, NodeId: not null } => FailureOf(body),
        { ReportedBy: { ValueKind: JsonValueKind.String } node } => new Witness(node.Deserialize<string>(BatonJson.Options)!),
        _ when QueueBody.IsProbe(body.Probe, out var number) => new Probe(number),
        _ => Unreadable("eventId or nodeId is missing"),
    };

    private static UrgentMessage FailureOf(Body body)
    {
        if (body.Leaderships is { } leaderships && !Leaderships.AreValid(leaderships))
        {
            return new Invalid($"its leaderships must be 1 to {Leaderships.Max} distinct channels, each at a term above 0", body.EventId);
        }

        var report = new UrgentFailoverMessage(
            body.EventId, body.NodeId, body.Reason, body.ObservedAt, body.Incarnation, body.ObservedBy, body.Leaderships, body.Traceparent);
        return new Failure(report with { Order = body.Order });
    }

    private static Invalid Unreadable(string problem) => new($"it cannot be read: {problem}");

    // The fields of all types; any may be absent. The last two are untyped, because a monitor's report may use these names for itself.
    private sealed record Body(
        string EventId,
        string NodeId,
        string Reason,
        DateTimeOffset ObservedAt,
        long? Incarnation,
        string? ObservedBy,
        IReadOnlyList<ChannelAtTerm>? Leaderships,
        string? Traceparent,
        OrderNote? Order,
        JsonElement? ReportedBy,
        JsonElement? Probe);
}
