using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;

namespace Baton.Core.Tests.Metadata.Topics;

public sealed class DefaultConfigsTests
{
    [Theory]
    [InlineData("max.message.bytes", "name=value")]
    [InlineData("max.message.bytes=5,retention.ms=5", "semicolons")]
    [InlineData("max.message.bytes=5MB", "Invalid value '5MB'")]
    [InlineData("message.max.bytes=5", "write max.message.bytes")]
    [InlineData("kafka.name=x", "not a topic config")]
    [InlineData("segment.ms=5;segment.ms=6", "once")]
    [InlineData("min.compaction.lag.ms=9;max.compaction.lag.ms=5", "is above")]
    public void A_wrong_setting_is_told_its_fix(string setting, string fix) =>
        Assert.Contains(fix, DefaultConfigs.Problem(setting), StringComparison.Ordinal);

    [Fact]
    public void An_imported_topic_gets_no_defaults()
    {
        var create = new CreateTopic("t", Config: new Dictionary<string, string>(StringComparer.Ordinal) { ["baton.import"] = "x" });

        Assert.Same(create, DefaultConfigs.Apply(create, MetadataState.Empty, "cleanup.policy=compact"));
    }

    [Fact]
    public void The_setting_does_not_reach_a_topic_that_exists()
    {
        var defaults = TopicDefaults.Standard with { NewTopicConfigs = "cleanup.policy=compact" };

        Assert.False(TopicPolicy.Of(TopicConfigRules.None, defaults).Compacts);
        Assert.True(TopicPolicy.Of(DefaultConfigs.ForNewTopic(null, defaults.NewTopicConfigs), TopicDefaults.Standard).Compacts);
    }
}
