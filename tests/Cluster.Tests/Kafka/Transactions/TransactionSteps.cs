using Baton.Cluster.Tests.Harness.Clients;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Transactions;

/// <summary>The requests of one transactional producer, for the topic <c>t</c> and the group <c>g</c>.</summary>
internal sealed record TransactionSteps(string Id, ProducerId Producer)
{
    public const string Lookups = "POST /transactions/lookup";

    /// <summary>Asks for the next epoch of this producer.</summary>
    public InitProducerIdRequest Init => new(Id, 60_000, Producer.Id, Producer.Epoch);

    public AddOffsetsToTxnRequest AddOffsets => new(Id, Producer.Id, Producer.Epoch, "g");

    public EndTxnRequest Commit => new(Id, Producer.Id, Producer.Epoch, Committed: true);

    public EndTxnRequest Abort => Commit with { Committed = false };

    public static async Task<TransactionSteps> InitAsync(KafkaConnection client, string id = "app")
    {
        var response = await client.CallAsync<InitProducerIdResponse>(new InitProducerIdRequest(id, 60_000));
        Assert.Equal(KafkaError.None, response.Error);
        return new TransactionSteps(id, new(response.ProducerId, response.ProducerEpoch));
    }

    /// <summary>A new producer with an ongoing transaction in these partitions.</summary>
    public static async Task<TransactionSteps> BeginAsync(KafkaConnection client, params int[] partitions)
    {
        var steps = await InitAsync(client);
        await SucceedAsync(client, steps.Add(partitions));
        return steps;
    }

    /// <summary>Sends each request when the one before it has succeeded.</summary>
    public static async Task SucceedAsync(KafkaConnection client, params object[] requests)
    {
        foreach (var request in requests)
        {
            Assert.Empty(await client.ErrorsAsync(request));
        }
    }

    public AddPartitionsToTxnRequest Add(params int[] partitions) => new(Id, Producer.Id, Producer.Epoch, [new("t", partitions)]);

    public TxnOffsetCommitRequest CommitOffset(long offset) =>
        new(Id, "g", Producer.Id, Producer.Epoch, -1, "", null, [new("t", [new(0, offset)])]);

    /// <summary>One batch of many records for partition 0.</summary>
    public ProduceRequest ProduceMany(int sequence, int count)
    {
        var records = Enumerable.Range(0, count).Select(offset => RecordOf(sequence) with { Offset = offset });
        return new(Id, -1, 30_000, [new("t", [new(0, Batches.Write([.. records], Producer, sequence, isTransactional: true))])]);
    }

    /// <summary>One batch for each partition. Its number is its sequence.</summary>
    public ProduceRequest Produce(int sequence, params int[] partitions)
    {
        var batch = Batches.Write([RecordOf(sequence)], Producer, sequence, isTransactional: true);
        return new(Id, -1, 30_000, [new("t", [.. partitions.Select(partition => new ProducePartition(partition, batch))])]);
    }
}
