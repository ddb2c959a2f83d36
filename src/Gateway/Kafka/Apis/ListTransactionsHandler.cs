using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>ListTransactions, which the transaction coordinator serves.</summary>
internal sealed class ListTransactionsHandler(TransactionForwarder coordinator)
    : IKafkaHandler<ListTransactionsRequest, ListTransactionsResponse>
{
    public VersionRange Versions => new(0, 1);

    public SecondaryRule AtSecondary => SecondaryRule.ListNothing;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(ListTransactionsRequest request, RequestContext context) => new(State.Transactions);

    public AuditAuthor AuthorOf(ListTransactionsRequest request) => AuditAuthor.None;

    public async Task<ListTransactionsResponse> AuthorizeAsync(
        ListTransactionsRequest request, Authorizer<ListTransactionsRequest, ListTransactionsResponse> user)
    {
        var response = await user.PassAsync(request);
        var visible = response.Transactions.Where(t => user.OnTransaction(AclOperation.Describe, t.TransactionalId));
        return response with { Transactions = [.. visible] };
    }

    public ListTransactionsResponse ErrorResponse(ListTransactionsRequest request, KafkaError error, string? message = null) =>
        new(0, error, [], []);

    public Task<ListTransactionsResponse> HandleAsync(ListTransactionsRequest request, RequestContext context)
    {
        var how = new TransactionCall<ListTransactionsResponse>(
            TransactionRoutes.ListKafkaTransactions,
            TransactionalId: null,
            Failed: error => ErrorResponse(request, error),
            ErrorOf: _ => null);
        return coordinator.SendAsync(request, how, context.Call);
    }
}
