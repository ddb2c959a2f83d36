using System.Text;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Functions.Runtime.Messaging;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Failover;

/// <summary>Messages as the host delivers them.</summary>
internal static class UrgentQueue
{
    /// <summary>A report of somebody who could not reach a node.</summary>
    public static UrgentFailoverMessage Report(string nodeId) => new("event-1", nodeId, "connection refused", TestMachine.Time.GetUtcNow());

    /// <summary>One delivery.</summary>
    public static Task<Handled> HandleAsync(
        this ControlPlane plane, UrgentFailoverMessage message, CancellationToken cancellationToken = default) =>
        plane.HandleAsync(JsonSerializer.SerializeToUtf8Bytes(message, BatonJson.Options), cancellationToken);

    /// <summary>One delivery of any body.</summary>
    public static async Task<Handled> HandleAsync(this ControlPlane plane, byte[] body, CancellationToken cancellationToken = default)
    {
        var before = plane.Sent.In(QueueNames.Routine).Count;
        var outputs = await plane.RunAsync<UrgentFailover, UrgentFailoverOutputs>(f => f.RunAsync(body, plane.Engine, cancellationToken));
        return new Handled(plane.Sent.In(QueueNames.Routine).Skip(before).LastOrDefault(), outputs.DeadLetter);
    }

    /// <summary>What was reported by whoever watches in beats.</summary>
    public static IReadOnlyList<UrgentFailoverMessage> Reported(this ControlPlane plane) =>
        [.. plane.Sent.In(QueueNames.Urgent).Select(Json<UrgentFailoverMessage>)];

    /// <summary>The text of a message.</summary>
    public static T Json<T>(string text) => JsonSerializer.Deserialize<T>(text, BatonJson.Options)!;

    public static RoutineMessage Routine(string text) => RoutineMessage.Parse(Encoding.UTF8.GetBytes(text));

    /// <summary>Forgets the calls so far.</summary>
    public static void ClearCalls(this ControlPlane plane)
    {
        plane.Storage.Clear();
        plane.Network.Clear();
    }
}

/// <summary>What a delivery has sent on.</summary>
/// <param name="Reconcile">The message for the routine queue.</param>
/// <param name="DeadLetter">The message itself, set aside.</param>
internal sealed record Handled(string? Reconcile, string? DeadLetter)
{
    public RoutineMessage.Reconcile Request() => Assert.IsType<RoutineMessage.Reconcile>(UrgentQueue.Routine(Reconcile!));
}
