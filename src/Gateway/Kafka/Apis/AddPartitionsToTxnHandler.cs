using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>AddPartitionsToTxn, which the transaction coordinator serves.</summary>
internal sealed class AddPartitionsToTxnHandler(TransactionForwarder coordinator)
    : IKafkaHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>
{
    public VersionRange Versions => new(0, 3);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(AddPartitionsToTxnRequest request, RequestContext context) =>
        new(State.Topics, Writes: State.Transactions, IsPipelined: true);

    public AuditAuthor AuthorOf(AddPartitionsToTxnRequest request) => AuditAuthor.None;

    public Task<AddPartitionsToTxnResponse> AuthorizeAsync(
        AddPartitionsToTxnRequest request, Authorizer<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse> user)
    {
        if (!user.OnTransaction(AclOperation.Write, request.TransactionalId))
        {
            return user.DenyAsync(request, TransactionDenied);
        }

        if (request.Topics.All(t => MayWrite(t.Name)))
        {
            return user.PassAsync(request);
        }

        // All or nothing, as in Kafka.
        var errors = TransactionResponses.Each(
            request.Topics, (topic, _) => MayWrite(topic) ? KafkaError.OperationNotAttempted : TopicDenied);
        return Task.FromResult(new AddPartitionsToTxnResponse(0, errors));

        bool MayWrite(string topic) => user.OnTopic(AclOperation.Write, topic);
    }

    public AddPartitionsToTxnResponse ErrorResponse(AddPartitionsToTxnRequest request, KafkaError error, string? message = null) =>
        TransactionResponses.With(request, error);

    public Task<AddPartitionsToTxnResponse> HandleAsync(AddPartitionsToTxnRequest request, RequestContext context)
    {
        var how = new TransactionCall<AddPartitionsToTxnResponse>(
            TransactionRoutes.AddPartitionsToTransaction,
            request.TransactionalId,
            Failed: error => ErrorResponse(request, error),
            ErrorOf)
        {
            FencedSince = 2,
        };
        return coordinator.SendAsync(request, how, context.Call);
    }

    private static KafkaError? ErrorOf(AddPartitionsToTxnResponse response) =>
        response.Topics.SelectMany(t => t.Partitions).FirstOrDefault()?.Error;
}
