using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Kafka;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Group members that run while a restored topic takes the name of the one that they read.</summary>
public sealed class ReplacedTopicTests
{
    [Theory]
    [ExtraData(false, true)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public Task Members_cannot_commit_their_positions_and_continue_from_the_restored_offsets(bool isModern, bool isOneStep) =>
        TestCluster.RunAsync(new() { Nodes = 1, Gateways = 1 }, async cluster =>
        {
            var (a, client) = (cluster.A.Client, new KafkaClient(cluster, "app", new() { UsesConsumerProtocol = isModern }));
            var (member, bystander) = (new GroupMember(client, "billing", "orders"), new GroupMember(client, "audit", "other"));
            await a.RunAsync(new CreateTopic("orders", 1), new CreateTopic("other", 1));
            Assert.Equal(KafkaError.None, await member.CommitAsync(0, 2));
            var deleted = (await a.TopicsAsync()).Single(t => t.Name == "orders").TopicId;
            await a.RunAsync(new DeleteTopic("orders"));
            await a.RunAsync(new CreateTopic("orders", 1));
            await member.JoinAsync();
            await bystander.JoinAsync();
            Assert.False((await a.TryAsync(new RestoreTopic("orders", deleted))).IsSuccess);
            Assert.Equal(KafkaError.None, await member.CommitAsync(0, 7));

            await (isOneStep ? Task.CompletedTask : a.RunAsync(new DeleteTopic("orders")));
            await cluster.ExpectAsync($"topics restore orders --id {deleted} --replace --yes");

            Assert.Equal(KafkaError.UnknownMemberId, await member.CommitAsync(0, 8));
            Assert.Equal(KafkaError.None, await bystander.CommitAsync(0, 1));
            await cluster.A.Nodes[0].RestartAsync();
            Assert.Equal(KafkaError.UnknownMemberId, (await Assert.ThrowsAsync<KafkaException>(member.HeartbeatAsync)).Error);
            Assert.Equal(2, (await member.FetchOffsetsAsync(await member.JoinAsync()))[0]);
        });
}
