using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>A delivery report.</summary>
/// <param name="Offset">Of the batch's first message; -1 for a duplicate whose offset the broker no longer knows.</param>
/// <param name="By">The region that acknowledged it.</param>
internal readonly record struct Delivery(long Offset, Region By)
{
    /// <summary>How often the batch was sent, if its producer counts that.</summary>
    public int? Attempts { get; init; }

    /// <summary>How many of those ended with the client's own timeout, or with a broken connection.</summary>
    public int AbandonedAttempts { get; init; }
}

/// <summary>
/// A producer that retries without end. After a failure it waits for the batches in flight, and sends again from its oldest, as Kafka's
/// clients do.
/// </summary>
internal sealed class Producer(KafkaClient client, ProducerId? id, string? transactionalId = null)
{
    private readonly Dictionary<(string Topic, int Partition), Lane> _lanes = [];

    /// <summary>A batch has failed for good, and the producer must be replaced.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>For each partition.</summary>
    public int MaxInFlight { get; init; } = id is null ? 1 : 5;

    /// <summary>An idempotent producer, or with <paramref name="transactionalId"/> a transactional one.</summary>
    public static async Task<(Producer Producer, ProducerId Id)> InitAsync(
        KafkaClient client, string? transactionalId = null, int transactionTimeoutMs = 30_000)
    {
        var request = new InitProducerIdRequest(transactionalId, transactionTimeoutMs);
        var id = await client.RetryAsync(async () =>
        {
            var response = transactionalId is null
                ? await client.CallControllerAsync<InitProducerIdResponse>(request)
                : await client.CallCoordinatorAsync<InitProducerIdResponse>(KafkaClient.TransactionKey, transactionalId, request);
            KafkaException.ThrowIf(response.Error);
            return new ProducerId(response.ProducerId, response.ProducerEpoch);
        });
        return (new Producer(client, id, transactionalId), id);
    }

    /// <summary>Batches of this partition that are not acknowledged yet.</summary>
    public int Backlog(string topic, int partition) => _lanes.GetValueOrDefault((topic, partition))?.Pending.Count ?? 0;

    /// <summary>Sends one batch.</summary>
    /// <exception cref="KafkaException">An error that the application sees.</exception>
    public Task<Delivery> SendAsync(string topic, int partition, params IReadOnlyList<Message> messages)
    {
        if (!_lanes.TryGetValue((topic, partition), out var lane))
        {
            lane = _lanes[(topic, partition)] = new Lane(topic, partition);
        }

        var bytes = Batches.Write(messages, client.Process.GetUtcNow(), id, lane.NextSequence, transactionalId is not null);
        var batch = new Batch(client.Options.Compresses ? Batches.Compress(bytes) : bytes);
        lane.NextSequence += messages.Count;
        lane.Pending.Add(batch);
        lane.Added.TrySetResult();
        if (lane.Sending.IsCompleted)
        {
            client.Cluster.Clock.Watch(lane.Sending = DrainAsync(lane));
        }

        return batch.Report.Task;
    }

    private async Task DrainAsync(Lane lane)
    {
        try
        {
            await client.RetryAsync(async () => await SendPendingAsync(lane, await client.LeaderAsync(lane.Topic, lane.Partition)));
        }
        catch (KafkaException fatal)
        {
            HasFailed = true;
            lane.Pending.ForEach(batch => batch.Report.SetException(fatal));
            lane.Pending.Clear();
        }
    }

    private async Task<bool> SendPendingAsync(Lane lane, KafkaConnection leader)
    {
        var inFlight = new Queue<(Batch Batch, Task Sent)>();
        while (lane.Pending.Count > 0 || inFlight.Count > 0)
        {
            var unsent = lane.Pending.Except(inFlight.Select(sent => sent.Batch)).Take(MaxInFlight - inFlight.Count).ToList();
            unsent.ForEach(batch => inFlight.Enqueue((batch, SendAsync(lane, batch, leader))));
            var oldest = inFlight.Peek().Sent;
            lane.Added = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await Task.WhenAny(oldest, lane.Added.Task);
            if (oldest.IsFaulted)
            {
                // The errors of later batches follow from this one.
                await Task.WhenAll(inFlight.Select(sent => sent.Sent)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (oldest.IsCompleted)
            {
                await inFlight.Dequeue().Sent;
            }
        }

        return true;
    }

    private async Task SendAsync(Lane lane, Batch batch, KafkaConnection leader)
    {
        var timeout = client.RequestTimeout;
        var request = new ProduceRequest(
            transactionalId, client.Options.Acks, (int)timeout.TotalMilliseconds, [new(lane.Topic, [new(lane.Partition, batch.Bytes)])]);
        var sentAt = client.Cluster.Now;
        batch.Attempts++;
        var result = (await leader.CallAsync<ProduceResponse>(request, timeout)).Topics[0].Partitions[0];
        if (result.Error != KafkaError.None)
        {
            // An error at about the request's timeout is that timeout, as the broker has measured it.
            batch.EarlyErrors += client.Cluster.Now - sentAt < timeout * 0.9 ? 1 : 0;
            throw new KafkaException(result.Error, $"{lane.Topic}-{lane.Partition} at {leader.Host}: {result.ErrorMessage}");
        }

        lane.Pending.Remove(batch);
        batch.Report.SetResult(new Delivery(result.BaseOffset, client.Cluster.RegionOf(leader))
        {
            Attempts = batch.Attempts,
            AbandonedAttempts = batch.Attempts - 1 - batch.EarlyErrors,
        });
    }

    private sealed class Batch(byte[] bytes)
    {
        public byte[] Bytes => bytes;

        public int Attempts { get; set; }

        /// <summary>Error responses before the request's timeout.</summary>
        public int EarlyErrors { get; set; }

        public TaskCompletionSource<Delivery> Report { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Lane(string topic, int partition)
    {
        public string Topic => topic;

        public int Partition => partition;

        public int NextSequence { get; set; }

        public List<Batch> Pending { get; } = [];

        public TaskCompletionSource Added { get; set; } = new();

        public Task Sending { get; set; } = Task.CompletedTask;
    }
}
