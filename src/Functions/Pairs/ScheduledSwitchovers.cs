using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary><c>GET /api/switchover?to=</c>: the scheduled switchover, and whether one to that cluster could start now.</summary>
internal sealed class SwitchoverRead(SwitchoverSchedule schedule)
{
    [Function("SwitchoverRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = PairRoutes.ReadSwitchoverPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var asksHook = request.QueryBoolean("ignoreVeto") is not true;
        var preconditions = request.QueryId("to") is { } to
            ? await schedule.CheckAsync(to, asksHook, dryRun: true, cancellationToken)
            : null;
        return Results.Json(new SwitchoverView(await schedule.ReadAsync(cancellationToken), preconditions), BatonJson.Options);
    }
}

/// <summary><c>PUT /api/switchover</c>: schedules one. Only the roles are checked now; the rest is checked when it is due.</summary>
internal sealed class SwitchoverOrder(SwitchoverSchedule schedule, SweepSchedule sweeps, TimeProvider time)
{
    private const int MaxBodyBytes = 16 * 1024;

    private static readonly TimeSpan MaxLeadTime = TimeSpan.FromDays(366);

    [Function("SwitchoverOrder")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "put", Route = PairRoutes.ScheduleSwitchoverPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var body = await RequestBody.ReadAsync<ScheduleSwitchoverRequest>(request, MaxBodyBytes, cancellationToken);
        var left = body.At - time.GetUtcNow();
        if (left <= TimeSpan.Zero || left > MaxLeadTime)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"'at' must be in the future, by at most {MaxLeadTime.TotalDays:0} days; it is {InWords.Time(body.At)}.");
        }

        var roles = await schedule.CheckRolesAsync(body.To, cancellationToken);
        if (roles.FirstOrDefault(r => !r.Passed) is { } invalid)
        {
            throw new ApiException(ApiErrorCode.Conflict, $"Precondition failed: {invalid.What} ({invalid.Detail}).");
        }

        var scheduled = await schedule.KeepAsync(body.To, body.At, cancellationToken);
        if (left < SwitchoverSchedule.Horizon)
        {
            await sweeps.RequestAsync(left, cancellationToken);
        }

        return Results.Json(scheduled, BatonJson.Options);
    }
}

/// <summary><c>DELETE /api/switchover</c>: cancels the scheduled switchover, and returns it.</summary>
internal sealed class SwitchoverCancel(SwitchoverSchedule schedule)
{
    [Function("SwitchoverCancel")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "delete", Route = PairRoutes.CancelSwitchoverPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var cancelled = await schedule.CancelAsync(cancellationToken)
            ?? throw new ApiException(ApiErrorCode.NotFound, "No switchover is scheduled.");
        return Results.Json(cancelled, BatonJson.Options);
    }
}
