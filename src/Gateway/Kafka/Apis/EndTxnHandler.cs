using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>EndTxn, which the transaction coordinator serves.</summary>
internal sealed class EndTxnHandler(TransactionForwarder coordinator) : IKafkaHandler<EndTxnRequest, EndTxnResponse>
{
    public VersionRange Versions => new(0, 3);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(EndTxnRequest request, RequestContext context) =>
        new(State.None, Writes: State.Transactions | State.Records | State.Offsets);

    public AuditAuthor AuthorOf(EndTxnRequest request) => AuditAuthor.None;

    public Task<EndTxnResponse> AuthorizeAsync(EndTxnRequest request, Authorizer<EndTxnRequest, EndTxnResponse> user) =>
        user.OnTransaction(AclOperation.Write, request.TransactionalId)
            ? user.PassAsync(request)
            : user.DenyAsync(request, TransactionDenied);

    public EndTxnResponse ErrorResponse(EndTxnRequest request, KafkaError error, string? message = null) =>
        TransactionResponses.With(request, error);

    public Task<EndTxnResponse> HandleAsync(EndTxnRequest request, RequestContext context)
    {
        var how = new TransactionCall<EndTxnResponse>(
            TransactionRoutes.EndKafkaTransaction,
            request.TransactionalId,
            Failed: error => ErrorResponse(request, error),
            ErrorOf: response => response.Error)
        {
            FencedSince = 2,
            OnResponse = _ => context.Client.NextTransactionStep(),
        };
        return coordinator.SendAsync(request, how, context.Call);
    }
}
