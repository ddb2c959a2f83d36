using System.Collections.Concurrent;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>What librdkafka reports to a framework that restarts its consumer at any error.</summary>
[Collection(nameof(RunsAlone))]
public sealed class FrameworkTests(KafkaCluster fixture) : IClassFixture<KafkaCluster>
{
    private const string Topic = "orders";

    [Fact, Tier(Tier.Nightly)]
    public async Task A_spare_consumer_and_an_idle_producer_get_keepalives_and_report_no_error()
    {
        await fixture.Cluster.RunAsync(new CreateTopic(Topic, 1));
        await using var gateway = await ExtraGateway.StartAsync(fixture.Cluster, ("Kafka__MaxIdleMs", "5000"));
        await using var one = new RestartingConsumer($"{gateway.Kafka}", Topic);
        await using var other = new RestartingConsumer($"{gateway.Kafka}", Topic);
        var (errors, keepAlives) = (new ConcurrentQueue<Error>(), 0);
        var config = new ProducerConfig { BootstrapServers = $"{gateway.Kafka}", StatisticsIntervalMs = 200 };
        using var producer = new ProducerBuilder<Null, string>(config)
            .SetErrorHandler((_, e) => errors.Enqueue(e))
            .SetStatisticsHandler((_, json) => Volatile.Write(ref keepAlives, RestartingConsumer.KeepAlivesOf(json)))
            .Build();
        await producer.ProduceAsync(Topic, new() { Value = "first" });

        await UntilAsync(
            "the producer and the spare consumer have had three keepalives, or an error",
            () => (Volatile.Read(ref keepAlives) >= 3 && Math.Max(one.KeepAlives, other.KeepAlives) >= 3) || !errors.IsEmpty);

        await producer.ProduceAsync(Topic, new() { Value = "second" });
        await UntilAsync("the second message is committed", () => one.Committed.Concat(other.Committed).Contains("second"));
        Assert.Empty(errors);
        Assert.Empty(one.Restarts.Concat(other.Restarts));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task With_the_pairs_name_only_the_loss_of_the_primary_restarts_a_consumer_and_no_transaction_hangs()
    {
        var folder = Directory.CreateTempSubdirectory("baton-pair-name-");
        var name = LocalPairName.Own();
        await using (var pair = await TwoClusters.StartAsync(
            folder.FullName,
            o => o with { Nodes = 1, Channels = 1, KafkaPort = 0, PairName = name.Address, StartTimeout = TwoClusters.Patience },
            default))
        await using (name)
        {
            await pair.A.RunAsync(new CreateTopic(Topic, 1));
            await Mirroring.AttachAsync(pair.A, pair.B, default);
            name.Follow(pair.A, pair.B);
            await FollowAsync($"{name.Address}", pair.A, pair.B);
            await Task.WhenAll(pair.A.KillEverythingAsync(), pair.B.KillEverythingAsync());
        }

        folder.Delete(recursive: true);
    }

    private static async Task FollowAsync(string name, LocalCluster a, LocalCluster b)
    {
        await b.KillGatewayAsync();
        await using var consumer = new RestartingConsumer(name, Topic);
        var config = new ProducerConfig
        {
            BootstrapServers = name,
            TransactionalId = "writer",
            MetadataRecoveryStrategy = MetadataRecoveryStrategy.None,
            ReconnectBackoffMaxMs = 1_000,
        };
        using var producer = new ProducerBuilder<Null, string>(config).SetLogHandler((_, _) => { }).Build();
        using var input = new ConsumerBuilder<Ignore, Ignore>(new ConsumerConfig { GroupId = "input" }).Build();
        await Task.Run(() => producer.InitTransactions(TwoClusters.Patience));
        await TransactAsync("without a secondary");
        Assert.Empty(consumer.Restarts);

        await b.StartGatewayAsync(default);
        await TwoClusters.AppliedAsync(a, Mirroring.Update(a, b, maxLagMs: 0), default);
        await Mirroring.UntilAsync(a, "has RPO 0", status => status.Sync == SyncPhase.On, default);
        await Mirroring.UntilAsync(b, "would lose nothing", status => status.Cut?.Mode == PromotionMode.Lossless, default);
        await a.KillEverythingAsync();
        await TwoClusters.AppliedAsync(b, TwoClusters.ForceUpdate(b), default);
        await TransactAsync("promoted");
        await TransactAsync("promoted again");
        consumer.Restarts.Clear();

        await Mirroring.RestartAsync(a, default);
        await Mirroring.AttachAsync(b, a, default);
        await TransactAsync("attached");
        await Mirroring.SwitchOverAsync(b, a, default);
        await TransactAsync("switched over");
        Assert.Empty(consumer.Restarts);

        async Task TransactAsync(string order)
        {
            await Task.Run(() =>
            {
                producer.BeginTransaction();
                producer.Produce(Topic, new() { Value = order });
                producer.SendOffsetsToTransaction([new(Topic, 0, 1)], input.ConsumerGroupMetadata, TwoClusters.Patience);
                producer.CommitTransaction(TwoClusters.Patience);
            });
            await UntilAsync($"the consumer commits \"{order}\"", () => consumer.Committed.Contains(order));
        }
    }

    private static Task UntilAsync(string what, Func<bool> holds) => MirrorClient.UntilAsync(what, () => Task.FromResult(holds()));
}
