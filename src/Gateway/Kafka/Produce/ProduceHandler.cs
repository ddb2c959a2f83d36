using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Limits;
using Baton.Edge.Limits;
using Baton.Edge.Naming;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Transactions;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>Produce: puts each batch into its connection's <see cref="PartitionQueue"/>, unchanged.</summary>
internal sealed class ProduceHandler(
    BatchSender sender,
    ProducerSpread spread,
    TransactionRequests transactions,
    LimitMonitor limits,
    KnownNames names,
    TimeProvider time)
{
    /// <summary>What became of each batch; null where the producer does not want to know.</summary>
    /// <exception cref="KafkaFormatException">A batch has failed that the producer wants no answer for.</exception>
    public async Task<ProduceResponse?> AnswerAsync(ProduceRequest request, KafkaCall call, PartitionQueues queues)
    {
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
                results[i] = results[i] with { ErrorMessage = names.Text.WithNamesAndOffsets(message) };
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
