using System.Text;
using System.Text.Json;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Recovery;

/// <summary>Passes of reconciliation, asked for and looked at.</summary>
internal static class Passes
{
    public static string Message() => JsonSerializer.Serialize(
        new RoutineReconcileMessage($"{TestMachine.Ids.NewGuid():N}", "test", TestMachine.Time.GetUtcNow()), BatonJson.Options);

    public static Task<RoutineReconcileOutputs> AskAsync(this ControlPlane plane, string? body = null) =>
        plane.RunAsync<RoutineReconcile, RoutineReconcileOutputs>(
            f => f.RunAsync(Encoding.UTF8.GetBytes(body ?? Message()), plane.Engine, default));

    /// <summary>A pass from its message to its end.</summary>
    /// <returns>What the timeline says of it.</returns>
    public static async Task<TimelineEntry> PassAsync(this ControlPlane plane)
    {
        var before = (await plane.PassesAsync()).Select(e => e.Id).ToHashSet(StringComparer.Ordinal);
        await plane.AskAsync();
        await plane.PassIsOverAsync();
        return (await plane.PassesAsync()).Single(e => !before.Contains(e.Id));
    }

    public static async Task<IReadOnlyList<TimelineEntry>> PassesAsync(this ControlPlane plane) =>
        [.. (await plane.TimelineAsync()).Where(e => e.Kind == TimelineKinds.Reconciled)];

    public static Task PassIsOverAsync(this ControlPlane plane) => Eventually.HoldsAsync(
        async () => await plane.Operations.ReadAsync(ReconcileRequests.OperationId, default) is { Status: not OperationStatus.Running },
        "the pass is over");
}
