using Azure.Data.Tables;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Monitoring;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;
using Microsoft.DurableTask;

namespace Baton.Functions.Tests.Monitoring;

/// <summary>History to expire, and what is left of it.</summary>
internal static class RetentionScene
{
    public static Task ExpireAsync(this ControlPlane plane) => plane.Get<RetentionSweep>().RunAsync(plane.Engine, default);

    /// <summary>Requests an operation and starts no orchestration. Its input is <paramref name="mark"/>.</summary>
    public static Task<OperationHead> BeginAsync(this ControlPlane plane, string id, long mark = 1) =>
        plane.Operations.RequestAsync(id, "Broadcast", new BroadcastInput(id, mark), OperationStarter.Always, default);

    /// <summary>A finished run with a row of every sort.</summary>
    public static async Task AddFinishedAsync(this ControlPlane plane, string id, ApiError? error = null)
    {
        var head = await plane.BeginAsync(id);
        await plane.Operations.RecordStepAsync(id, 1, "Plan", null, default);
        await plane.Operations.KeepNoteAsync(id, $"plan-{head.FirstAttempt}-0", "old", default);
        await plane.Operations.KeepResultAsync(id, "old", default);
        await plane.Operations.FinishAsync(new OperationEnd(id, head.InstanceId, error), default);
    }

    /// <summary>An instance that ends at once, because the app has no such orchestrator.</summary>
    public static async Task AddInstanceAsync(this ControlPlane plane, string id)
    {
        await plane.Engine.ScheduleNewOrchestrationInstanceAsync("Unknown", input: null, new StartOrchestrationOptions(id));
        await plane.Engine.EndOfAsync(id);
    }

    /// <summary>The keys of all rows of table <c>Operations</c> that name the operation.</summary>
    public static async Task<List<string>> RowsOfAsync(this ControlPlane plane, string id)
    {
        var keys = new List<string>();
        await foreach (var row in plane.Get<ControlPlaneTables>().Operations.QueryAsync<TableEntity>())
        {
            keys.Add($"{row.PartitionKey}/{row.RowKey}");
        }

        return keys.FindAll(key => key.Contains(id, StringComparison.Ordinal));
    }
}
