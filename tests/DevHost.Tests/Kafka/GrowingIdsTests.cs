using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Baton.Core.Metadata;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.EndToEnd;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>A producer that its window holds back, behind a TCP balancer.</summary>
[Collection(nameof(RunsAlone))]
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync of IAsyncLifetime.")]
public sealed class GrowingIdsTests() : OneCluster("growing-ids")
{
    private const int Partitions = 300;

    /// <summary>Gateways that disagree about a producer show it 16 ids for up to five minutes.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(6);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly TcpRelay _balancer = new();
    private readonly List<ChildProcess> _gateways = [];
    private volatile Uri[] _targets = [];
    private int _turn;

    protected override Conditions Conditions => new(Storage: null, PaceMs: 150);

    [Fact, Tier(Tier.Nightly)]
    public async Task Librdkafka_gets_64_ids_from_both_gateways_and_keeps_its_order()
    {
        _targets = [await StartGatewayAsync(), await StartGatewayAsync()];
        _balancer.Aim(_ => _targets[Interlocked.Increment(ref _turn) % _targets.Length]);
        await Cluster.RunAsync(new CreateTopic("wide", Partitions));
        using var producer = new Clients(_balancer.Address.Authority).Producer(c => c.EnableIdempotence = true);
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        using var stop = new CancellationTokenSource();
        var wrong = new ConcurrentQueue<string>();
        var load = ProduceAsync();

        try
        {
            await UntilBrokersAsync(64, timesInARow: 20);
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }

        Assert.Equal(0, producer.Flush(Timeout));
        Assert.Empty(wrong);

        // Each response also moves the producer's partitions.
        async Task UntilBrokersAsync(int count, int timesInARow)
        {
            using var timeout = new CancellationTokenSource(Timeout);
            var last = "";
            for (var times = 0; times < timesInARow && !load.IsFaulted; await Task.Delay(100))
            {
                Assert.False(timeout.IsCancellationRequested, $"The producer did not settle on {count} brokers. Last response: {last}");
                try
                {
                    var brokers = admin.GetMetadata("wide", RequestTimeout).Brokers.Count;
                    (times, last) = (brokers == count ? times + 1 : 0, $"{brokers} brokers");
                }
                catch (KafkaException e) when (e.Error is { IsLocalError: true, IsFatal: false })
                {
                    // The request's connection was closed, or its broker is no longer listed.
                    (times, last) = (0, e.Message);
                }
            }
        }

        async Task ProduceAsync()
        {
            for (var round = 0; !stop.IsCancellationRequested; await Task.Delay(300))
            {
                var offset = round++;
                for (var partition = 0; partition < Partitions; partition++)
                {
                    producer.Produce(new TopicPartition("wide", partition), Clients.Message("m"), report =>
                    {
                        // A retry has no offset if the next batch is acknowledged first (rd_kafka_dr_implicit_ack). That batch checks it.
                        if (report.Error.IsError || (report.Offset != offset && report.Offset != Offset.Unset))
                        {
                            wrong.Enqueue($"message {offset}: {report.TopicPartitionOffsetError}");
                        }
                    });
                }
            }
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_gateways.Select(g => g.DisposeAsync().AsTask()));
        await _balancer.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 1,
        Channels = 0,
        KafkaPort = 0,
        AppSettings = Settings(NoFalseFailovers),
        GatewaySettings = Settings(("Kafka__AdvertisedPort", $"{_balancer.Address.Port}")),
    };

    private async Task<Uri> StartGatewayAsync()
    {
        var gateway = Cluster.StartFurtherGateway(_gateways.Count + 2);
        _gateways.Add(gateway);
        return new Uri($"tcp://{await Cluster.KafkaOfAsync(gateway, default)}");
    }
}
