using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Audit;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Naming;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary>The routes of <c>baton transactions</c>. The coordinator has Kafka's transactions, and each leader its HTTP ones.</summary>
internal static class TransactionAdminEndpoints
{
    public static void MapTransactionAdmin(this IEndpointRouteBuilder routes)
    {
        routes.For(StatusRoutes.ListOpenTransactions).Map("", ListAsync);
        routes.For(StatusRoutes.ListHttpTransactions).Map("", ListOwnAsync);
        routes.For(MetadataRoutes.AbortTransaction).Map("", AbortAsync);
    }

    private static Task<IResult> ListAsync(HttpContext context, string? id, CoordinatorRoutes routes, StatusCalls calls) =>
        routes.AtCoordinatorAsync(context, ReadOnlyMemory<byte>.Empty, async (coordinator, ct) =>
        {
            var state = await coordinator.Transactions.ReadCompletedAsync();
            var kafka = state.Transactions.ById.Values
                .Where(t => t.Phase != TransactionPhase.Committed && (Matches(id, t.TxnId) || id == t.TransactionalId))
                .ToList();
            var route = StatusRoutes.ListHttpTransactions.WithQuery(context.Request.QueryString.ToUriComponent());
            var nodes = await Task.WhenAll(state.Nodes.Values.Where(n => n.Status != NodeStatus.Failed).Select(
                async n => (n.NodeId, (await calls.CallAsync(n.NodeId, n.Endpoint, route, ct)).Response)));
            return Oldest(
                kafka.Take(TransactionList.MaxRows).Select(t => TransactionRow.Of(state, t))
                    .Concat(nodes.SelectMany(n => n.Response?.Transactions ?? [])),
                kafka.Count + nodes.Sum(n => n.Response?.Total ?? 0),
                [.. nodes.Where(n => n.Response is null).Select(n => n.NodeId)]);
        });

    private static async Task<IResult> ListOwnAsync(
        string? id, ChannelTable channels, MetadataCopy copy, KnownNames names, CancellationToken ct)
    {
        var rows = new List<TransactionRow>();
        foreach (var log in channels.Partitions().Select(p => p.Log).Where(log => log.OpenTransactions > 0))
        {
            var open = await log.LockedAsync(() => log.Machine.OpenTransactions, ifEnded: () => [], ct);
            rows.AddRange(open.Where(s => s.ProducerId is null && Matches(id, s.TxnId))
                .Select(s => new TransactionRow(TransactionSummary.Of(copy.State, s.TxnId, names.NameOf(log.Name)), [], [])));
        }

        return Oldest(rows, rows.Count, []);
    }

    private static bool Matches(string? id, long txnId) => id is null || id == $"{txnId}";

    private static IResult Oldest(IEnumerable<TransactionRow> rows, int total, string[] unknownNodes) => Results.Json(
        new TransactionList([.. rows.OrderBy(r => r.Transaction.StartedAt).Take(TransactionList.MaxRows)], total, unknownNodes),
        BatonJson.Options);

    private static async Task<IResult> AbortAsync(HttpContext context, MetadataForwarder forwarder, Drain drain)
    {
        if (!context.Request.HasJsonContentType())
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "this path requires content type application/json");
        }

        var body = await RequestBody.ReadAsync(context.Request);
        var request = JsonBody.Parse<AbortTransactionRequest>(body.Span);
        return await drain.AnswerAsync(context, ct => forwarder.AnswerAsync(
            ForwardedRequest.Of(context.Request, body) with { Author = AuthorHeaders.Of(context.Request) },
            async (coordinator, _) =>
                Results.Json(await coordinator.TransactionAdmin.AbortAsync(request, context.AuthorOf(), ct), BatonJson.Options),
            ct));
    }
}
