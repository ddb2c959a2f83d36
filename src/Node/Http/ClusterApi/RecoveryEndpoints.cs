using System.Globalization;
using Baton.Core.Http.Routes;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Node.Runtime;

namespace Baton.Node.Http.ClusterApi;

/// <summary>Steps of the control plane's recovery sessions. Each may come twice; one of a stale session changes nothing.</summary>
internal static class RecoveryEndpoints
{
    private static readonly Step[] Steps =
    [
        Of(ReplicaRoutes.ConnectReplica, Check, async (f, r, ct) => await f.ConnectAsync(r, ct)),
        Of(ReplicaRoutes.ShakeHands, r => CheckSession(r.SessionId), async (f, r, ct) => await f.HandshakeAsync(r.SessionId, ct)),
        Of(ReplicaRoutes.ReadPosition, Check, async (f, r, ct) => await f.PositionAsync(r.SessionId, r.Lsn, ct)),
        Of(ReplicaRoutes.CatchUp, Check, async (f, r, ct) => await f.CatchUpAsync(r, ct)),
        Of(ReplicaRoutes.TruncateReplica, Check, async (f, r, ct) => await f.TruncateAsync(r.SessionId, r.Lsn, ct)),
        Of(ReplicaRoutes.RebuildReplica, Check, async (f, r, ct) => await f.RebuildAsync(r, ct)),
        Of(ReplicaRoutes.ReleaseReplica, r => CheckSession(r.SessionId), async (f, r, ct) =>
        {
            await f.ReleaseAsync(r.SessionId, ct);
            return f.Status();
        }),
    ];

    public static void MapRecovery(this IEndpointRouteBuilder routes)
    {
        Array.ForEach(Steps, step => step.Map(routes));
        routes.For(ReplicaRoutes.ReadHistory).Map("", GetHistoryAsync);
        routes.MapBulkRecovery();
    }

    /// <summary>Runs a replica's step of a bulk request.</summary>
    public static Task<object> RunAsync(ReplicaTable replicas, ReplicaStep step, CancellationToken ct) =>
        Array.Find(Steps, s => s.Name == step.Step)?.RunAsync(replicas, step, ct) ?? throw new ApiException(
            ApiErrorCode.InvalidArgument, $"step must be one of {string.Join(", ", Steps.Select(s => s.Name))}, {ReplicaStep.History}");

    /// <summary>Runs a leader's step of a bulk request.</summary>
    public static Task<ChannelHistoryResponse> HistoryAsync(
        ChannelTable channels, string channel, ChannelHistoryRequest request, CancellationToken ct)
    {
        Require(request.Lsn is null or >= 1, $"lsn is {request.Lsn}: LSNs start at 1");
        return channels.Led(channel).History.DescribeAsync(request.Lsn, request.VerifySnapshot, ct);
    }

    // A look at a leader's log: the other half of a handshake.
    private static async Task<IResult> GetHistoryAsync(string channel, HttpContext context, ChannelTable channels, Drain drain)
    {
        ChannelNames.CheckAny(channel);
        var query = context.Request.Query;
        var lsn = query["lsn"].ToString();
        var at = 0L;
        Require(
            lsn.Length == 0 || (long.TryParse(lsn, NumberStyles.None, CultureInfo.InvariantCulture, out at) && at >= 1),
            "lsn must be a whole number, 1 or above");
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, drain.Over);
        var history = await channels.Led(channel).History.DescribeAsync(
            lsn.Length == 0 ? null : at, query["verifySnapshot"] == "true", either.Token);
        return Results.Json(history, BatonJson.Options);
    }

    private static Step Of<T, TResponse>(
        HttpRoute<T, TResponse> route, Action<T> check, Func<Follower, T, CancellationToken, Task<object>> run)
        where T : class, IRequestBody => new(
            route.LastSegment,
            routes => Map(routes, route, check, run),
            (replicas, step, ct) =>
            {
                var request = BulkRecoveryEndpoint.Parse<T>(step.Request);
                check(request);
                return run(replicas.Find(step.Channel) ?? throw Follower.NotFollowed(step.Channel), request, ct);
            });

    private static void Map<T>(
        IEndpointRouteBuilder routes, HttpRoute route, Action<T> check, Func<Follower, T, CancellationToken, Task<object>> run)
        where T : class, IRequestBody =>
        routes.For(route).Map("", async (string channel, HttpContext context, ReplicaTable replicas, Drain drain) =>
        {
            ChannelNames.CheckAny(channel);
            var request = await JsonBody.ReadAsync<T>(context.Request);
            check(request);
            var follower = replicas.Find(channel) ?? throw Follower.NotFollowed(channel);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, drain.Over);
            try
            {
                return Results.Json(await run(follower, request, either.Token), BatonJson.Options);
            }
            catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
            {
                throw new ApiException(ApiErrorCode.Unavailable, "this node is stopping") { RetryAfterSeconds = 1 };
            }
        });

    private static void Check(ReplicaConnectRequest request)
    {
        CheckSession(request.SessionId);
        Require(request.Epoch >= 1, $"epoch is {request.Epoch}: terms start at 1");
        Require(
            request.LeaderEndpoint is null or { IsAbsoluteUri: true, Scheme: "http" or "https" },
            "leaderEndpoint must be an absolute http(s) address");
    }

    private static void Check(ReplicaPositionRequest request)
    {
        CheckSession(request.SessionId);
        Require(request.Lsn >= 1, $"lsn is {request.Lsn}: LSNs start at 1");
    }

    private static void Check(ReplicaCatchUpRequest request)
    {
        CheckSession(request.SessionId);
        CheckPull(request.TargetLsn, request.WaitMs);
    }

    private static void Check(ReplicaTruncateRequest request)
    {
        CheckSession(request.SessionId);
        Require(request.Lsn >= 0, $"lsn is {request.Lsn}: it must be 0 or above");
    }

    private static void Check(ReplicaRebuildRequest request)
    {
        CheckSession(request.SessionId);
        CheckPull(request.TargetLsn, request.WaitMs);
        Require(
            request.Source is ReplicaRebuildRequest.SnapshotTail or ReplicaRebuildRequest.FullBase,
            $"source must be {ReplicaRebuildRequest.SnapshotTail} or {ReplicaRebuildRequest.FullBase}");
    }

    private static void CheckSession(long sessionId) => Require(sessionId >= 1, $"sessionId is {sessionId}: it must be 1 or above");

    private static void CheckPull(long targetLsn, int waitMs)
    {
        Require(targetLsn >= 0, $"targetLsn is {targetLsn}: it must be 0 or above");
        Require(waitMs is >= 0 and <= RequestLimits.WaitMs, $"waitMs is {waitMs}: give 0 to {RequestLimits.WaitMs}");
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, otherwise);
        }
    }

    private sealed record Step(
        string Name, Action<IEndpointRouteBuilder> Map, Func<ReplicaTable, ReplicaStep, CancellationToken, Task<object>> RunAsync);
}
