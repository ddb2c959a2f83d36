using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>A message and its partition.</summary>
internal readonly record struct Addressed(string Topic, int Partition, Message Message);

/// <summary>
/// A producer that works as kafkajs does. A send is one request for all its partitions, and sends take turns. If any partition fails, the
/// sequences of all are taken back, and go to whichever send has the next turn. A retry has new timestamps, and a send gives up.
/// </summary>
internal sealed class SendProducer(KafkaClient client, ProducerId? id, int retries)
{
    private readonly Dictionary<(string Topic, int Partition), int> _sequences = [];
    private Task _turn = Task.CompletedTask;

    /// <summary>A request has failed with a retriable error, so a partition may have records with a sequence that was taken back.</summary>
    public bool HasRolledBack { get; private set; }

    /// <summary>Sends messages to distinct partitions, and returns a report for each.</summary>
    /// <exception cref="IOException">The last retry has failed, or an error is not retriable.</exception>
    public async Task<Delivery[]> SendAsync(IReadOnlyList<Addressed> messages)
    {
        for (var failures = 0; ; failures++)
        {
            try
            {
                foreach (var message in messages)
                {
                    await client.LeaderAsync(message.Topic, message.Partition);
                }

                var leader = await client.LeaderAsync(messages[0].Topic, messages[0].Partition);
                var attempt = AttemptAsync(_turn, leader, messages);
                _turn = attempt;
                return await attempt;
            }
            catch (IOException e) when (failures < retries && e is not KafkaException { IsRetriable: false })
            {
                await client.BackOffAsync(e, failures);
            }
        }
    }

    private async Task<Delivery[]> AttemptAsync(Task previous, KafkaConnection leader, IReadOnlyList<Addressed> messages)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ProduceTopic[] topics = [.. messages.GroupBy(m => m.Topic, BatchOf, (name, batches) => new ProduceTopic(name, [.. batches]))];
        try
        {
            var request = new ProduceRequest(null, Acks: -1, (int)client.RequestTimeout.TotalMilliseconds, topics);
            var response = await leader.CallAsync<ProduceResponse>(request, client.RequestTimeout);
            var results = messages
                .Select(m => response.Topics.Single(t => t.Name == m.Topic).Partitions.Single(p => p.Index == m.Partition)).ToList();
            if (results.Find(result => result.Error != KafkaError.None) is { } failed)
            {
                throw new KafkaException(failed.Error, $"at {leader.Host}: {failed.ErrorMessage}");
            }

            foreach (var (topic, partition, _) in messages)
            {
                _sequences[(topic, partition)] = _sequences.GetValueOrDefault((topic, partition)) + 1;
            }

            return [.. results.Select(result => new Delivery(result.BaseOffset, client.Cluster.RegionOf(leader)))];
        }
        catch (IOException e) when (e is not KafkaException { IsRetriable: false })
        {
            HasRolledBack = true;
            throw;
        }
    }

    private ProducePartition BatchOf(Addressed m) => new(m.Partition, Batches.Write(
        [m.Message], client.Process.GetUtcNow(), id, _sequences.GetValueOrDefault((m.Topic, m.Partition)), isTransactional: false));
}
