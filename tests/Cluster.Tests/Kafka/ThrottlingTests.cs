using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Gateway.Access.Quotas;
using Baton.Kafka.Messages;
using Microsoft.Extensions.DependencyInjection;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>What a quota does to clients, which here ignore their throttle times.</summary>
public sealed class ThrottlingTests
{
    internal const string App = "app";

    private const int Rate = 10_000, Seconds = 60;

    internal static readonly FetchRequest Fetch =
        new(-1, 500, 1, 1 << 20, 0, 0, -1, [new("t", Guid.Empty, [new(0, -1, 0, -1, -1, 1 << 20)])], [], "");

    private static readonly Quota OfProducer = new(Quota.Produce, null, App, Rate), OfConsumer = OfProducer with { Key = Quota.Consume };

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1, false)]
    [InlineData(4, false)]
    [InlineData(4, true)]
    public Task Producers_share_their_quota_even_if_they_reconnect(int connections, bool reconnects) => RunAsync(OfProducer, s =>
        AssertRateAsync(s, connections, reconnects, async client =>
        {
            Assert.Empty(await client.ErrorsAsync(Produce(Rate / 2)));
            return Rate / 2;
        }));

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1, false, Rate / 10)]
    [InlineData(12, false, Rate / 2)]
    [InlineData(1, true, Rate / 2)]
    [InlineData(2, false, Rate * 3 / 2)]
    public Task Consumers_share_theirs_whatever_they_ask_for(int connections, bool reconnects, int batchBytes) =>
        RunAsync(OfConsumer, async s =>
        {
            await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => s.Client.ErrorsAsync(Produce(batchBytes))));
            await AssertRateAsync(s, connections, reconnects, async client =>
            {
                var response = await client.CallAsync<FetchResponse>(Fetch, version: 7);
                return response.Topics.SelectMany(topic => topic.Partitions).Sum(partition => partition.Records.Length);
            });
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(3)]
    [InlineData(9)]
    public Task Pipelined_requests_without_acks_are_paced_and_outlast_their_connection(short version) => RunAsync(OfProducer, async s =>
    {
        using (var client = await ConnectAsync(s))
        {
            Enumerable.Range(0, 20).ToList().ForEach(_ => client.Send(Produce(Rate / 2) with { Acks = 0 }, version));
        }

        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.InRange((await s.Client.ListOffsetAsync("t")).Offset, 12, 15);
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(6));
        Assert.Equal(20, (await s.Client.ListOffsetAsync("t")).Offset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_response_has_the_throttle_time_for_which_the_connection_is_muted() =>
        RunAsync(OfProducer, async s =>
        {
            using var client = await ConnectAsync(s);
            var began = s.Cluster.Now;

            Assert.InRange((await client.CallAsync<ProduceResponse>(Produce(21 * Rate))).ThrottleMs, 18_000, 19_100);
            Assert.Equal(0, (await s.Client.CallAsync<ProduceResponse>(Produce(21 * Rate))).ThrottleMs);
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            await client.MetadataAsync("t");

            Assert.InRange((s.Cluster.Now - began).TotalSeconds, 19, 20);
            Assert.Equal(1, PrometheusText.Parse(await s.Gateway.ScrapeAsync())
                .Value("baton_gateway_throttled_requests_total", ("quota", Quota.Produce)));
        });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(0)]
    [InlineData(17)]
    public Task Librdkafka_gets_keepalives_while_it_is_muted(int sendsAfterSeconds) =>
        KafkaScenario.RunAsync(["Kafka:MaxIdleMs=20000"], async s =>
        {
            await s.CreateTopicAsync("t");
            await SetAsync(s, OfProducer);
            using var client = await s.ConnectAsync(new() { ClientId = App, Software = "librdkafka" });
            await client.ErrorsAsync(Produce(62 * Rate));
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(sendsAfterSeconds));
            var sentAt = s.Cluster.Now;

            var response = await client.CallAsync<ProduceResponse>(Produce(1), TimeSpan.FromSeconds(61));

            Assert.Equal(1, response.Topics[0].Partitions[0].BaseOffset);
            Assert.Equal([20, 40], client.KeepAlives.Take(2).Select(at => Math.Round((at - sentAt).TotalSeconds)));
        });

    [Theory]
    [ExtraData(false)]
    [InlineData(true)]
    public Task Another_muted_client_is_closed_at_the_idle_limit_and_its_next_connection_waits_for_the_rest(bool sendsAhead) =>
        KafkaScenario.RunAsync(["Kafka:MaxIdleMs=20000"], async s =>
        {
            await s.CreateTopicAsync("t");
            await SetAsync(s, OfProducer);
            using var client = await ConnectAsync(s);
            await client.ErrorsAsync(Produce(32 * Rate));
            var began = s.Cluster.Now;
            if (sendsAhead)
            {
                client.Send(Produce(1));
            }

            Assert.Null(await client.ReadAsync());
            Assert.InRange((s.Cluster.Now - began).TotalSeconds, 19.5, 20.5);
            using var next = await ConnectAsync(s);
            Assert.Equal(1, (await next.CallAsync<ProduceResponse>(Produce(1))).Topics[0].Partitions[0].BaseOffset);
            Assert.InRange((s.Cluster.Now - began).TotalSeconds, 29.5, 31);
        });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("removal")]
    [InlineData("raise")]
    [ExtraData("shutdown")]
    public Task A_wait_holds_no_memory_and_ends_within_seconds_of(string end) => RunAsync(OfProducer with { BytesPerSecond = 1 }, async s =>
    {
        using var muted = await ConnectAsync(s);
        await muted.ErrorsAsync(Produce(Rate));
        var waiting = muted.TryCallAsync<ProduceResponse>(Produce(Rate));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        Assert.Equal(0, s.Gateway.Services.GetRequiredService<BodyBudget>().UsedBytes);
        Assert.Equal(1, (await s.Client.ListOffsetAsync("t")).Offset);

        var (began, changed) = (s.Cluster.Now, OfProducer with { BytesPerSecond = end == "raise" ? 100 * Rate : null });
        await (end == "shutdown" ? s.Gateway.TerminateAsync() : SetAsync(s, changed));

        Assert.Equal(end != "shutdown", (await waiting)?.Topics[0].Partitions[0].BaseOffset > 0);
        Assert.InRange((s.Cluster.Now - began).TotalSeconds, 0, 3);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_request_whose_client_gives_up_is_neither_written_nor_counted() => RunAsync(OfProducer, async s =>
    {
        using KafkaConnection first = await ConnectAsync(s), second = await ConnectAsync(s);
        await first.ErrorsAsync(Produce(6 * Rate));

        await Assert.ThrowsAsync<IOException>(() => first.CallAsync<ProduceResponse>(Produce(2 * Rate), TimeSpan.FromSeconds(2)));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(4));

        var response = await second.CallAsync<ProduceResponse>(Produce(1));
        Assert.Equal(1, response.Topics[0].Partitions[0].BaseOffset);
        Assert.Equal(0, response.ThrottleMs);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_producer_does_not_wait_for_the_bytes_of_another() => RunAsync(OfProducer, async s =>
    {
        using KafkaConnection first = await ConnectAsync(s), second = await ConnectAsync(s);
        await first.ErrorsAsync(Produce(50 * Rate));

        var response = await second.CallAsync<ProduceResponse>(Produce(1), TimeSpan.FromSeconds(1));

        Assert.Equal(1, response.Topics[0].Partitions[0].BaseOffset);
        Assert.InRange(response.ThrottleMs, 47_000, 48_100);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_throttled_fetch_returns_at_once_and_empty_and_opens_no_session() => RunAsync(OfConsumer, async s =>
    {
        await s.Client.ErrorsAsync(Produce(50 * Rate));
        using KafkaConnection first = await ConnectAsync(s), second = await ConnectAsync(s);
        var opening = Fetch with { SessionEpoch = 0, MaxWaitMs = 20_000 };
        var session = (await first.CallAsync<FetchResponse>(opening, version: 12)).SessionId;

        var full = await second.CallAsync<FetchResponse>(opening, TimeSpan.FromSeconds(1), version: 12);
        var incremental = await first.CallAsync<FetchResponse>(
            opening with { SessionId = session, SessionEpoch = 1, Topics = [] }, TimeSpan.FromSeconds(1), version: 12);

        Assert.Equal((2_000, 0, 0), (full.ThrottleMs, full.SessionId, full.Topics.Count));
        Assert.Equal((2_000, session, 0), (incremental.ThrottleMs, incremental.SessionId, incremental.Topics.Count));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(5)]
    [InlineData(10)]
    public Task A_throttled_fetch_of_an_old_version_names_no_partition_and_so_no_false_watermark(short version) =>
        RunAsync(OfConsumer, async s =>
        {
            await s.Client.ErrorsAsync(Produce(50 * Rate));
            using var client = await ConnectAsync(s);
            await client.CallAsync<FetchResponse>(Fetch, version: version);

            var response = await client.CallAsync<FetchResponse>(Fetch, version: version);

            Assert.Equal(2_000, response.ThrottleMs);
            Assert.Empty(response.Topics);
        });

    [Fact]
    public Task Commands_name_the_throttled_clients_and_their_gateway_for_a_minute() => RunAsync(OfConsumer, async s =>
    {
        await s.Cluster.ExpectAsync("users quotas -c a", 0, "throttled nobody in the last minute. No other gateway was asked.");
        await s.Client.ErrorsAsync(Produce(9 * Rate));
        await new GroupMember(new KafkaClient(s.Cluster, "reader", new() { ClientId = App }), "readers", "t").JoinAsync();
        await new GroupMember(new KafkaClient(s.Cluster, "other", new() { ClientId = "other" }), "others", "t").JoinAsync();
        using var client = await ConnectAsync(s);
        await client.CallAsync<FetchResponse>(Fetch, version: 12);
        await client.CallAsync<FetchResponse>(Fetch, version: 12);

        const string who = "client id app of user ANONYMOUS";
        await s.Cluster.ExpectAsync("users quotas -c a", 0, $"throttled: {who}");
        await s.Cluster.ExpectAsync("users quotas --json -c a", 0, "throttleMs");
        await s.Cluster.ExpectAsync("groups describe readers --json -c a", 0, "throttleMs");
        await s.Cluster.ExpectAsync("status -c a", 0, $"Throttled: {who}");
        var groups = await s.Cluster.ExpectAsync("groups -c a", 0, $"throttled: group readers, {who}");
        Assert.DoesNotContain("group others", groups, StringComparison.Ordinal);

        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(63));
        await s.Cluster.ExpectAsync("users quotas -c a", 0, "throttled nobody");
        Tap.Reject(s.Gateway, "GET /status/throttled", new ApiError(ApiErrorCode.NotFound, "no path"));
        await s.Cluster.ExpectAsync("users quotas -c a", 0, "Who is throttled is unknown.");
        await s.Cluster.ExpectAsync("groups -c a");
    });

    [Fact]
    public Task The_list_of_throttled_clients_is_bounded_needs_a_right_and_follows_a_change() =>
        RunAsync(OfProducer with { ClientId = Quota.Default }, async s =>
        {
            await s.AddUserAsync("ann", KafkaUsers.OnTopic("ann", AclOperation.All, "t"));
            var throttles = s.Gateway.Services.GetRequiredService<Throttles>();
            for (var id = 0; id <= ThrottledClients.MaxClients; id++)
            {
                var client = new QuotaClient(Quota.Produce, "bob", $"{id}");
                throttles.Report(client, throttles.Find(client)!, TimeSpan.FromSeconds(1));
            }

            var view = (await s.Gateway.GetAsync<ThrottledView>("status/throttled")).Value;
            Assert.Equal((ThrottledClients.MaxClients, false), (view.Clients.Count, view.IsComplete));
            var asUser = await s.Http.ExchangeAsync<string>(
                HttpMethod.Get,
                s.Gateway.Host,
                "status/throttled",
                null,
                headers => headers.Add("Authorization", TestUsers.Basic("ann", KafkaUsers.Password)));
            asUser.AssertProblem(ApiErrorCode.Forbidden);

            await SetAsync(s, new Quota(Quota.Produce, null, Quota.Default));
            Assert.Empty((await s.Gateway.GetAsync<ThrottledView>("status/throttled")).Value.Clients);
        });

    [Fact]
    public Task A_user_has_one_usage_and_a_default_has_a_bounded_number() => RunAsync(OfProducer with { ClientId = "" }, async s =>
    {
        await SetAsync(s, new Quota(Quota.Produce, "ann", null, Rate));
        var throttles = s.Gateway.Services.GetRequiredService<Throttles>();

        Assert.Same(Find("ann", "x"), Find("ann", "y"));
        Assert.Same(Find("bob", "x"), Find("eve", "x"));
        Assert.NotSame(Find("bob", "x"), Find("bob", "y"));

        Enumerable.Range(0, Throttles.MaxUsages + 10).ToList().ForEach(id => Find("bob", $"{id}").Record(Rate));
        Assert.Same(Find("bob", "late"), Find("bob", "later"));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.NotSame(Find("bob", "late"), Find("bob", "later"));

        QuotaUsage Find(string user, string clientId) => throttles.Find(new(Quota.Produce, user, clientId))!;
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Quota.Produce)]
    [InlineData(Quota.Consume)]
    public Task A_user_over_its_quota_gets_429_or_waits_over_HTTP_and_the_secret_does_not(string key) =>
        RunAsync(new Quota(key, Quota.Default, null, Rate), async s =>
        {
            const string path = "topics/t/partitions/0/messages";
            await s.AddUserAsync("ann", KafkaUsers.OnTopic("ann", AclOperation.All, "t"));
            var messages = new { Messages = new[] { new { Value = new byte[9 * Rate] } } };
            Assert.True((await s.Gateway.PostAsync<string>(path, messages)).IsSuccess);
            Assert.True((await s.Gateway.PostAsync<string>(path, messages)).IsSuccess);
            var began = s.Cluster.Now;

            Assert.True((await CallAsync()).IsSuccess);
            (await CallAsync()).AssertProblem(ApiErrorCode.Overloaded);
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(8));
            Assert.True((await CallAsync()).IsSuccess);
            Assert.InRange((s.Cluster.Now - began).TotalSeconds, 10, 11);

            Task<Response<string>> CallAsync() => s.Http.ExchangeAsync<string>(
                key == Quota.Produce ? HttpMethod.Post : HttpMethod.Get,
                s.Gateway.Host,
                key == Quota.Produce ? path : $"{path}?offset=1",
                key == Quota.Produce ? messages : null,
                headers => headers.Add("Authorization", TestUsers.Basic("ann", KafkaUsers.Password)));
        });

    [Fact]
    public Task The_matches_of_a_search_count_as_read() => RunAsync(new Quota(Quota.Consume, "ann", null, Rate), async s =>
    {
        await s.AddUserAsync("ann", KafkaUsers.OnTopic("ann", AclOperation.Read, "t"));
        await s.Client.ErrorsAsync(Produce(9 * Rate));

        Assert.True((await SearchAsync()).IsSuccess);
        (await SearchAsync()).AssertProblem(ApiErrorCode.Overloaded);

        Task<Response<string>> SearchAsync() => s.Http.ExchangeAsync<string>(
            HttpMethod.Get,
            s.Gateway.Host,
            "topics/t/search?key=k",
            null,
            headers => headers.Add("Authorization", TestUsers.Basic("ann", KafkaUsers.Password)));
    });

    internal static Task RunAsync(Quota quota, Func<KafkaScenario, Task> test) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await SetAsync(s, quota);
        await test(s);
    });

    private static async Task SetAsync(KafkaScenario s, Quota quota)
    {
        Assert.True((await s.Http.SendAsync<MetadataCommandsResponse>("metadata/quotas", new AlterQuotasRequest([quota]))).IsSuccess);
        await s.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100));
    }

    private static Task<KafkaConnection> ConnectAsync(KafkaScenario s) => s.ConnectAsync(new() { ClientId = App });

    internal static ProduceRequest Produce(int bytes)
    {
        var batch = Batches.Write([new(-1, "k", new string('v', bytes))], VirtualClock.Start, null, sequence: 0, isTransactional: false);
        return new ProduceRequest(null, -1, 30_000, [new("t", [new(0, batch)])]);
    }

    private static async Task AssertRateAsync(KafkaScenario s, int connections, bool reconnects, Func<KafkaConnection, Task<int>> moveAsync)
    {
        var end = s.Cluster.Now + TimeSpan.FromSeconds(Seconds);
        var moved = await Task.WhenAll(Enumerable.Range(0, connections).Select(async _ =>
        {
            var total = 0;
            while (s.Cluster.Now < end)
            {
                using var client = await ConnectAsync(s);
                do
                {
                    var bytes = await moveAsync(client);
                    total += s.Cluster.Now < end ? bytes : 0;
                    await s.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100));
                }
                while (!reconnects && s.Cluster.Now < end);
            }

            return total;
        }));

        Assert.InRange(moved.Sum(), 0.9 * Rate * Seconds, 1.1 * Rate * Seconds);
        Assert.InRange(moved.Min(), moved.Average() / 2, moved.Average());
    }
}
