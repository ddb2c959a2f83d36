using System.Net;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Connections that leak, idle or never log in.</summary>
public sealed class ConnectionLimitTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan AfterGrace = TimeSpan.FromSeconds(3);
    private static readonly ApiVersionsRequest Versions = new("test", "1");

    [Fact]
    public Task Leaked_connections_stay_below_the_file_descriptors_are_reported_and_keep_nobody_out()
    {
        var log = new List<string>();
        return KafkaScenario.RunAsync(KafkaScenario.Smallest with { OnLog = log.Add }, async s =>
        {
            await s.CreateTopicAsync("t");
            s.Gateway.FileDescriptors = 512;

            var leaked = await LeakAsync(s, s.Gateway, Server.KafkaPort, 150);
            await s.Cluster.AdvanceAsync(AfterGrace);

            Assert.Equal(111, leaked.Count(IsOpen));
            Assert.Single(log, line => line.Contains("512 file descriptors (ulimit -n), too few for Kafka:Max", StringComparison.Ordinal));
            var metrics = PrometheusText.Parse(await s.Gateway.ScrapeAsync());
            Assert.Equal(39, metrics.Value("baton_limit_rejections_total", ("limit", "kafka_connections")));
            Assert.Equal(1, metrics.Value("baton_limit_usage_ratio", ("limit", "kafka_connections")));
            Assert.Contains("kafka_connections of 112", (await s.Cluster.Operator.RunAsync("status")).Output, StringComparison.Ordinal);
            Assert.Equal(KafkaError.None, await s.Client.ProduceAsync("t"));
            using var late = await s.ConnectAsync();
            Assert.Equal(KafkaError.None, await late.ProduceAsync("t"));

            leaked.ForEach(socket => socket.Dispose());
            await s.Cluster.ExpectEventuallyAsync("status", text: "All is well");
        });
    }

    [Fact]
    public Task At_the_limit_a_client_that_has_logged_in_stays_and_one_that_only_talks_is_replaced() =>
        KafkaScenario.RunAsync(["Kafka:MaxConnections=2"], async s =>
        {
            using var talker = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);
            await Assert.ThrowsAsync<IOException>(() => s.ConnectAsync());
            await s.Cluster.AdvanceAsync(AfterGrace);
            Assert.Empty(await talker.ErrorsAsync(Versions));

            using var second = await s.ConnectAsync();
            await s.Cluster.AdvanceAsync(AfterGrace);
            await Assert.ThrowsAsync<IOException>(() => s.ConnectAsync());

            Assert.Equal((true, false, false), (talker.IsClosed, second.IsClosed, s.Client.IsClosed));
            second.Dispose();
            await s.Cluster.AdvanceAsync(Moment);
            using var third = await s.ConnectAsync();
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("gateway_connections")]
    [InlineData("node_connections")]
    public Task A_full_http_listener_replaces_unused_connections_and_none_with_a_request(string limit) =>
        KafkaScenario.RunAsync(["Gateway:MaxConnections=20", "Node:MaxConnections=20"], async s =>
        {
            var server = limit == "node_connections" ? s.Node : s.Gateway;
            var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var slow = Tap.Intercept(server, "GET /slow", ResponseFaults.DelayUntil(release.Task));
            var busy = (await LeakAsync(s, server, Server.HttpPort, 1))[0];
            await busy.WriteAsync("GET /slow HTTP/1.1\r\nHost: test\r\n\r\n"u8.ToArray());
            await s.Cluster.UntilAsync("the request has arrived", () => slow.Count == 1);
            var first = await LeakAsync(s, server, Server.HttpPort, 30);
            await s.Cluster.AdvanceAsync(AfterGrace);

            var second = await LeakAsync(s, server, Server.HttpPort, 30);
            await s.Cluster.AdvanceAsync(AfterGrace);

            Assert.Equal((true, 0), (IsOpen(busy), first.Count(IsOpen)));
            Assert.InRange(second.Count(IsOpen), 1, 19);
            Assert.True((await server.GetAsync<string>("health")).IsSuccess);
            await s.Cluster.ExpectEventuallyAsync("status", exitCode: 1, text: $"{limit} of 20");
            release.SetResult();
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_connection_is_closed_a_timeout_after_its_last_response_and_not_during_a_request() =>
        KafkaScenario.RunAsync(["Kafka:MaxIdleMs=10000"], async s =>
        {
            await s.CreateTopicAsync("t");
            var began = s.Cluster.Now;
            var fetch = new FetchRequest(-1, 25_000, 1, 1_000, 0, 0, -1, [new("t", Guid.Empty, [new(0, -1, 0, -1, -1, 1_000)])], [], "");

            // The first fetch of a connection may return at once.
            while (s.Cluster.Now - began < TimeSpan.FromSeconds(20))
            {
                Assert.Empty(await s.Client.ErrorsAsync(fetch, FetchTopic.FirstVersionById - 1));
            }

            var respondedAt = s.Cluster.Now;
            await s.Client.Closed;

            Assert.InRange((s.Cluster.Now - respondedAt).TotalSeconds, 9.5, 10.5);
            Assert.Equal(1, PrometheusText.Parse(await s.Gateway.ScrapeAsync()).Value("baton_gateway_kafka_idle_timeouts_total"));
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("librdkafka", new[] { 200, 400 }, 600)]
    [InlineData("apache-kafka-java", new int[0], 200)]
    [InlineData("", new int[0], 200)]
    public Task Librdkafka_gets_keepalives_until_kafka_would_close_its_connection(string software, int[] keepAlivesAt, int closedAt) =>
        KafkaScenario.RunAsync(["Kafka:MaxIdleMs=200000"], async s =>
        {
            using var client = await s.ConnectAsync(new() { Software = software });
            var began = s.Cluster.Now;

            await client.Closed;

            Assert.Equal(keepAlivesAt, client.KeepAlives.Select(at => (int)Math.Round((at - began).TotalSeconds)));
            Assert.Equal(closedAt, Math.Round((s.Cluster.Now - began).TotalSeconds));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_connection_that_asks_every_five_minutes_or_so_stays_open_and_is_never_silent_for_four() =>
        KafkaScenario.RunAsync(["Kafka:MaxIdleMs=200000"], async s =>
        {
            using var client = await s.ConnectAsync(new() { Software = "confluent-kafka-dotnet" });
            for (var refresh = 1; refresh <= 2; refresh++)
            {
                var began = s.Cluster.Now;
                await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(330));

                Assert.Equal((refresh, 200), (client.KeepAlives.Count, Math.Round((client.KeepAlives[^1] - began).TotalSeconds)));
                Assert.Empty(await client.ErrorsAsync(new MetadataRequest([])));
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Librdkafka_gets_no_keepalive_before_its_login() => KafkaScenario.RunAsync(["Kafka:MaxIdleMs=10000"], async s =>
    {
        using var client = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);
        Assert.Empty(await client.ErrorsAsync(new ApiVersionsRequest("librdkafka", "2.16.0")));

        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(11));

        Assert.Equal((true, 0), (client.IsClosed, client.KeepAlives.Count));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Both_kafka_listeners_share_one_limit() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { HasPairName = true, Settings = ["Kafka:MaxConnections=2"] }, async s =>
        {
            using var second = await s.Cluster.ConnectByPairNameAsync();

            await Assert.ThrowsAsync<IOException>(() => s.ConnectAsync());
            await Assert.ThrowsAsync<IOException>(() => s.Cluster.ConnectByPairNameAsync());
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Requests_without_a_login_do_not_keep_a_connection_open() => KafkaScenario.RunAsync(["Kafka:MaxIdleMs=10000"], async s =>
    {
        using var silent = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);
        using var talker = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);

        for (var i = 0; i < 4; i++)
        {
            Assert.Empty(await talker.ErrorsAsync(Versions));
            Assert.Empty(await s.Client.ErrorsAsync(Versions));
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        }

        Assert.Equal((true, true, false), (silent.IsClosed, talker.IsClosed, s.Client.IsClosed));
    });

    private static bool IsOpen(VirtualSocket socket) => !socket.Closed.IsCompleted;

    private static async Task<List<VirtualSocket>> LeakAsync(KafkaScenario s, Server server, int port, int count)
    {
        var (transport, address) = (s.Cluster.Network.TransportOf(s.Cluster.Test), new DnsEndPoint(server.Host, port));
        var sockets = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => transport.ConnectAsync(address, default).AsTask()));
        return [.. sockets.Cast<VirtualSocket>()];
    }
}
