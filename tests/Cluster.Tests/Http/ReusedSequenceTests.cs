using System.Text;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Kafka.Records;
using Baton.Node.Log.Channels;
using Baton.Node.Pairs.Protection;

namespace Baton.Cluster.Tests.Http;

/// <summary>Every request here has the same producer id and sequence.</summary>
public sealed class ReusedSequenceTests
{
    private const string Topic = "topics/t/partitions/0/messages", Channel = "channels/t-0/messages", Producer = "shop;1";

    [Theory]
    [InlineData(Topic)]
    [InlineData(Channel)]
    public Task Only_equal_messages_are_a_retry_also_after_a_failover(string path) =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2 }, async s =>
        {
            await s.CreateTopicAsync("t", 1, "message.timestamp.type=LogAppendTime");
            Assert.Equal(200, await SendAsync(s.Cluster.A, path, "a", "b"));
            await AssertOnlyRetryPassesAsync(s.Cluster.A, path);

            (await s.Http.LeaderAsync("t-0")).KillForNow();

            await AssertOnlyRetryPassesAsync(s.Cluster.A, path);
        });

    [Theory]
    [InlineData(Topic)]
    [InlineData(Channel)]
    public Task A_promoted_secondary_tells_them_apart(string path) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("t", 1));
        Assert.Equal(200, await SendAsync(pair.Cluster.A, path, "a", "b"));
        await pair.UntilEqualAsync();
        pair.Cluster.A.KillForNow();

        await pair.Cluster.Operator.InsistAsync("promote -c b --yes");

        await AssertOnlyRetryPassesAsync(pair.Cluster.B, path);
    });

    [Theory]
    [InlineData(Topic)]
    [InlineData(Channel)]
    public Task A_write_that_was_stored_without_a_digest_is_compared_with_the_log(string path) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var batch = RecordBatch.Of([new KafkaRecord(0, 5, null, "a"u8.ToArray(), []), new KafkaRecord(1, 5, null, "b"u8.ToArray(), [])]);
        var old = RegionClient.Messages("a", "b") with { Producer = new("shop", 1), Kafka = path == Topic ? new(batch, 2) : null };
        var partition = s.Node.Service<ChannelTable>().Partition("t-0");

        await partition.Writes.WriteAsync(WriteKind.Client, now => partition.Log.Machine.PrepareAppend(old, now));

        await AssertOnlyRetryPassesAsync(s.Cluster.A, path);
    });

    [Fact]
    public Task The_same_messages_in_another_transaction_are_no_retry() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var (first, second) = (await BeginAsync(), await BeginAsync());

        Assert.Equal((200, 200), (await SendAsync(s.Cluster.A, first, "a"), await SendAsync(s.Cluster.A, first, "a")));
        Assert.Equal((409, 409), (await SendAsync(s.Cluster.A, first, "b"), await SendAsync(s.Cluster.A, second, "a")));

        async Task<string> BeginAsync()
        {
            var begun = await s.Gateway.PostAsync<BeginTransactionResponse>("channels/t-0/transactions", new BeginTransactionRequest());
            return $"channels/t-0/transactions/{begun.Value.TxnId}/messages";
        }
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("metadata/commands")]
    [InlineData("metadata/reset-offsets")]
    public Task A_metadata_request_is_compared_as_it_was_sent_although_it_has_changed_the_state(string path) =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.CreateTopicAsync("t");
            await s.CreateTopicAsync("u");

            Assert.Equal((200, 200, 409), (await ChangeAsync("t"), await ChangeAsync("t"), await ChangeAsync("u")));

            async Task<int> ChangeAsync(string topic)
            {
                object body = path == "metadata/commands"
                    ? new MetadataCommandsRequest([new DeleteTopic(topic)])
                    : new OffsetResetRequest("new-group", [new(topic, 0, 0)]);
                return (await s.Http.CallAsync<string>(s.Node.Host, path, body, Producer)).Status;
            }
        });

    private static async Task AssertOnlyRetryPassesAsync(Region region, string path)
    {
        // The gateway gives the retry another timestamp.
        await region.Client.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(200, await SendAsync(region, path, "a", "b"));
        Assert.Equal(409, await SendAsync(region, path, "a", "c"));
        Assert.Equal(409, await SendAsync(region, path, "b"));
        Assert.Equal(409, await SendAsync(region, path, "c", "a", "b"));
        Assert.Equal(409, await SendAsync(region, path == Topic ? Channel : Topic, "c", "d"));
        Assert.Equal(["a", "b"], await region.Gateways[0].TextsAsync("t-0"));
    }

    private static async Task<int> SendAsync(Region region, string path, params string[] texts)
    {
        object body = path == Topic
            ? new ProduceMessagesRequest([.. texts.Select(text => new NewMessage(Encoding.UTF8.GetBytes(text)))])
            : RegionClient.Messages(texts);
        return (await region.Client.CallAsync<string>(region.Gateways[0].Host, path, body, Producer)).Status;
    }
}
