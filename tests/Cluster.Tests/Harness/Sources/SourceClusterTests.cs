using System.Runtime.CompilerServices;
using Baton.Cli;
using Baton.Cli.Kafka;
using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Cluster.Tests.Kafka.Transactions;
using Baton.Core.Access;
using Baton.Core.Pairs.Roles;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using ReadingConnection = Baton.Cli.Kafka.KafkaConnection;

namespace Baton.Cluster.Tests.Harness.Sources;

/// <summary>The client with which an import reads its source, here a Baton.</summary>
public sealed class SourceClusterTests
{
    private const int Plenty = 1_000_000;

    private static readonly SourcePartition First = new("t", 0);
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(1);
    private static readonly CancellationToken None = CancellationToken.None;

    [Fact, Tier(Tier.Nightly)]
    public Task Partitions_of_several_leaders_take_turns_in_small_fetches() => RunAsync(["Kafka:BrokerIds=3"], async (s, source) =>
    {
        await s.CreateTopicAsync("t", 18, "retention.ms=86400000");
        var offsets = Enumerable.Range(0, 18).ToDictionary(index => new SourcePartition("t", index), _ => 0L);
        foreach (var partition in offsets.Keys)
        {
            await RecordCalls.ErrorsOfAsync(Enumerable.Range(0, 3).Select(n => s.Client.WriteAsync(RecordCalls.Plain(n), partition.Index)));
        }

        for (var round = 0; round < 100 && offsets.ContainsValue(0); round++)
        {
            foreach (var got in await source.FetchAsync([.. offsets.Select(o => new FetchPosition(o.Key, o.Value))], 1, Wait, None))
            {
                offsets[got.Partition] += got.Records.IsEmpty ? 0 : RecordBatch.First(got.Records).Count;
            }
        }

        var metadata = await source.MetadataAsync(["t", "absent"], None);
        var ends = await source.ListOffsetsAsync([.. offsets.Keys, new("absent", 0)], LogPosition.HighWatermark, None);
        var configs = await source.DescribeConfigsAsync(["t", "absent"], None);
        Assert.True(metadata.Topics[0].Partitions.DistinctBy(p => p.LeaderId).Count() > 1);
        Assert.Equal(KafkaError.UnknownTopicOrPartition, metadata.Topics[1].Error);
        Assert.DoesNotContain(0, offsets.Values);
        Assert.Equal(Enumerable.Repeat(3L, 18), ends.Values);
        Assert.Contains(Assert.Single(configs).Value, config => config is { Name: "retention.ms", Value: "86400000", Source: 1 });
        Assert.Equal(["t"], (await source.MetadataAsync(null, None)).Topics.Where(t => !t.IsInternal).Select(t => t.Name));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_open_transaction_hides_its_records() => RunAsync([], async (s, source) =>
    {
        await s.CreateTopicAsync("t");
        var transaction = await TransactionSteps.BeginAsync(s.Client, 0);
        await TransactionSteps.SucceedAsync(s.Client, transaction.Produce(0, 0));

        var open = await source.FetchAsync([new(First, 0)], Plenty, Wait, None);
        var stable = await source.ListOffsetsAsync([First], LogPosition.LastStable, None);

        Assert.Equal((true, 0, 0), (open[0].Records.IsEmpty, open[0].LastStableOffset, stable[First]));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_group_is_active_while_it_has_a_member(bool usesConsumerProtocol) => RunAsync([], async (s, source) =>
    {
        await s.CreateTopicAsync("t");
        var member = new GroupMember(new KafkaClient(s.Cluster, "app", new() { UsesConsumerProtocol = usesConsumerProtocol }), "g", "t");
        await member.JoinAsync();

        var (listed, joined) = (await source.ListGroupsAsync(None), await source.DescribeGroupAsync("g", None));
        await member.LeaveAsync();

        Assert.Equal(("g", 1, true), (Assert.Single(listed).GroupId, joined.Members, joined.IsActive));
        Assert.False((await source.DescribeGroupAsync("g", None)).IsActive);
        Assert.False((await source.DescribeGroupAsync("absent", None)).IsActive);
        Assert.Empty(await source.GroupOffsetsAsync("absent", [First], None));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_short_outage_is_hidden_and_a_long_one_is_transient() => RunAsync([], async (s, source) =>
    {
        await s.CreateTopicAsync("t");
        await s.Client.WriteAsync(RecordCalls.Plain());

        s.Gateway.Kill(TimeSpan.FromSeconds(5));
        var ends = await source.ListOffsetsAsync([First], LogPosition.HighWatermark, None);
        s.Gateway.Kill(TimeSpan.FromSeconds(45));
        var failure = await Assert.ThrowsAsync<SourceException>(() => source.FetchAsync([new(First, 0)], Plenty, Wait, None));
        var fetched = await source.FetchAsync([new(First, 0)], Plenty, Wait, None);

        Assert.Equal((1, true, false), (ends[First], failure.IsTransient, fetched[0].Records.IsEmpty));
    });

    [Fact]
    public Task A_session_is_replaced_before_it_expires() => RunAsync(["Kafka:MaxReauthMs=10000"], async (s, _) =>
    {
        // The pool does not retry, so a request on an expired session would fail the test.
        var address = new KafkaAddress(s.Cluster.A.Address, Server.KafkaPort);
        using var properties = Load(s, Login(SaslLogin.Plain, "test", Region.ClientSecret));
        await using var pool = new BrokerPool(new BrokerDialer(properties, [address]));
        for (var i = 0; i < 10; i++)
        {
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            Assert.NotEmpty((await pool.CallAsync<MetadataResponse>(address, new MetadataRequest([], false), None)).Brokers);
        }
    });

    [Fact]
    public Task A_deleted_and_a_recreated_topic_are_told_apart() => RunAsync([], async (s, source) =>
    {
        await s.CreateTopicAsync("t");
        var position = new FetchPosition(First, 0, (await source.MetadataAsync(["t"], None)).Topics[0].TopicId);

        await s.Http.RunAsync(new Core.Metadata.DeleteTopic("t"));
        await UntilAsync(KafkaError.UnknownTopicOrPartition);
        await s.CreateTopicAsync("t");
        await UntilAsync(KafkaError.UnknownTopicId);

        Task UntilAsync(KafkaError error) => s.Cluster.EventuallyAsync(
            $"a fetch fails with {error}", async () => (await source.FetchAsync([position], Plenty, Wait, None))[0].Error == error);
    });

    [Theory]
    [InlineData(SaslLogin.Plain)]
    [InlineData(SaslLogin.ScramSha256)]
    [InlineData(SaslLogin.ScramSha512)]
    public Task A_wrong_password_and_a_missing_ACL_fail_at_once_with_the_fix(string mechanism) => RunAsync([], async (s, _) =>
    {
        await s.CreateTopicAsync("t");
        await s.AddUserAsync("app", KafkaUsers.OnTopic("app", AclOperation.Describe, "t"));
        await using var source = await ConnectAsync(s, Login(mechanism, "app", KafkaUsers.Password));

        var password = await Assert.ThrowsAsync<SourceException>(() => ConnectAsync(s, Login(mechanism, "app", "wrong")));
        SourceException[] denied =
        [
            await Assert.ThrowsAsync<SourceException>(() => source.FetchAsync([new(First, 0)], Plenty, Wait, None)),
            await Assert.ThrowsAsync<SourceException>(() => source.DescribeConfigsAsync(["t"], None)),
            await Assert.ThrowsAsync<SourceException>(() => source.GroupOffsetsAsync("g", [First], None)),
        ];

        Assert.Equal((KafkaError.SaslAuthenticationFailed, false), (password.Error, password.IsTransient));
        Assert.Equal(
            ["Read on the topic.", "DescribeConfigs on the topic.", "Describe on the group."],
            denied.Select(e => e.Advice.Split("ACL ")[1]));
    });

    [Fact]
    public Task A_wrong_protocol_or_port_names_the_fix() => RunAsync([], async (s, _) =>
    {
        await AssertAdviceAsync("", Server.KafkaPort, "set security.protocol=SASL_PLAINTEXT, sasl.mechanism");
        await AssertAdviceAsync("security.protocol=SSL", Server.KafkaPort, "no TLS, set security.protocol=PLAINTEXT");
        await AssertAdviceAsync("", Server.HttpPort, "Check the port");
        await AssertAdviceAsync("", 1, "Check the address");

        async Task AssertAdviceAsync(string text, int port, string expected) => Assert.Contains(
            expected, (await Assert.ThrowsAsync<SourceException>(() => ConnectAsync(s, text, port))).Advice, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_advertised_address_that_is_unreachable_is_named() => RunAsync([], async (s, source) =>
    {
        await s.CreateTopicAsync("t");
        await s.Gateway.RestartWithAsync("Kafka:AdvertisedPort=1");

        var failure = await Assert.ThrowsAsync<SourceException>(() => source.ListOffsetsAsync([First], LogPosition.Start, None));

        Assert.StartsWith($"Cannot connect to {s.Cluster.A.Address}:1:", failure.Message, StringComparison.OrdinalIgnoreCase);
        Assert.Contains("advertised.listeners", failure.Advice, StringComparison.Ordinal);
    });

    [Fact]
    public Task No_request_that_could_change_the_source_can_be_sent() => RunAsync([], async (s, _) =>
    {
        string[] reading =
        [
            "ApiVersions", "SaslHandshake", "SaslAuthenticate", "Metadata", "ListOffsets", "Fetch", "DescribeConfigs", "FindCoordinator",
            "ListGroups", "DescribeGroups", "ConsumerGroupDescribe", "OffsetFetch", "DescribeAcls", "DescribeUserScramCredentials",
            "DescribeClientQuotas", "ListConfigResources",
        ];
        await using var connection = await ReadingConnection.OpenAsync(new(s.Cluster.A.Address, Server.KafkaPort), "test", None);
        await connection.NegotiateAsync(None);
        var others = KafkaApi.All.ExceptBy(reading, api => api.Name, StringComparer.Ordinal)
            .Select(api => RuntimeHelpers.GetUninitializedObject(api.Request));

        foreach (var request in others.Append(new MetadataRequest([new("t")], AllowAutoTopicCreation: true)))
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => connection.CallAsync<object>(request, None));
        }
    });

    [Fact]
    public void Only_the_part_of_a_batch_at_the_end_is_cut_off()
    {
        var batch = RecordCalls.Plain();
        byte[] two = [.. batch, .. batch];

        Every.Item(Enumerable.Range(0, two.Length + 1), n =>
            Assert.Equal(n - (n % batch.Length), SourceFetcher.WholeBatches(two.AsMemory(0, n)).Length));
    }

    private static string Login(string mechanism, string user, string password) =>
        $"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nsasl.username={user}\nsasl.password={password}";

    private static Task RunAsync(string[] settings, Func<KafkaScenario, SourceCluster, Task> test) =>
        KafkaScenario.RunAsync(settings, async s =>
        {
            var process = s.Cluster.Network.Spawn("import");
            Machine.Use(new MachinePorts(process, s.Cluster.Network.TransportOf(process), _ => null, TextWriter.Null, TextWriter.Null));
            await using var source = await ConnectAsync(s, Login(SaslLogin.Plain, "test", Region.ClientSecret));
            await test(s, source);
        });

    // The properties have no certificates, and so nothing to dispose of.
    private static Task<SourceCluster> ConnectAsync(KafkaScenario s, string text, int port = Server.KafkaPort) =>
        SourceCluster.ConnectAsync($"{s.Cluster.A.Address}:{port}", Load(s, text), None);

    private static ClientProperties Load(KafkaScenario s, string text)
    {
        var file = s.Cluster.Operator.PathOf("client.properties");
        File.WriteAllText(file, text);
        return ClientProperties.Load(text.Length == 0 ? null : file);
    }
}
