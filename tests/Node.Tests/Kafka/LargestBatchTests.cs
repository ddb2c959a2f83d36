using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Kafka.Records;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Pairs.Cdc;
using Baton.Node.Tests.Recovery;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Kafka;

/// <summary>A batch of the highest <c>max.message.bytes</c> reaches every copy of its log.</summary>
public sealed class LargestBatchTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>
{
    [Fact, Tier(Tier.Gate)]
    public async Task A_replica_gets_it_from_the_storage_and_from_the_feed()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using (var leader = await scene.LeadAsync())
        {
            var stored = await AppendAsync(leader, scene.Channel);
            scene.AssignFollower();
            await using var follower = await scene.StartFollowerAsync();
            await scene.FollowsAsync(follower, stored);

            await scene.FollowsAsync(follower, await AppendAsync(leader, scene.Channel));
        }

        Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Replication_of_channels_ships_it()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        await scene.ReplicateAsync();

        await AppendAsync(scene.Source, scene.SourceChannel);

        await scene.AreSameAsync();
    }

    // Past the topic's policy: these channels have no topic.
    private static async Task<long> AppendAsync(TestNode node, string channel)
    {
        const int Overhead = 74;
        var batch = RecordBatch.Of([new KafkaRecord(0, 1, null, new byte[ChannelLimits.LargestKafkaBatchBytes - Overhead], [])]);
        Assert.Equal(ChannelLimits.LargestKafkaBatchBytes, batch.Length);
        var led = node.Services.GetRequiredService<ChannelTable>().Led(channel);
        return (await led.Partition!.AppendAsync(new AppendRequest([]) { Kafka = new KafkaBatch(batch, 1) })).LastLsn;
    }
}
