using Baton.Core.Api;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;

namespace Baton.Functions.Replication;

/// <summary><c>GET /api/switchover?to=</c>: what waits for its time, and whether a switchover to a cluster could begin now.</summary>
internal sealed class SwitchoverRead(SwitchoverSchedule schedule)
{
    /// <summary>Answers both.</summary>
    [Function("SwitchoverRead")]
    [KnowsQuery("to", "ignoreVeto")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "switchover")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var asksHook = request.QueryBoolean("ignoreVeto") is not true;
        var preconditions = request.QueryId("to") is { } to
            ? await schedule.CheckAsync(to, asksHook, dryRun: true, cancellationToken)
            : null;
        return Results.Json(new SwitchoverView(await schedule.ReadAsync(cancellationToken), preconditions), BatonJson.Options);
    }
}

/// <summary>
/// <c>PUT /api/switchover</c>: a secondary is to be the primary at a set time. What must hold is looked at then; only an order that names
/// no secondary of this cluster is refused now.
/// </summary>
internal sealed class SwitchoverOrder(SwitchoverSchedule schedule, SweepSchedule sweeps, TimeProvider time)
{
    private const int MaxBodyBytes = 16 * 1024;

    private static readonly TimeSpan Furthest = TimeSpan.FromDays(366);

    /// <summary>Keeps it.</summary>
    [Function("SwitchoverOrder")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "put", Route = "switchover")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var order = await RequestBody.ReadAsync<ScheduleSwitchoverRequest>(request, MaxBodyBytes, cancellationToken);
        var left = order.At - time.GetUtcNow();
        if (left <= TimeSpan.Zero || left > Furthest)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"'at' must be in the future, by at most {Furthest.TotalDays:0} days; it is {InWords.Time(order.At)}.");
        }

        var roles = await schedule.CheckRolesAsync(order.To, cancellationToken);
        if (roles.FirstOrDefault(r => !r.Passed) is { } wrong)
        {
            throw new ApiException(ApiErrorCode.Conflict, $"Precondition failed: {wrong.What} ({wrong.Detail}).");
        }

        var kept = await schedule.KeepAsync(order.To, order.At, cancellationToken);
        if (left < SwitchoverSchedule.InSight)
        {
            await sweeps.RequestAsync(left, cancellationToken);
        }

        return Results.Json(kept, BatonJson.Options);
    }
}

/// <summary><c>DELETE /api/switchover</c>: cancels the one that waits for its time.</summary>
internal sealed class SwitchoverCancel(SwitchoverSchedule schedule)
{
    /// <summary>Cancels it, and answers what it was.</summary>
    [Function("SwitchoverCancel")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "delete", Route = "switchover")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var cancelled = await schedule.CancelAsync(cancellationToken)
            ?? throw new ApiException(ApiErrorCode.NotFound, "No switchover is scheduled.");
        return Results.Json(cancelled, BatonJson.Options);
    }
}
