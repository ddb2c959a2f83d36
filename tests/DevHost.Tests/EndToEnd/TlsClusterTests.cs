using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Http.Headers;
using Baton.Core.Metadata;
using Baton.DevHost.Chaos;
using Baton.DevHost.Chaos.Clients;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Chaos.Partitions;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>Two clusters of real processes with TLS everywhere.</summary>
[Collection(nameof(RunsAlone))]
public sealed class TlsClusterTests : IDisposable
{
    private static readonly TimeSpan Timeout = TwoClusters.Patience;

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-tls-").FullName;
    private readonly ConcurrentQueue<string> _kafkaErrors = new();
    private readonly LocalCertificates _certificates;
    private volatile bool _isMixed = true;

    public TlsClusterTests() => _certificates = LocalCertificates.Create(new DataFolder(_folder).Tls);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Tier(Tier.Nightly)]
    public async Task Clients_see_no_error_while_a_node_moves_to_TLS_certificates_are_swapped_and_a_leader_dies_and_all_is_mirrored()
    {
        await using var clusters = await TwoClusters.StartAsync(_folder, Options, default);
        var (a, b) = (clusters.A, clusters.B);
        Every.Item([a.ControlPlane, a.Gateway, a.NodeAddress(0), b.NodeAddress(0)], address => Assert.Equal("https", address.Scheme));
        Assert.Equal("http", a.NodeAddress(1).Scheme);
        await a.RunAsync(new CreateTopic("t", 1, 2));
        string[] channels = [.. a.Channels, "t-0"];
        await Mirroring.AttachAsync(a, b, default);
        await using var load = ClientLoad.Start(a, new ClientLoadOptions { Name = "tls", LongestPauseMs = 200 }, default);
        using var stop = new CancellationTokenSource();
        var produced = ProduceAsync(a, stop.Token);
        await load.MoreAsync(2, Timeout, default);
        await Topics.InSyncAsync(a, channels, 1, Timeout, default);

        _isMixed = false;
        await a.StopNodeAsync(1, default);
        await a.StartNodeAsync(1, default);
        Assert.Equal("https", a.NodeAddress(1).Scheme);
        await a.Client.WaitForNodesAsync(2, Timeout, default);
        await Topics.InSyncAsync(a, channels, 1, Timeout, default);

        var expiry = _certificates.Renew(TimeSpan.FromDays(30));
        await ReloadedAsync(a, expiry, (a.Gateway, "http"), (a.Gateway, "kafka"), (a.NodeAddress(0), "http"), (a.NodeAddress(1), "http"));
        await load.MoreAsync(2, Timeout, default);

        var leader = (await a.Client.RouteAsync(default)).Channels["t-0"].NodeId;
        await a.KillNodeAsync(a.NodeIndex(leader));
        await MirrorClient.UntilAsync(
            "the other node leads",
            async () => (await a.Client.RouteAsync(default)).Channels.GetValueOrDefault("t-0") is { } now && now.NodeId != leader);
        await load.MoreAsync(2, Timeout, default);
        await stop.CancelAsync();
        await load.FinishAsync(Timeout);
        var messages = await produced;

        Assert.Empty(await load.FindingsAsync(default));
        await Mirroring.EqualAsync(a, default);
        await TwoClusters.CaughtUpAsync(a, b, default);
        Assert.Equal(string.Join(' ', messages), await b.TextsAsync("t-0"));
        Assert.Equal(messages, await Task.Run(() => Consume(a, messages.Count)));
        Assert.Empty(_kafkaErrors);
        await Task.WhenAll(a.KillEverythingAsync(), b.KillEverythingAsync());
    }

    private static Dictionary<string, string> Settings(params (string Name, string Value)[] settings) =>
        settings.ToDictionary(s => s.Name, s => s.Value, StringComparer.Ordinal);

    private LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Tls = _certificates,
        Nodes = options.ClusterId == "a" ? 2 : 1,
        Channels = 1,
        ReplicationFactor = 2,
        KafkaPort = 0,
        NodeSettingsOf = index => index == 1 && _isMixed ? Settings(("Tls__CertificateFile", "")) : Settings(),

        // Longer than the gateway holds a request: only the report of a dead node makes the failover fast enough.
        AppSettings = Settings(("Failover__HeartbeatTimeoutMs", "120000")),
        GatewaySettings = Settings(("Gateway__HoldMs", "60000"), ("Gateway__AttemptTimeoutMs", "20000")),
        StartTimeout = Timeout,
    };

    private async Task ReloadedAsync(LocalCluster cluster, DateTimeOffset expiry, params (Uri Server, string Label)[] listeners)
    {
        using var trust = _certificates.LoadTrust();
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = trust.ClientOptions(), UseProxy = false });
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", cluster.Secrets.ClientSecret);
        foreach (var (server, label) in listeners)
        {
            var line = string.Create(CultureInfo.InvariantCulture, $"seconds{{certificate=\"{label}\"}} {expiry.ToUnixTimeSeconds()}\n");
            await MirrorClient.UntilAsync(
                $"{server} has reloaded its {label} certificate",
                async () => (await http.GetStringAsync(new Uri(server, "metrics"))).Contains(line, StringComparison.Ordinal));
        }
    }

    private ClientConfig KafkaOf(LocalCluster cluster) =>
        new() { BootstrapServers = $"{cluster.Kafka}", SecurityProtocol = SecurityProtocol.Ssl, SslCaLocation = _certificates.CaFile };

    private async Task<List<string>> ProduceAsync(LocalCluster cluster, CancellationToken stop)
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig(KafkaOf(cluster)) { EnableIdempotence = true })
            .SetErrorHandler((_, e) => _kafkaErrors.Enqueue($"producer: {e}"))
            .Build();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var messages = new List<string>();
        while (!stop.IsCancellationRequested && await pace.WaitForNextTickAsync(CancellationToken.None))
        {
            messages.Add($"m{messages.Count}");
            await producer.ProduceAsync("t", new Message<Null, string> { Value = messages[^1] }, CancellationToken.None);
        }

        return messages;
    }

    private List<string> Consume(LocalCluster cluster, int count)
    {
        var config = new ConsumerConfig(KafkaOf(cluster)) { GroupId = "reader", EnableAutoCommit = false };
        using var consumer = new ConsumerBuilder<Ignore, string>(config)
            .SetErrorHandler((_, e) => _kafkaErrors.Enqueue($"consumer: {e}"))
            .Build();
        consumer.Assign(new TopicPartitionOffset("t", 0, Offset.Beginning));
        return [.. Enumerable.Range(0, count).Select(_ => (consumer.Consume(Timeout) ?? throw new TimeoutException()).Message.Value)];
    }
}
