using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Kafka;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// Producers whose libraries send no name, and that give up. Their sends may fail, but what is acknowledged must be where they were told.
/// </summary>
/// <param name="cluster">Their cluster.</param>
/// <param name="ledger">Gets what they send and are told.</param>
/// <param name="topics">Picks their partitions.</param>
/// <param name="pauseAsync">Waits between two sends of a client.</param>
/// <param name="onProgress">Gets each acknowledged message.</param>
internal sealed class UnnamedProducers(
    TestCluster cluster, Ledger ledger, Topics topics, Func<KafkaClient, Task> pauseAsync, Action<string, Sent> onProgress)
{
    private const int MaxConcurrentSends = 3;

    private int _sends;

    /// <summary>The timeout is below <c>Kafka:HoldMs</c>, so a held request is also given up while it is in flight.</summary>
    public static ClientOptions Options { get; } =
        new() { Software = "", KeepsMetadataConnection = true, RequestTimeout = TimeSpan.FromSeconds(10) };

    /// <summary>Idempotent, with concurrent sends to several partitions each. After a sequence error it takes a new producer.</summary>
    public async Task RunKafkajsAsync(KafkaClient client)
    {
        while (client.Process.IsAlive)
        {
            var producer = new SendProducer(client, (await Producer.InitAsync(client)).Id, retries: 5);
            var (sends, isBroken) = (new List<Task>(), false);
            while (!isBroken)
            {
                await pauseAsync(client);
                sends.RemoveAll(send => send.IsCompleted);
                if (sends.Count < MaxConcurrentSends)
                {
                    sends.Add(SendOneAsync());
                    cluster.Clock.Watch(sends[^1]);
                }
            }

            async Task SendOneAsync()
            {
                // Concurrent sends have no order, so each is a producer of its own to the ledger.
                var name = $"{client.Name}.{_sends++}";
                (string Topic, int Index)[] partitions = [(Topics.Orders, client.Random.Next(2)), topics.PickPartition(client.Random)];
                var sent = partitions.Take(1 + client.Random.Next(2)).Distinct()
                    .Select(p => ledger.Send(name, isIdempotent: true, p.Topic, p.Index));
                if (await SendAsync(client, producer, [.. sent]) is KafkaException { IsRetriable: false } fatal)
                {
                    if (fatal.Error != KafkaError.OutOfOrderSequenceNumber || !(producer.HasRolledBack || ledger.HasLoss))
                    {
                        throw new ViolationException(Promise.OnceInOrder, $"{client.Name} has failed for good: {fatal.Message}");
                    }

                    isBroken = true;
                }
            }
        }
    }

    /// <summary>Without idempotence and without retries, as kafka-python 2.0 by default. All its messages are equal.</summary>
    public async Task RunSensorAsync(KafkaClient client)
    {
        var (producer, state) = (new SendProducer(client, id: null, retries: 0), ledger.Send(client.Name, false, Topics.Orders, 0));
        while (client.Process.IsAlive)
        {
            await pauseAsync(client);
            if (await SendAsync(client, producer, [state with { At = cluster.Now }]) is { } failure)
            {
                await client.BackOffAsync(failure, failures: 1);
            }
        }
    }

    /// <summary>Returns why the send has failed; null if it was acknowledged.</summary>
    private async Task<IOException?> SendAsync(KafkaClient client, SendProducer producer, Sent[] messages)
    {
        var reports = Array.ConvertAll(messages, sent => ledger.Expect(sent, topics));
        try
        {
            var deliveries = await producer.SendAsync([.. messages.Select(sent => new Addressed(sent.Topic, sent.Index, sent.Message))]);
            foreach (var (sent, report, delivery) in messages.Zip(reports, deliveries))
            {
                report(delivery);
                onProgress(client.Name, sent);
            }

            return null;
        }
        catch (IOException e)
        {
            cluster.Log.Write(client.Name, $"gave up {messages[0].Message.Value}: {e.Message}");
            return e;
        }
    }
}
