using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Cluster.Moves;

/// <summary>
/// The leader moves that a round wrote to the state. It is a note: thousands of moves are too many for Durable's history.
/// </summary>
internal sealed record MovePlan(DateTimeOffset At, IReadOnlyList<LeaderMove> Moves);

/// <summary>One batch of leader moves, counted from 0. A rebalance has several, and so has a removal whose node leads again.</summary>
internal sealed record MoveRound(string OperationId, int Round);

/// <summary>The result of planning.</summary>
/// <param name="Refused">Why it cannot be done; nothing was written.</param>
/// <param name="AlreadyRemoved">An earlier attempt has removed the node.</param>
internal sealed record Planned(ApiError? Refused = null, bool AlreadyRemoved = false);

/// <summary>The reads and writes that moves, drains, removals and rebalances share.</summary>
internal static class MoveRecords
{
    /// <summary>The plan of a round, if this run of the operation has made it.</summary>
    public static async Task<MovePlan?> ReadPlanAsync(this OperationStore operations, MoveRound round, CancellationToken ct) =>
        await operations.ReadNoteAsync<MovePlan>(round.OperationId, await NameAsync(operations, round, ct), ct);

    public static async Task KeepPlanAsync(this OperationStore operations, MoveRound round, MovePlan plan, CancellationToken ct) =>
        await operations.KeepNoteAsync(round.OperationId, await NameAsync(operations, round, ct), plan, ct);

    public static async Task<MovePlan> RequirePlanAsync(this OperationStore operations, MoveRound round, CancellationToken ct) =>
        await operations.ReadPlanAsync(round, ct) ?? throw new InvalidOperationException($"Operation {round.OperationId} has no plan.");

    public static async Task<OperationHead> RequireHeadAsync(this OperationStore operations, string id, CancellationToken ct) =>
        await operations.ReadHeadAsync(id, ct) ?? throw new InvalidOperationException($"There is no operation {id}.");

    public static Task RecordStepAsync(this OperationStore operations, string id, MoveStep step, string? detail, CancellationToken ct) =>
        operations.RecordStepAsync(id, step.Number, step.Name, detail, ct);

    /// <summary>Applies a rule to the cluster state, and returns the result of its last attempt.</summary>
    public static async Task<SwitchoverResult> ApplyAsync(
        this ClusterStateStore states, Func<ClusterState, SwitchoverResult> rule, CancellationToken ct)
    {
        SwitchoverResult result = null!;
        await states.UpdateAsync(
            s =>
            {
                result = rule(s);
                return result.State;
            },
            ct);
        return result;
    }

    // Notes outlive a run, and a new run needs new plans.
    private static async Task<string> NameAsync(OperationStore operations, MoveRound round, CancellationToken ct)
    {
        var head = await operations.RequireHeadAsync(round.OperationId, ct);
        return string.Create(CultureInfo.InvariantCulture, $"plan-{head.FirstAttempt}-{round.Round}");
    }
}

/// <summary>A step's position, and its name in the API. Each orchestration's table says what its steps do.</summary>
internal sealed record MoveStep(int Number, string Name)
{
    public static readonly MoveStep Plan = new(1, "Plan");
    public static readonly MoveStep Drain = new(1, "Drain");
    public static readonly MoveStep Copies = new(2, "Copies");
    public static readonly MoveStep Leaders = new(3, "Leaders");
    public static readonly MoveStep Open = new(4, "Open");
    public static readonly MoveStep Confirm = new(5, "Confirm");
    public static readonly MoveStep Replicas = new(6, "Replicas");
    public static readonly MoveStep Remove = new(7, "Remove");
    public static readonly MoveStep Report = new(8, "Report");
}
