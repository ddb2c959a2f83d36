using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Hosting;
using Baton.Node.Http.Requests;
using Baton.Node.Metadata;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary><c>POST /metadata/past-transactions</c>. It reads only storage, so every node of a cluster in any role serves it.</summary>
internal static class PastTransactionsEndpoint
{
    public static void MapPastTransactions(this IEndpointRouteBuilder routes) =>
        routes.For(MetadataRoutes.ReadPastTransactions).Map("", ReadAsync);

    private static async Task<IResult> ReadAsync(
        HttpContext context, MetadataHistory history, IOptions<NodeSettings> node, TimeProvider time)
    {
        var request = await JsonBody.ReadAsync<PastTransactionsRequest>(context.Request, maxObjects: 1);
        if (request.TxnIds.Count is 0 or > PastTransactionsRequest.MaxTxnIds)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, $"'txnIds' has {request.TxnIds.Count} ids: send 1 to {PastTransactionsRequest.MaxTxnIds}");
        }

        using var wait = new Deadline(TimeSpan.FromMilliseconds(node.Value.SlowReadMs), time, context.RequestAborted);
        try
        {
            return Results.Json(new PastTransactionsResponse(await history.TransactionsAsync(request, wait.Token)), BatonJson.Options);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return Results.Json(new PastTransactionsResponse(), BatonJson.Options);
        }
    }
}
