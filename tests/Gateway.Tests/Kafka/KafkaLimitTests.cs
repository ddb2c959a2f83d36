using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Answers;
using Baton.Edge.Limits;
using Baton.Gateway.Kafka;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>What a Kafka client, the log and the metrics of a gateway show at each limit.</summary>
public sealed class KafkaLimitTests : IDisposable
{
    private readonly LogLines _log = new();

    [Theory, Tier(Tier.Gate)]
    [InlineData(256 * 1024 * 1024, 100 * 1024 * 1024)]
    [InlineData(9_000_000, 9_000_000)]
    public async Task The_longest_request_is_served_and_a_longer_one_does_not_wait_for_memory(int budget, int longest)
    {
        const int HeaderBytes = 10;
        await using var gateway = await StartAsync(("Gateway:MaxRequestBytesInFlight", $"{budget}"));
        using var client = await RawClient.ConnectAsync(gateway.KafkaPort());

        // A version that is too new gets its response without a node.
        await client.SendAsync(KafkaApi.ApiVersionsKey, 5, 1, new byte[longest - HeaderBytes]);
        Assert.NotNull(await client.ReadAsync());
        await client.AnnounceAsync(longest + 1);

        Assert.Null(await client.ReadAsync());
        await AssertReportedAsync(gateway, Caps.KafkaRequestBytes with { Max = longest }, usage: 1);
    }

    [Fact]
    public async Task A_request_with_one_element_too_many_closes_its_connection()
    {
        await using var gateway = await StartAsync();
        using var client = await RawClient.ConnectAsync(gateway.KafkaPort());
        TopicPartitions[] topics = [.. Enumerable.Repeat(new TopicPartitions("t", []), (int)Caps.KafkaRequestElements.Max)];

        Assert.NotNull(await client.CallAsync(new ListPartitionReassignmentsRequest(0, topics)));
        Assert.Null(await client.CallAsync(new ListPartitionReassignmentsRequest(0, [.. topics, topics[0]])));

        await AssertReportedAsync(gateway, Caps.KafkaRequestElements, usage: 1);
    }

    [Fact]
    public void A_nodes_response_may_have_more_elements_than_a_request()
    {
        var (api, count) = (KafkaApi.Of<ListGroupsRequest>(), (int)Caps.KafkaRequestElements.Max + 1);
        var response = new ListGroupsResponse(0, KafkaError.None, [.. Enumerable.Repeat(new ListedGroup("g", "", ""), count)]);

        Assert.Equal(count, ((ListGroupsResponse)MessageCodec.ReadAnswer(api, MessageCodec.WriteBody(api, response))).Groups.Count);
    }

    [Fact]
    public async Task A_message_far_above_every_topics_limit_gets_an_error_and_not_a_closed_connection()
    {
        await using var gateway = await StartAsync();
        using var client = await RawClient.ConnectAsync(gateway.KafkaPort());

        var response = await client.AskAsync<ProduceRequest, ProduceResponse>(
            new(null, -1, 60_000, [new("t", [new(0, new byte[40_000_000])])]));

        Assert.Equal(KafkaError.MessageTooLarge, response.Topics[0].Partitions[0].Error);
        await AssertReportedAsync(gateway, Caps.BatchBytes with { Max = ChannelLimits.LargestKafkaBatchBytes });
    }

    [Fact]
    public async Task One_topic_change_too_many_is_rejected_and_the_others_finish()
    {
        await using var gateway = await StartAsync();
        var runner = gateway.Services.GetRequiredService<TopicChangeRunner>();
        var finish = new TaskCompletionSource<AdminResult>(TaskCreationOptions.RunContinuationsAsynchronously);

        Task<AdminResult>[] changes = [.. Enumerable.Range(0, (int)Caps.TopicChanges.Max + 1)
            .Select(i => runner.RunAsync($"t{i}", 300_000, (_, _) => finish.Task, null, CancellationToken.None))];
        finish.SetResult(AdminResult.Ok);

        Assert.Equal(KafkaError.PolicyViolation, Assert.Single(await Task.WhenAll(changes), r => r != AdminResult.Ok).Error);
        await AssertReportedAsync(gateway, Caps.TopicChanges, usage: 1);
    }

    [Fact]
    public void No_rejection_at_a_nodes_limit_becomes_a_retriable_error()
    {
        KafkaError[] permanent = [KafkaError.PolicyViolation, KafkaError.MessageTooLarge, KafkaError.InvalidRecord];
        Every.Item(Enum.GetValues<ApiErrorCode>(), code => Assert.Contains(
            Problems.ErrorOf(code.Status(), Problem.From(Caps.Channels.Exceeded(code, "full"))).ToException().ToKafka(), permanent));
    }

    public void Dispose() => _log.Dispose();

    private async Task<TestGateway> StartAsync(params (string Key, string Value)[] settings)
    {
        var gateway = await TestGateway.StartAsync([("Kafka:Port", "0"), .. settings]);
        gateway.Services.GetRequiredService<ILoggerFactory>().AddProvider(_log);
        return gateway;
    }

    private async Task AssertReportedAsync(TestGateway gateway, Limit limit, double usage = 0)
    {
        var metrics = PrometheusText.Parse(await gateway.MetricsAsync());
        Assert.Contains($"limit {limit.Name} of {limit.Max}:", Assert.Single(_log.Of<LimitMonitor>()), StringComparison.Ordinal);
        Assert.Equal(1, metrics.Value("baton_limit_rejections_total", ("limit", limit.Name)));
        Assert.Equal(usage, metrics.Value("baton_limit_usage_ratio", ("limit", limit.Name)), precision: 3);
    }
}
