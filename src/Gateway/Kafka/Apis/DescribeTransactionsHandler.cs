using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DescribeTransactions, which the transaction coordinator serves.</summary>
internal sealed class DescribeTransactionsHandler(TransactionForwarder coordinator)
    : IKafkaHandler<DescribeTransactionsRequest, DescribeTransactionsResponse>
{
    public VersionRange Versions => new(0, 0);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.DescribeTransactions);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(DescribeTransactionsRequest request, RequestContext context) => new(State.Transactions);

    public AuditAuthor AuthorOf(DescribeTransactionsRequest request) => AuditAuthor.None;

    public async Task<DescribeTransactionsResponse> AuthorizeAsync(
        DescribeTransactionsRequest request, Authorizer<DescribeTransactionsRequest, DescribeTransactionsResponse> user)
    {
        var described = await EachAsync(
            request.TransactionalIds,
            id => user.OnTransaction(AclOperation.Describe, id) ? null : DescribedTransaction.Refused(id, TransactionDenied),
            async rest => (await user.PassAsync(new DescribeTransactionsRequest(rest))).Transactions);
        return new(0, [.. described.Select(Shown)]);

        DescribedTransaction Shown(DescribedTransaction transaction) =>
            transaction with { Topics = [.. transaction.Topics.Where(t => user.OnTopic(AclOperation.Describe, t.Name))] };
    }

    public DescribeTransactionsResponse ErrorResponse(DescribeTransactionsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.TransactionalIds.Select(id => DescribedTransaction.Refused(id, error))]);

    public Task<DescribeTransactionsResponse> HandleAsync(DescribeTransactionsRequest request, RequestContext context)
    {
        var how = new TransactionCall<DescribeTransactionsResponse>(
            TransactionRoutes.DescribeKafkaTransactions,
            TransactionalId: null,
            Failed: error => ErrorResponse(request, error),
            ErrorOf: _ => null);
        return coordinator.SendAsync(request, how, context.Call);
    }
}
