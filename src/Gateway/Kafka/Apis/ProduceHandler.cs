using Baton.Core.Access;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Edge.Naming;
using Baton.Gateway.Coordination.Transactions;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Produce;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>Produce: puts each batch into its connection's <see cref="PartitionQueue"/>, unchanged.</summary>
internal sealed class ProduceHandler(
    BatchSender sender,
    ProducerSpread spread,
    TransactionForwarder transactions,
    LimitMonitor limits,
    KnownNames names,
    TimeProvider time,
    ProduceAdmission admission) : IKafkaHandler<ProduceRequest, ProduceResponse?>
{
    // librdkafka before 2.11 compresses nothing for a broker that does not advertise version 0, and never sends that.
    public VersionRange Versions => new(3, 9) { LowestAdvertised = 0 };

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(ProduceRequest request, RequestContext context) =>
        new(State.Topics | State.Transactions, Writes: State.Records, IsPipelined: true);

    public AuditAuthor AuthorOf(ProduceRequest request) => AuditAuthor.None;

    public ProduceRequest OnArrival(ProduceRequest request, KafkaCall call)
    {
        call.Client.HasWritten = true;
        call.Client.HasCarriedRecords = true;
        return request;
    }

    // The connection is not read until the request is admitted, and has its place in the order.
    public async Task<ProduceResponse?> RunAsync(
        ProduceRequest request, RequestContext context, Serve<ProduceRequest, ProduceResponse?> serveAsync)
    {
        var connection = context.Connection;
        var placed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        connection.Admission = placed.Task;
        try
        {
            using var admitted = await admission.AdmitAsync(request, context.Call, connection.Queues);
            var response = connection.Order.RunAsync(FootprintOf(request, context), context.Call, () => serveAsync(request, context));
            placed.SetResult();
            return connection.Throttle.Complete(await response, isTransactional: request.TransactionalId is not null);
        }
        finally
        {
            placed.TrySetResult();
        }
    }

    public async Task<ProduceResponse?> AuthorizeAsync(ProduceRequest request, Authorizer<ProduceRequest, ProduceResponse?> user)
    {
        var mayUse = request.TransactionalId is not { } id || user.OnTransaction(AclOperation.Write, id);
        var results = await EachAsync(
            request.Topics, DenialOf, async rest => (await user.PassAsync(request with { Topics = rest }))?.Topics ?? []);
        if (request.Acks != 0)
        {
            return new ProduceResponse(results);
        }

        // With acks=0 the handler has no results, so these are denials. Closing the connection is the only way to tell the producer.
        return results.Count == 0
            ? null
            : throw new KafkaFormatException(
                TopicDenied, user.Lacks(AclOperation.Write, $"topic '{Names.Shown(results[0].Name)}' (acks=0)"));

        ProducedTopic? DenialOf(ProduceTopic t)
        {
            if (!mayUse)
            {
                return Failed(t, TransactionDenied, user.Lacks(AclOperation.Write, "this transactional id"));
            }

            return user.OnTopic(AclOperation.Write, t.Name) ? null : Failed(t, TopicDenied, user.Lacks(AclOperation.Write));
        }
    }

    public ProduceResponse? ErrorResponse(ProduceRequest request, KafkaError error, string? message = null) =>
        new([.. request.Topics.Select(t => Failed(t, error, message))]);

    /// <summary>What became of each batch; null where the producer does not want to know.</summary>
    /// <exception cref="KafkaFormatException">A batch has failed that the producer wants no answer for.</exception>
    public async Task<ProduceResponse?> HandleAsync(ProduceRequest request, RequestContext context)
    {
        var call = context.Call;
        var queues = context.Connection.Queues;

        // All are begun before any is waited for, so that the next request finds them in their places.
        var lookups = request.TransactionalId is null ? null : new BatchLookups(request, transactions, call);
        var begun = request.Topics
            .Select(t => (t.Name, Partitions: t.Partitions.Select(p => AppendAsync(t.Name, p, request, lookups, call, queues)).ToArray()))
            .ToArray();
        var produced = new List<ProducedTopic>(begun.Length);
        foreach (var (name, partitions) in begun)
        {
            var results = await Task.WhenAll(partitions);
            RewriteMessages(results);
            produced.Add(new ProducedTopic(name, lookups is null ? results : Array.ConvertAll(results, lookups.ForClient)));
        }

        if (request.Acks != 0)
        {
            return new ProduceResponse(produced);
        }

        var failed = produced.SelectMany(t => t.Partitions).FirstOrDefault(p => p.Error != KafkaError.None);
        return failed is null ? null : throw new KafkaFormatException(
            failed.Error, $"a batch with acks=0 was not written: {failed.Error} {failed.ErrorMessage}");
    }

    private static ProducedTopic Failed(ProduceTopic topic, KafkaError error, string? message) =>
        new(topic.Name, [.. topic.Partitions.Select(p => new ProducedPartition(p.Index, error, ErrorMessage: message))]);

    // The rest is for the leader to check, which knows the topic's policy.
    private static RecordBatch BatchOf(ProducePartition partition, ProduceRequest request)
    {
        if (request.Acks is not (0 or 1 or -1))
        {
            throw new KafkaFormatException(KafkaError.InvalidRequiredAcks, $"acks is {request.Acks}: set it to 0, 1 or -1 (all)");
        }

        var records = partition.Records.GetValueOrDefault();
        if (records.Length > ChannelLimits.LargestKafkaBatchBytes)
        {
            throw new KafkaFormatException(
                KafkaError.MessageTooLarge,
                $"the batch has {records.Length} bytes, and Baton takes at most {ChannelLimits.LargestKafkaBatchBytes}, whatever the "
                    + "topic's max.message.bytes: send smaller batches")
            {
                Limit = Caps.BatchBytes with { Max = ChannelLimits.LargestKafkaBatchBytes, Fix = "Send smaller batches." },
            };
        }

        var batch = RecordBatch.First(records);
        if (batch.IsTransactional && request.TransactionalId is null)
        {
            throw new KafkaFormatException(KafkaError.InvalidRecord, "the batch is transactional, and its request has no transactional id");
        }

        return batch.Bytes.Length == records.Length
            ? batch
            : throw new KafkaFormatException(KafkaError.InvalidRecord, "more than one batch for a partition");
    }

    private void RewriteMessages(ProducedPartition[] results)
    {
        for (var i = 0; i < results.Length; i++)
        {
            if (results[i].ErrorMessage is { } message)
            {
                results[i] = results[i] with { ErrorMessage = names.Text.WithPartitions(message) };
            }
        }
    }

    private Task<ProducedPartition> AppendAsync(
        string topic, ProducePartition partition, ProduceRequest request, BatchLookups? lookups, KafkaCall call, PartitionQueues queues)
    {
        RecordBatch batch;
        try
        {
            batch = BatchOf(partition, request);
        }
        catch (KafkaFormatException e)
        {
            if (e.Limit is { } limit)
            {
                limits.Rejected(limit, $"topic {Names.Shown(topic)}, client at {call.Client.Host}: {e.Message}");
            }

            return Task.FromResult(new ProducedPartition(partition.Index, e.Error, ErrorMessage: e.Message));
        }

        var needsLookup = batch.IsTransactional && call.ProduceTimeout > TimeSpan.Zero;
        var queued = new QueuedBatch(batch, time.GetTimestamp(), call, wantsResponse: request.Acks != 0)
        {
            TxnId = needsLookup ? lookups!.TxnIdAsync(topic, partition.Index, batch) : QueuedBatch.NoTransaction,
            Lookups = needsLookup ? lookups : null,
            HasSiblings = request.Topics is not [{ Partitions.Count: 1 }],
        };
        call.Client.ProducesWithoutIdempotence |= !queued.IsIdempotent;
        var queue = queues.Of(topic, partition.Index, sender);
        return spread.TryRedirect(queues.Spread, queue, queued, call) ? queued.Response.Task : queue.AddAsync(queued);
    }
}
