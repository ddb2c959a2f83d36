using Baton.Core.Access;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>
/// AddOffsetsToTxn, which the transaction coordinator serves.
/// <para>
/// It closes the connection of a producer that may hang, if no new offsets have arrived after 3 s. The client then reconnects. Connections
/// of Java's client and kafkajs stay open.
/// </para>
/// </summary>
internal sealed class AddOffsetsToTxnHandler(
    TransactionForwarder coordinator, OpenConnections connections, TimeProvider time, ILogger<AddOffsetsToTxnHandler> log)
    : IKafkaHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>
{
    public VersionRange Versions => new(0, 3);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(AddOffsetsToTxnRequest request, RequestContext context) =>
        new(State.Topics, Writes: State.Transactions, IsPipelined: true);

    public AuditAuthor AuthorOf(AddOffsetsToTxnRequest request) => AuditAuthor.None;

    public Task<AddOffsetsToTxnResponse> AuthorizeAsync(
        AddOffsetsToTxnRequest request, Authorizer<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse> user) =>
        user.OnTransaction(AclOperation.Write, request.TransactionalId)
            ? user.RequireOnGroupAsync(AclOperation.Read, request.GroupId, request)
            : user.DenyAsync(request, TransactionDenied);

    public AddOffsetsToTxnResponse ErrorResponse(AddOffsetsToTxnRequest request, KafkaError error, string? message = null) =>
        TransactionResponses.With(request, error);

    public Task<AddOffsetsToTxnResponse> HandleAsync(AddOffsetsToTxnRequest request, RequestContext context)
    {
        var how = new TransactionCall<AddOffsetsToTxnResponse>(
            TransactionRoutes.AddOffsetsToTransaction,
            request.TransactionalId,
            Failed: error => ErrorResponse(request, error),
            ErrorOf: response => response.Error)
        {
            FencedSince = 2,
            OnResponse = version => NoteStep(request, version, context.Call),
        };
        return coordinator.SendAsync(request, how, context.Call);
    }

    private void NoteStep(AddOffsetsToTxnRequest added, long version, KafkaCall call)
    {
        var step = call.Client.NextTransactionStep();
        if (call.Client.Has(Quirks.KeepsDroppedCoordinator))
        {
            _ = CloseIfStuckAsync(added, version, call.Client, step, call.Aborted);
        }
    }

    // librdkafka drops a broker that has left the list, and all of them when it has no connection left, but keeps it as the group's
    // coordinator. It then hangs before TxnOffsetCommit until any of its connections changes state:
    // https://github.com/confluentinc/librdkafka/issues/5511. The second check spares a commit that a failover has delayed.
    private async Task CloseIfStuckAsync(AddOffsetsToTxnRequest added, long version, KafkaClient client, long step, CancellationToken gone)
    {
        try
        {
            for (var check = 0; check < 2; check++)
            {
                await Task.Delay(FindCoordinatorHandler.LookupInterval, time, gone).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (gone.IsCancellationRequested || client.TransactionStep != step || await HasNewOffsetsAsync(added, version, gone))
                {
                    return;
                }
            }
        }
        catch (Exception e) when (e is ApiException or OperationCanceledException)
        {
            log.LogDebug("Failed to check whether producer {Id} waits for a dropped broker: {Reason}", added.ProducerId, e.Message);
        }

        connections.CloseWhere(c => c == client && c.TransactionStep == step);
    }

    // TxnOffsetCommit comes on another connection, maybe to another gateway. It raises the producer's version if it changes an offset.
    // So does the beginning of a transaction, which has no offsets yet.
    private async Task<bool> HasNewOffsetsAsync(AddOffsetsToTxnRequest added, long version, CancellationToken ct)
    {
        var producer = await coordinator.LookUpAsync(new(added.TransactionalId), ct);
        if (producer.Version == version)
        {
            return false;
        }

        var transaction = new TransactionLookup(added.TransactionalId, added.ProducerId, added.ProducerEpoch, Partitions: []);
        return (await coordinator.LookUpAsync(transaction, ct)).HasOffsets;
    }
}
