using System.Globalization;
using Baton.Core.Cluster.Operations;
using Baton.Core.Failover;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Failover;

/// <summary>Writes the cluster's pause to the pair's witness, where the secondary reads it. Returns the error if that fails.</summary>
internal delegate Task<ApiError?> CopyPauseToWitness(CancellationToken cancellationToken);

/// <summary>
/// <c>PUT /api/pause</c>: pauses automatic failover. A second pause replaces the first, and keeps its start and deferred failovers. The
/// sweep that ends the pause is requested first. If its message is lost, the timer ends it.
/// </summary>
internal sealed class PauseStart(
    ClusterStateStore states, TimelineStore timeline, SweepSchedule sweeps, CopyPauseToWitness copyPause, TimeProvider time)
{
    private const int MaxBodyBytes = 16 * 1024;

    [Function("PauseStart")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "put", Route = TopologyRoutes.PauseFailoverPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var body = await RequestBody.ReadAsync<PauseRequest>(request, MaxBodyBytes, cancellationToken);
        var length = TimeSpan.FromMilliseconds(Checked(body.ForMs));
        var author = CommandAuthor.Current;

        // From here on the caller's disconnect changes nothing.
        await sweeps.RequestAsync(length, CancellationToken.None);
        var state = await states.UpdateAsync(
            s =>
            {
                var now = time.GetUtcNow();
                var since = s.IsPausedAt(now) ? s.Pause!.Since : now;
                return s with { Version = s.Version + 1, Pause = new FailoverPause(since, now + length, author?.By, author?.Reason) };
            },
            CancellationToken.None);
        var pause = state.Pause!;
        await timeline.AddAsync(
            new TimelineEntry(
                string.Create(CultureInfo.InvariantCulture, $"paused-{pause.Until.UtcTicks}"),
                TimelineKinds.Paused,
                pause.Until - length,
                $"Automatic failover is paused until {InWords.Time(pause.Until)}. `baton resume` lifts the pause.")
                .RequestedBy(author),
            CancellationToken.None);
        return await copyPause(CancellationToken.None) is { } failure
            ? throw new ApiException(
                ApiErrorCode.Unavailable,
                $"Node failovers are paused, but the secondary may still promote itself: pause that cluster too. {failure.Detail}")
            : Results.Json(PauseView.Of(state, pause), BatonJson.Options);
    }

    private static long Checked(long forMs) =>
        forMs >= FailoverPause.Shortest.TotalMilliseconds && forMs <= FailoverPause.Longest.TotalMilliseconds
            ? forMs
            : throw new ApiException(
                ApiErrorCode.InvalidArgument,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"'forMs' is {forMs}: it must be from {FailoverPause.Shortest.TotalMilliseconds} (a minute) to "
                    + $"{FailoverPause.Longest.TotalMilliseconds} (seven days). Repeat the request to extend a pause."));
}

/// <summary>
/// <c>DELETE /api/pause</c>: lifts the pause, then resumes the deferred failovers. After a crash in between, the sweep or a repeated
/// request resumes them.
/// </summary>
internal sealed class PauseLift(
    ClusterStateStore states,
    PauseEnd end,
    SweepSchedule sweeps,
    CopyPauseToWitness copyPause,
    TimeProvider time,
    ILogger<PauseLift> logger)
{
    [Function("PauseLift")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "delete", Route = TopologyRoutes.ResumeFailoverPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var author = CommandAuthor.Current ?? new OrderNote();

        // The sweep also starts a rebalance that the pause has deferred.
        await sweeps.RequestAsync(TimeSpan.Zero, CancellationToken.None);
        var state = await states.UpdateAsync(
            s =>
            {
                var now = time.GetUtcNow();
                return s.IsPausedAt(now) ? s with { Version = s.Version + 1, Pause = s.Pause! with { Until = now, Lifted = author } }
                    : s.Pause is not null ? s
                    : throw new ApiException(ApiErrorCode.NotFound, "Automatic failover is not paused.");
            },
            CancellationToken.None);
        try
        {
            await end.RunAsync(CancellationToken.None);
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Unavailable)
        {
            logger.LogWarning("The pause is lifted, but deferred failovers wait for the nodes' next reports: {Reason}", e.Message);
        }

        if (await copyPause(CancellationToken.None) is { } failure)
        {
            logger.LogWarning("Failed to lift the pause in the witness; the timer retries within 5 minutes: {Reason}", failure.Detail);
        }

        return Results.Json(PauseView.Of(state, state.Pause!), BatonJson.Options);
    }
}
