using Baton.Core.Api;
using Baton.Core.Metadata;

namespace Baton.DevHost.Tests.Mirror;

public sealed partial class MirroredTopicsTests
{
    [Fact]
    public async Task A_restored_topic_continues_in_the_logs_of_both_clusters_and_the_timeline_says_so()
    {
        await Primary.RunAsync(new CreateTopic("u-topic", 1), new CreateConsumerGroup("u"), new CommitOffset("u", "u-topic", 0, 2));
        await Primary.AppendAsync("u-topic-0", "old");
        await AssertEqualAsync("u-");
        var restore = new RestoreTopic("u-topic", (await Primary.TopicsAsync()).Single(t => t.Name == "u-topic").TopicId, "u-back");
        await Primary.RunAsync(new DeleteTopic("u-topic"));
        Assert.Equal(Primary.ClusterId, (await Secondary.TryAsync(restore)).Problem?.Primary);

        await Primary.RunAsync(restore);

        await Primary.AppendAsync("u-back-0", "new");
        Assert.Equal(["u-back/0 : 1:old 2:new"], await AssertEqualAsync("u-"));
        Assert.Equal("u-topic-0", await Secondary.ChannelAsync("u-back"));
        var offset = Assert.Single((await Secondary.SendAsync<MetadataAnswer>("metadata/groups/u", null)).Value.Group!.Offsets!);
        Assert.Equal(("u-back", 2), (offset.Topic, offset.Offset));
        await MirrorClient.UntilAsync(
            "the timeline has it",
            async () => (await Secondary.Client.TimelineAsync(100, default)).Any(e => e.Kind == "topicRestored"));
    }
}
