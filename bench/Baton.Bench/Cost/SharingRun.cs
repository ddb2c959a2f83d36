using System.Diagnostics;
using Baton.Bench.Kafka;
using Baton.Bench.Promotion;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.Bench.Cost;

/// <summary>What an application gets with many small topics, and beside others. All clients have librdkafka's defaults.</summary>
internal sealed class SharingRun(LocalCluster cluster, CallCounter counter, CostPlan plan, CancellationToken ct)
{
    private const int LightRate = 100, BulkPartitions = 12, ColdPartitions = 200, BacklogRate = 10_000;

    private static readonly Application Bulk = new("bulk", "a producer at full speed") { IsBulk = true };

    private int _topics;
    private bool _hasFailed;

    private ClientConfig Client => KafkaClients.Config(cluster, gateway: null);

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(CostPlan plan, bool measuresQuotas, CancellationToken ct)
    {
        var folder = Directory.CreateTempSubdirectory("baton-bench-").FullName;
        var storageLog = Path.Combine(folder, "requests");
        Environment.SetEnvironmentVariable(Idle.IdleBench.StorageLogVariable, storageLog);
        plan.Say($"Starting a cluster: {plan.Conditions}, librdkafka {Library.VersionString}. After a failure its logs stay in {folder}.");
        await using (var machine = await LocalMachine.StartAsync(folder, ["a"], keepData: false, plan.Conditions.Storage, ct))
        {
            var cluster = (await ReplicatedTopic.StartAsync(machine, "a", 1, o => plan.Apply(machine, o), ct)).Cluster;
            var run = new SharingRun(cluster, new CallCounter(cluster, storageLog), plan, ct);
            if (measuresQuotas)
            {
                await run.MeasureQuotasAsync();
            }
            else
            {
                await run.MeasureSmallTopicsAsync();
                await run.MeasureNeighboursAsync();
            }

            await cluster.KillEverythingAsync();
            if (run._hasFailed)
            {
                return 1;
            }
        }

        Directory.Delete(folder, recursive: true);
        return 0;
    }

    private static List<TopicPartitionOffset> Starts(IEnumerable<TopicPartition> partitions) =>
        [.. partitions.Select(p => new TopicPartitionOffset(p, 0))];

    private async Task MeasureSmallTopicsAsync()
    {
        var large = await MedianAsync("1 topic of 120 partitions", await CreateAsync(1, 120), plan.Rate);
        foreach (var (topics, partitions) in new[] { (40, 3), (100, 1) })
        {
            CheckRatio(await MedianAsync($"{topics} topics of {partitions}", await CreateAsync(topics, partitions), plan.Rate), large, 1.5);
        }
    }

    private async Task MeasureNeighboursAsync()
    {
        var alone = await MedianAsync("an application alone", await CreateAsync(1, 3), LightRate);
        var cold = await CreateAsync(1, ColdPartitions);
        plan.Say($"a bulk producer alone, to {ColdPartitions} partitions");
        var middle = DateTime.UtcNow + plan.Counted / 2;
        await BesideBulkAsync([cold], () => Task.Delay(plan.WarmUp + plan.Counted, ct));

        List<TopicPartition[]> history = [];
        foreach (var count in new[] { 1, 4 })
        {
            var (light, heavy) = (await CreateAsync(1, 3), (await CreateAsync(count, BulkPartitions)).Chunk(BulkPartitions).ToList());
            await BesideBulkAsync(heavy, async () => CheckRatio(await MedianAsync($"beside {count} bulk", light, LightRate), alone, 3));
            history.AddRange(heavy);
        }

        // The later loads have pushed those partitions out of the leader's memory.
        await ClientThread.RunAsync(() => LookUpByTime(cold, middle));
        await ClientThread.RunAsync(() => ReadBacklog(history[0]));

        var beside = await CreateAsync(1, 3);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var replays = Task.WhenAll(history.Select(topic => ClientThread.RunAsync(() => Replay(topic, stop.Token))));
        CheckRatio(await MedianAsync($"beside {history.Count} replays", beside, LightRate), alone, 3);
        await stop.CancelAsync();
        await replays;
    }

    private async Task MeasureQuotasAsync()
    {
        var alone = await MedianAsync("an application alone", await CreateAsync(1, 3), LightRate);
        var (_, capacity) = await BesideFourAsync("beside 4 bulk");
        var quota = new Quota(Quota.Produce, ClientId: Bulk.Name, BytesPerSecond: (long)(capacity * 1e6 / 2));
        var request = ClusterClient.Json(new AlterQuotasRequest([quota]));
        _ = (await cluster.Client.NodeAsync<MetadataCommandsResponse>(
            cluster.Gateway, HttpMethod.Post, "metadata/quotas", request, asControlPlane: false, ct)).Value;
        var (limited, megabytes) = await BesideFourAsync($"beside 4 bulk that share a quota of {capacity / 2:0.0} MB/s");
        CheckRatio(limited, alone, 2);
        Require(Math.Abs(megabytes / (capacity / 2) - 1) <= 0.1, $"{megabytes:0.0} MB/s is not within 10% of the quota");

        async Task<(double Median, double Megabytes)> BesideFourAsync(string what)
        {
            var (light, heavy) = (await CreateAsync(1, 3), (await CreateAsync(4, BulkPartitions)).Chunk(BulkPartitions).ToList());
            var median = 0.0;
            var total = await BesideBulkAsync(heavy, async () => median = await MedianAsync(what, light, LightRate));
            return (median, total);
        }
    }

    private async Task<TopicPartition[]> CreateAsync(int topics, int partitions)
    {
        var names = Enumerable.Range(0, topics).Select(_ => $"topic-{_topics++:000}").ToList();
        MetadataCommand[] commands = [.. names.Select(name => new CreateTopic(name, partitions, ReplicatedTopic.Nodes))];
        var created = await ReplicatedTopic.SendAsync(cluster, commands, ct);
        await new ReplicatedTopic(cluster, created.Topics![0].TopicId, topics * partitions).InSyncAsync(ct);
        return [.. names.SelectMany(name => Enumerable.Range(0, partitions).Select(p => new TopicPartition(name, p)))];
    }

    /// <summary>The median acknowledgement of an idempotent producer, in milliseconds.</summary>
    private async Task<double> MedianAsync(string what, TopicPartition[] partitions, int rate)
    {
        using var producer = new NumberedProducer(Client, partitions, Application.Idempotent);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var producing = ClientThread.RunAsync(() => producer.Run(rate, stop.Token));
        await Task.Delay(plan.WarmUp, ct);
        await SavedBudget.SpendAsync(counter, plan.Conditions, ct);
        stop.CancelAfter(plan.Counted);
        producer.EndWarmUp();
        var began = DateTimeOffset.UtcNow;
        await producing;
        var bill = new StorageBill(await counter.StorageCallsAsync(began, DateTimeOffset.UtcNow, ct), partitions.Length, rate);
        await ClientThread.RunAsync(() => CheckOutput(producer));
        plan.Say($"{what}: median {producer.Latencies.Percentile(0.5):0} ms, p99 {producer.Latencies.Percentile(0.99):0} ms; "
            + $"{bill.CountedWrites:0} blob writes and {bill.Rate(CallKind.BlobRead):0} reads a second");
        return producer.Latencies.Percentile(0.5);
    }

    /// <returns>The MB a second of all bulk producers.</returns>
    private async Task<double> BesideBulkAsync(List<TopicPartition[]> topics, Func<Task> measure)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var clock = Stopwatch.StartNew();
        var rates = Task.WhenAll(topics.Select(topic => ClientThread.RunAsync(() =>
        {
            using var producer = new NumberedProducer(new ClientConfig(Client) { ClientId = Bulk.Name }, topic, Bulk);
            producer.Run(messagesPerSecond: 0, stop.Token);
            var megabytes = producer.Acknowledged / 1e6 * KafkaBench.MessageBytes / clock.Elapsed.TotalSeconds;
            CheckOutput(producer);
            return megabytes;
        })));
        try
        {
            await measure();
        }
        finally
        {
            await stop.CancelAsync();
        }

        plan.Say($"  bulk: {string.Join(" + ", (await rates).Select(rate => $"{rate:0.0}"))} MB/s");
        return (await rates).Sum();
    }

    private void Replay(TopicPartition[] partitions, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            ReadBack.Run(Client, Starts(partitions), ApplicationRun.Timeout, ct);
        }
    }

    private void LookUpByTime(TopicPartition[] partitions, DateTime time)
    {
        using var consumer = NewConsumer();
        var clock = Stopwatch.StartNew();
        consumer.OffsetsForTimes(partitions.Select(p => new TopicPartitionTimestamp(p, new Timestamp(time))), ApplicationRun.Timeout);
        plan.Say($"offsets by time of {partitions.Length} partitions: {clock.Elapsed.TotalSeconds:0.0} s");
    }

    /// <summary>A consumer that is slower than its fetches.</summary>
    private void ReadBacklog(TopicPartition[] partitions)
    {
        using var consumer = NewConsumer();
        consumer.Assign(Starts(partitions));
        var (read, clock) = (new int[partitions.Length], Stopwatch.StartNew());
        while (clock.Elapsed < plan.Counted)
        {
            if (read.Sum() > clock.Elapsed.TotalSeconds * BacklogRate)
            {
                Thread.Sleep(1);
            }
            else if (consumer.Consume(TimeSpan.FromSeconds(1)) is { } message)
            {
                read[message.Partition]++;
            }
        }

        plan.Say($"a backlog in {partitions.Length} partitions: {read.Min():N0} to {read.Max():N0} messages of each");
        Require(read.Min() > 0, "a partition was never read");
    }

    private IConsumer<Ignore, Ignore> NewConsumer() =>
        new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig(Client) { GroupId = "backlog" }).Build();

    private void CheckOutput(NumberedProducer producer)
    {
        producer.Flush();
        var output = ReadBack.Run(Client, Starts(producer.Partitions), ApplicationRun.Timeout, ct);
        var faults = (producer.Failed, output.Lost(producer.Sent, int.MaxValue), output.Duplicated, output.Reordered);
        Require(faults == default, $"{producer.Partitions[0].Topic}: failed, lost, duplicated, reordered: {faults}");
    }

    private void CheckRatio(double median, double reference, double most) =>
        Require(median <= most * reference, $"that is {median / reference:0.0} × {reference:0} ms, and misses the goal of {most} ×");

    private void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            plan.Say($"  {otherwise}");
            _hasFailed = true;
        }
    }
}
