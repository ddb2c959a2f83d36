using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>TxnOffsetCommit, which the transaction coordinator serves. No version knows PRODUCER_FENCED.</summary>
internal sealed class TxnOffsetCommitHandler(TransactionForwarder coordinator)
    : IKafkaHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>
{
    public VersionRange Versions => new(0, 3);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    // It changes nothing that a batch depends on, so the two can share a write.
    public RequestFootprint FootprintOf(TxnOffsetCommitRequest request, RequestContext context) =>
        new(State.Topics | State.Members | State.Transactions, Writes: State.Offsets);

    public AuditAuthor AuthorOf(TxnOffsetCommitRequest request) => AuditAuthor.None;

    public async Task<TxnOffsetCommitResponse> AuthorizeAsync(
        TxnOffsetCommitRequest request, Authorizer<TxnOffsetCommitRequest, TxnOffsetCommitResponse> user)
    {
        if (!user.OnTransaction(AclOperation.Write, request.TransactionalId))
        {
            return ErrorResponse(request, TransactionDenied);
        }

        if (!user.OnGroup(AclOperation.Read, request.GroupId))
        {
            return ErrorResponse(request, GroupDenied);
        }

        var results = await EachAsync(
            request.Topics,
            t => user.OnTopic(AclOperation.Read, t.Name) ? null : Failed(t, TopicDenied),
            async rest => (await user.PassAsync(request with { Topics = rest })).Topics);
        return new(0, results);
    }

    public TxnOffsetCommitResponse ErrorResponse(TxnOffsetCommitRequest request, KafkaError error, string? message = null) =>
        TransactionResponses.With(request, error);

    public async Task<TxnOffsetCommitResponse> HandleAsync(TxnOffsetCommitRequest request, RequestContext context)
    {
        var how = new TransactionCall<TxnOffsetCommitResponse>(
            TransactionRoutes.CommitOffsetsInTransaction,
            request.TransactionalId,
            Failed: error => ErrorResponse(request, error),
            ErrorOf)
        {
            WhenTooLarge = KafkaError.InvalidCommitOffsetSize,
        };
        var response = await coordinator.SendAsync(request, how, context.Call);
        var mustWait = ErrorOf(response) == KafkaError.ConcurrentTransactions;
        return mustWait ? ErrorResponse(request, KafkaError.CoordinatorLoadInProgress) : response;
    }

    private static KafkaError? ErrorOf(TxnOffsetCommitResponse response) =>
        response.Topics.SelectMany(t => t.Partitions).FirstOrDefault()?.Error;

    private static PartitionErrors Failed(TxnOffsetCommitTopic topic, KafkaError error) =>
        new(topic.Name, [.. topic.Partitions.Select(p => new PartitionError(p.Index, error))]);
}
