using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.PartitionApi;
using Baton.Node.Http.Requests;
using Baton.Node.Pairs.Mirroring;
using Baton.Node.Promotion;
using Baton.Node.Promotion.Salvage;
using Baton.Node.Recovery;
using Baton.Node.Runtime;

namespace Baton.Node.Http.ClusterApi;

/// <summary>The routes of mirroring: for other clusters, for this cluster's control plane, and for its gateways.</summary>
internal static class MirrorEndpoints
{
    /// <summary>JSON objects of a request that names every channel of a cluster, each with some epochs.</summary>
    private const int MaxObjects = 16 * PartitionInitializer.MaxChannels;

    public static void MapMirror(this IEndpointRouteBuilder routes)
    {
        routes.For(MirrorRoutes.MirrorFetch).Map("", FetchAsync);
        routes.For(MirrorRoutes.MirrorCompare).Map("", CompareAsync);
        routes.For(MirrorRoutes.MirrorMetadata).Map("", MetadataAsync);
        routes.For(MirrorRoutes.MirrorCreateTopic).Map("", CreateTopicAsync);
        routes.For(MirrorRoutes.MirrorDescribeTopics).Map("", DescribeTopics);
        routes.For(MirrorRoutes.MirrorHistory).Map("", HistoryAsync);
        routes.For(MirrorRoutes.MirrorClusterHistory).Map("", ClusterHistoryAsync);
        routes.For(MirrorRoutes.MirrorRoute).Map("", RouteAsync);
        routes.For(MirrorRoutes.MirrorRole).Map("", (RoleLeases leases) => Json(leases.Grant()));
        routes.For(MirrorRoutes.TellMirrorRole).Map("", ToldRoleAsync);
        routes.For(MirrorRoutes.MirrorConfirmPrimary).Map("", ConfirmPrimary);
        routes.For(MirrorRoutes.MirrorStatus).Map("", StatusAsync);
        routes.For(MirrorRoutes.MirrorNodeStatus).Map("", NodeStatusAsync);
        routes.For(MirrorRoutes.MirrorBarrier).Map("", BarrierAsync);
        routes.For(MirrorRoutes.MirrorSyncTopics).Map("", SyncTopicsAsync);
        routes.For(MirrorRoutes.MirrorVoids).Map("", VoidsAsync);
        routes.For(MirrorRoutes.MirrorPeer).Map("", PeerAsync);
        routes.For(MirrorRoutes.MirrorInSync).Map("", InSyncAsync);
        routes.For(MirrorRoutes.MirrorSalvage).Map("", SalvageAsync);
        routes.For(MirrorRoutes.MirrorHealth).Map("", HealthAsync);
        routes.For(MetadataRoutes.ReadRole).Map("", RoleAsync);
        routes.For(MetadataRoutes.GetPrimaryTopics).Map("", PrimaryTopicsAsync);
        routes.For(MetadataRoutes.WantTopic).Map("", WantTopicAsync);
    }

    private static IResult Json<T>(T body) => Results.Json(body, BatonJson.Options);

    private static long VersionIn(HttpContext context) => QueryNumber.Read(context.Request.Query, "version", 0, 0, long.MaxValue);

    private static async Task<IResult> FetchAsync(HttpContext context, MirrorFetchHandler fetches, PeerVersions versions, Drain drain)
    {
        var request = await JsonBody.ReadAsync<MirrorFetchRequest>(context.Request, MaxObjects);
        CheckPositions(request.Topics);
        if (request.Ack is not null)
        {
            fetches.Acknowledge(request);
            return new FetchAnswer(new MirrorFetchHead([]) { IsIncremental = true }, []);
        }

        versions.Admit(request);
        return await drain.AnswerAsync(context, StreamAsync);

        async Task<IResult> StreamAsync(CancellationToken ct)
        {
            try
            {
                await fetches.StreamAsync(request, frame => new FetchAnswer(frame.Head, [.. frame.Batches]).AppendAsync(context, ct), ct);
            }
            catch (Exception e) when (e is OperationCanceledException or TimeoutException && context.Response.HasStarted)
            {
                // This node stops, or the secondary no longer reads. No status can say so, and a frame may be half sent.
                context.Abort();
            }

            return Results.Empty;
        }
    }

    private static async Task<IResult> CompareAsync(HttpRequest request, CompareHandler handler)
    {
        var compare = await JsonBody.ReadAsync<MirrorCompareRequest>(request, MaxObjects);
        CheckPositions(compare.Topics);
        return Json(await handler.CompareAsync(compare, request.HttpContext.RequestAborted));
    }

    private static async Task<IResult> MetadataAsync(
        HttpContext context, MirrorMetadataHandler metadata, PeerVersions versions, SecondaryPresence presence, Drain drain)
    {
        var request = await JsonBody.ReadAsync<MirrorMetadataRequest>(context.Request);
        CheckEpoch(request.HighestEpoch);
        CheckWait(request.WaitMs);
        versions.Admit(request);
        presence.OnFetch(request);
        return await drain.AnswerAsync(context, async ct => Json(await metadata.FetchAsync(request, ct)));
    }

    private static async Task<IResult> BarrierAsync(HttpContext context, Barriers barriers, Drain drain)
    {
        var request = await JsonBody.ReadAsync<BarrierRequest>(context.Request);
        return await drain.AnswerAsync(context, async ct => Json(await barriers.ServeAsync(request, ct)));
    }

    private static async Task<IResult> SyncTopicsAsync(HttpContext context, SyncTopicsKeeper keeper) =>
        Json(await keeper.ChangeAsync(await JsonBody.ReadAsync<SyncTopicsChange>(context.Request), context.RequestAborted));

    private static async Task<IResult> VoidsAsync(HttpRequest request, ReplicaVoids voids) =>
        Json(voids.Serve(await JsonBody.ReadAsync<VoidsRequest>(request)));

    private static async Task<IResult> CreateTopicAsync(HttpContext context, MirrorMetadataHandler metadata)
    {
        var request = await JsonBody.ReadAsync<WantedTopicRequest>(context.Request);
        await metadata.CreateAsync(request, context.RequestAborted);
        return Json(request);
    }

    private static IResult DescribeTopics(HttpRequest request, TopicRelay relay) => Json(relay.Describe(request.Query["names"].ToString()));

    // Not 503, for which a gateway would hold the request.
    private static async Task<IResult> PrimaryTopicsAsync(HttpContext context, TopicRelay relay) =>
        Json(await relay.FetchAsync(context.Request.Query["names"].ToString(), context.RequestAborted)
            ?? throw new ApiException(ApiErrorCode.NotFound, "no other cluster has responded as the primary of this one"));

    private static async Task<IResult> HistoryAsync(HttpContext context, HistoryReader reader) =>
        Json(await reader.OfThisNodeAsync(VersionIn(context), QueryFlag.Read(context.Request.Query, "messages"), context.RequestAborted));

    private static async Task<IResult> ClusterHistoryAsync(HttpContext context, HistoryReader reader) =>
        Json(await reader.OfClusterAsync(await JsonBody.ReadAsync<ClusterHistoryRequest>(context.Request), context.RequestAborted));

    private static async Task<IResult> RouteAsync(HttpContext context, MirrorMetadataHandler metadata)
    {
        try
        {
            return Json(await metadata.RouteAsync(QueryFlag.Read(context.Request.Query, "look"), context.RequestAborted));
        }
        catch (ControlPlaneException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, e.Message) { RetryAfterSeconds = 1 };
        }
    }

    private static async Task<IResult> StatusAsync(HttpContext context, MirrorSurveyor surveyor) =>
        Json(
            await surveyor.OfClusterAsync(VersionIn(context), QueryFlag.Read(context.Request.Query, "partitions"), context.RequestAborted));

    private static async Task<IResult> NodeStatusAsync(HttpContext context, MirrorSurveyor surveyor) =>
        Json(await surveyor.OfThisNodeAsync(VersionIn(context), context.RequestAborted));

    private static async Task<IResult> PeerAsync(HttpContext context, WitnessWatch watch) =>
        Json(await watch.ReportAsync(VersionIn(context), context.RequestAborted));

    private static async Task<IResult> InSyncAsync(HttpContext context, SyncProver prover) =>
        Json(await prover.ProveAsync(VersionIn(context), context.RequestAborted));

    private static async Task<IResult> SalvageAsync(HttpContext context, SalvageFinder salvage) =>
        Json(await salvage.FindAsync(context.RequestAborted));

    private static async Task<IResult> HealthAsync(HttpContext context, LagWatch lag, SecondaryPresence presence)
    {
        presence.OnGatewayPoll();
        return Json(await lag.HealthAsync(context.RequestAborted));
    }

    private static async Task<IResult> ToldRoleAsync(HttpContext context, MirrorRole role, PromotionWatch watch, PromotionProblems problems)
    {
        var view = await JsonBody.ReadAsync<MirrorRoleView>(context.Request);
        CheckEpoch(view.Epoch);
        if (!problems.TryNoteDetached(view))
        {
            watch.Told(view);
        }

        return Json(role.View());
    }

    private static IResult ConfirmPrimary(MirrorRole role, PromotionWatch watch)
    {
        watch.Confirm();
        return Json(role.View());
    }

    private static void CheckEpoch(long epoch)
    {
        if (epoch is < 0 or > MirrorState.MaxEpoch)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"the epoch is {epoch}: give 0 to {MirrorState.MaxEpoch}");
        }
    }

    private static async Task<IResult> RoleAsync(HttpContext context, SecondaryPresence presence) =>
        Json(await presence.ViewAsync(context.RequestAborted));

    /// <summary>
    /// A Kafka client has asked this secondary for a topic that is not there. The primary creates it, and it is mirrored here.
    /// </summary>
    private static async Task<IResult> WantTopicAsync(HttpContext context, MirrorRole role, PeerClusters peers, MetadataCopy copy)
    {
        var (request, ct) = (await JsonBody.ReadAsync<WantedTopicRequest>(context.Request), context.RequestAborted);
        var primary = (role.Mirror as PairRole.Secondary)?.Source ?? throw MirrorAccess.NotSecondary.ToException();
        try
        {
            var leader = await peers.MetadataLeaderAsync(primary, ct);
            var wanted = request with { Principal = context.AuthorOf().Principal };
            await peers.CallAsync(primary, leader, MirrorRoutes.MirrorCreateTopic.Sending(wanted), PeerClusters.LongTimeout, ct);

            // The client asks here for the topic's metadata next. If the topic is late, it retries.
            await copy.WaitAsync(s => s.Topics.ContainsKey(KafkaNames.TopicOf(request.Name)), TimeSpan.FromSeconds(1), ct);
            return Json(request);
        }
        catch (PeerException e)
        {
            var code = e.IsPermanent ? ApiErrorCode.Conflict : ApiErrorCode.Unavailable;
            var error = new ApiError(code, $"cluster {primary.ClusterId} has not created the topic: {e.Message}")
            {
                // The primary's other reasons describe that cluster, and would mislead the gateway about this one.
                Reason = e.Reason?.Code == ErrorReason.TopicExists ? e.Reason : null,
            };
            throw error.ToException();
        }
    }

    private static void CheckWait(int waitMs)
    {
        if (waitMs is < 0 or > RequestLimits.WaitMs)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"waitMs must be 0 to {RequestLimits.WaitMs}");
        }
    }

    private static void CheckPositions(IReadOnlyList<TopicPositions> topics)
    {
        if (topics.Any(
            t => t is null || t.Partitions.Any(p => p is not { End.Lsn: >= 0 and < ExactNumbers.End } || p.End.Epochs.Contains(null))))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, "each topic needs partitions, and each partition an end with an LSN and epochs");
        }
    }
}
