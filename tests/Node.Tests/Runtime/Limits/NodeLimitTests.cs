using System.Net.Http.Headers;
using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Bodies;
using Baton.Edge.Limits;
using Baton.Kafka.Records;
using Baton.Node.Http.PartitionApi;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Node.Tests.Runtime.Limits;

/// <summary>What the client, the log and the metrics of a whole node show at each limit.</summary>
public sealed class NodeLimitTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Messages = "channels/t-0/messages";
    private const string OneMessage = """{"messages":[{"payload":"YQ=="}]}""";
    private const string Transactions = "channels/t-0/transactions";
    private const ApiErrorCode Invalid = ApiErrorCode.InvalidArgument;
    private const ApiErrorCode TooLarge = ApiErrorCode.PayloadTooLarge;

    // Framing of one record with a value of about a megabyte, and of one with tens of them and a key of one byte.
    private const int RecordBytes = 11;
    private const int LargeRecordBytes = 14;

    private static readonly Dictionary<string, Case> Cases = new(StringComparer.Ordinal)
    {
        ["body"] = new(BodyLimits.Body, TooLarge, (node, n) => node.PostRawAsync(Messages, OneMessage.PadRight(n))),
        ["payload"] = new(Caps.MessageBytes, TooLarge, (node, n) => node.PostAsync(Messages, Append(1, n))),
        ["key"] = new(Caps.MessageKeyLength, Invalid, (node, n) => node.PostAsync(Messages, Append(1, 1, new string('k', n)))),
        ["messages"] = new(Caps.MessagesPerAppend, Invalid, (node, n) => node.PostAsync(Messages, Append(n, 1)), HasUsage: false),
        ["frames"] = new(Caps.MessagesPerAppend, Invalid, (node, n) => FramesAsync(node, Messages, Append(n, 1)), HasUsage: false),
        ["open transactions"] = new(Caps.HttpTransactions, ApiErrorCode.Overloaded, OpenTransactionsAsync),
        ["transaction"] = new(RequestLimits.Transaction, TooLarge, TransactionAsync),
        ["batch"] = new(Caps.BatchBytes, TooLarge, (node, n) => ProduceAsync(node, null, n - RecordBatch.HeaderBytes - RecordBytes)),
        ["uncompressed batch"] = new(BatchValidator.UncompressedBytes, TooLarge, CompactedAsync, HasUsage: false),
        ["commands"] = new(
            Caps.CommandsPerRequest,
            Invalid,
            (node, n) => CatalogueScene.SendAsync(node, [.. Enumerable.Range(0, n).Select(i => new CreateConsumerGroup($"g{i}"))]),
            HasUsage: false),
        ["configs"] = new(Caps.TopicConfigs, Invalid, (node, n) => CatalogueScene.SendAsync(
            node,
            new UpdateTopicConfig("t", Enumerable.Range(0, n).ToDictionary(i => $"k{i}", string? (_) => "v", StringComparer.Ordinal)))),
        ["ACLs in one request"] = new(Caps.Acls, Invalid, (node, n) => CatalogueScene.SendAsync(
            node, [.. Acls(n).Select(some => new CreateAcls(some))])),

        // The request and its 66 commands are objects too.
        ["JSON objects"] = new(
            RequestLimits.JsonObjects,
            Invalid,
            (node, n) => CatalogueScene.SendAsync(node, [.. Acls(n - 67).Select(some => new DeleteAcls(some))]),
            HasUsage: false),
    };

    public static TheoryData<string> CaseNames => [.. Cases.Keys];

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(CaseNames))]
    public async Task A_limit_accepts_its_value_and_one_more_is_rejected_logged_and_counted(string name)
    {
        var (limit, code, reachAsync, hasUsage) = Cases[name];
        using var log = new LogLines();
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var node = scene.Leader;
        node.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
        await CatalogueScene.WriteAsync(node, new CreateTopic("t", 1, 1));
        await node.LeadsAsync("t-0", 1);

        await TestNode.OkAsync<object>(reachAsync(node, (int)limit.Max));
        Assert.Equal(hasUsage ? 1 : 0, await MetricAsync(node, "baton_limit_usage_ratio", limit));
        var problem = await TestNode.ProblemAsync(reachAsync(node, (int)limit.Max + 1), code);

        Assert.Equal(limit.Name, problem.Limit);
        Assert.Contains($"limit {limit.Name} of {limit.Max}:", Assert.Single(log.Of<LimitMonitor>()), StringComparison.Ordinal);
        Assert.Equal(1, await MetricAsync(node, "baton_limit_rejections_total", limit));
    }

    [Fact]
    public async Task Kafka_transactions_do_not_count_towards_the_usage_of_HTTP_transactions()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var partition = (await TestProducer.CreateTopicAsync(scene, partitions: 1))[0];
        var producer = await new TestProducer(() => scene.Leader).InitAsync();
        await partition.WriteAsync(await producer.BeginAsync(0), "a=1");

        await TestNode.OkAsync<BeginTransactionResponse>(
            scene.Leader.PostAsync($"channels/{TestProducer.Topic}-0/transactions", new BeginTransactionRequest(60_000)));

        Assert.Equal(1.0 / Caps.HttpTransactions.Max, await MetricAsync(scene.Leader, "baton_limit_usage_ratio", Caps.HttpTransactions));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_first_append_to_a_full_cluster_is_not_told_to_retry_and_the_status_names_the_limit()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2);
        var channels = Enumerable.Range(0, StateSize.MaxChannelBytes / 64)
            .ToDictionary(i => $"{i % 2}{i:D39}", i => new ChannelState(null, 0, 1, [], i), StringComparer.Ordinal);
        await CatalogueScene.WriteAsync(scene.Follower, new CreateTopic("last", 1, 1));
        scene.Plane.Change(s => s with { Channels = channels.Concat(s.Channels).ToDictionary(StringComparer.Ordinal) });
        await scene.Leader.ReadsStateAsync();

        foreach (var node in scene.Nodes)
        {
            var problem = await TestNode.ProblemAsync(node.PostRawAsync(Messages, OneMessage), ApiErrorCode.Conflict);
            Assert.Equal(Caps.ClusterStateBytes.Name, problem.Limit);
        }

        Assert.Equal(2, await MetricAsync(scene.Leader, "baton_limit_rejections_total", Caps.ClusterStateBytes));
        Assert.Equal(0, await MetricAsync(scene.Follower, "baton_limit_rejections_total", Caps.ClusterStateBytes));
        Assert.Contains(Caps.ClusterStateBytes.Name, await scene.Leader.Client.GetStringAsync("status/problems"), StringComparison.Ordinal);
    }

    private static async Task<double> MetricAsync(TestNode node, string metric, Limit limit) =>
        PrometheusText.Parse(await node.Client.GetStringAsync("metrics")).Value(metric, ("limit", limit.Name));

    private static AppendRequest Append(int messages, int bytes, string? key = null) =>
        new([.. Enumerable.Repeat(new MessageBody(new byte[bytes], Key: key), messages)]);

    private static IEnumerable<Acl[]> Acls(int count) =>
        Enumerable.Range(0, count).Select(i => TestUsers.OnTopic("u", AclOperation.Read, $"t{i}")).Chunk(MetadataLimits.MaxAclsPerCommand);

    private static Task<HttpResponseMessage> BeginAsync(TestNode node) =>
        node.PostAsync(Transactions, new BeginTransactionRequest(3_600_000));

    private static async Task<HttpResponseMessage> OpenTransactionsAsync(TestNode node, int count)
    {
        while (node.Services.GetRequiredService<ChannelTable>().Led("t-0").Log.OpenTransactions < count - 1)
        {
            await TestNode.OkAsync<BeginTransactionResponse>(BeginAsync(node));
        }

        return await BeginAsync(node);
    }

    private static async Task<HttpResponseMessage> TransactionAsync(TestNode node, int bytes)
    {
        const int Part = 1024 * 1024;
        var path = $"{Transactions}/{(await TestNode.OkAsync<BeginTransactionResponse>(BeginAsync(node))).TxnId}/messages";
        for (; bytes > Part; bytes -= Part)
        {
            await TestNode.OkAsync<AppendResponse>(FramesAsync(node, path, Append(1, Part)));
        }

        return await FramesAsync(node, path, Append(1, bytes));
    }

    private static async Task<HttpResponseMessage> CompactedAsync(TestNode node, int bytes)
    {
        var compact = new Dictionary<string, string?>(StringComparer.Ordinal) { ["cleanup.policy"] = "compact" };
        await CatalogueScene.WriteAsync(node, new UpdateTopicConfig("t", compact));
        return await ProduceAsync(node, "k", bytes - LargeRecordBytes, gzip: true);
    }

    private static Task<HttpResponseMessage> ProduceAsync(TestNode node, string? key, int valueBytes, bool gzip = false) =>
        PostAsync(node, Messages, KafkaBatch.MediaType, TestBatches.Of([new(key, new string('v', valueBytes))], gzip));

    private static Task<HttpResponseMessage> FramesAsync(TestNode node, string path, AppendRequest append) =>
        PostAsync(node, path, AppendFrames.MediaType, AppendFrames.Encode(append));

    private static async Task<HttpResponseMessage> PostAsync(TestNode node, string path, string type, byte[] body)
    {
        using var content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue(type) } };
        return await node.Client.PostAsync(new Uri(path, UriKind.Relative), content);
    }

    /// <summary><c>ReachAsync</c> makes the request that brings the usage to the given number.</summary>
    private sealed record Case(
        Limit Limit, ApiErrorCode Code, Func<TestNode, int, Task<HttpResponseMessage>> ReachAsync, bool HasUsage = true);
}
