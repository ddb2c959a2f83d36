using Azure;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Pairs.Mirroring;
using Baton.Node.Runtime;
using Baton.Storage.Status;

namespace Baton.Node.Http.ClusterApi;

/// <summary>
/// <c>GET /status/cluster</c>: the cluster on one page, for the status page of a gateway. A node reads it in the cluster's tables, so that
/// the function app sleeps on while somebody looks.
/// </summary>
internal static class ClusterStatusEndpoint
{
    public static void MapClusterStatus(this IEndpointRouteBuilder routes) =>
        routes.For(StatusRoutes.ReadStatus).Map("", ReadAsync);

    private static Task<IResult> ReadAsync(
        HttpContext context, StatusReader reader, MirrorSurveyor mirror, SharedSurveys shared, Drain drain) =>
        drain.AnswerAsync(context, async ct =>
        {
            context.Response.Headers.CacheControl = "no-store";
            try
            {
                var status = await reader.ReadAsync(ct);
                var mirrored = await shared.ReadAsync("", StatusReader.FreshFor, () => mirror.ForPageAsync(drain.Over), ct);
                return Results.Json(status with { Mirror = mirrored }, BatonJson.Options);
            }
            catch (Exception e) when (e is RequestFailedException or AggregateException
                || (e is OperationCanceledException && !ct.IsCancellationRequested))
            {
                var reason = e.GetBaseException().Message.Split('\n')[0].Trim();
                throw new ApiException(ApiErrorCode.Unavailable, $"the cluster's tables cannot be read now: {reason}")
                {
                    RetryAfterSeconds = 1,
                };
            }
        });
}
