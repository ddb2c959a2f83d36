using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Metadata.Topics;

public sealed class TopicConfigRulesTests
{
    [Theory]
    [InlineData("retention.sm=1")]
    [InlineData("min.cleanable.dirty.ratio=NaN")]
    [InlineData("kafka.name=other")]
    [InlineData("min.compaction.lag.ms=2;max.compaction.lag.ms=1")]
    public void An_invalid_config_is_rejected_by_its_name(string config) =>
        Assert.Contains(config.Split('=')[0], TopicConfigRules.Check(TopicConfigRules.None, Changes(config)), StringComparison.Ordinal);

    [Fact]
    public void A_stored_policy_with_a_stray_comma_stays_in_force() =>
        Assert.True(TopicPolicy.Of(Stored("cleanup.policy=compact,"), TopicDefaults.Standard) is { Compacts: true, Deletes: false });

    [Theory]
    [InlineData("segment.ms=5", true)]
    [InlineData("owner", true)]
    [InlineData("owner=me;min.compaction.lag.ms=2;max.compaction.lag.ms=1", true)]
    [InlineData("owner=you", false)]
    [InlineData("min.compaction.lag.ms=3", false)]
    public void What_an_earlier_version_stored_blocks_nothing_and_can_be_removed_or_written_back(string changes, bool isAccepted)
    {
        var stored = Stored("retention.ms=soon;owner=me;min.compaction.lag.ms=2;max.compaction.lag.ms=1");

        Assert.Equal(isAccepted, TopicConfigRules.Check(stored, Changes(changes)) is null);
        Assert.Equal(TopicDefaults.Standard.RetentionMs, TopicPolicy.Of(stored, TopicDefaults.Standard).RetentionMs);
    }

    [Theory]
    [InlineData("anything=goes;segment.bytes=large", true)]
    [InlineData("retention.ms=soon", true)]
    [InlineData("max.message.bytes=10485760", true)]
    [InlineData("retention.ms=later", false)]
    [InlineData("cleanup.policy=compcat", false)]
    public void The_HTTP_API_takes_any_key_and_checks_new_values_of_applied_configs(string changes, bool isAccepted)
    {
        var state = Catalogue.Of(new CreateTopic("t", Config: Stored("retention.ms=soon")));

        var error = TopicConfigRules.CheckCommands(state, [new UpdateTopicConfig("t", Changes(changes))]);

        Assert.Equal(isAccepted ? null : ApiErrorCode.InvalidArgument, error?.Code);
    }

    [Fact]
    public void A_topic_without_a_cleanup_policy_keeps_everything() => Assert.True(
        TopicPolicy.Of(Stored("cleanup.policy="), TopicDefaults.Standard) is { Compacts: false, RetentionMs: null, RetentionBytes: null });

    private static IReadOnlyDictionary<string, string> Stored(string text) => TopicConfigRules.After(TopicConfigRules.None, Changes(text));

    private static Dictionary<string, string?> Changes(string text) =>
        text.Split(';').Select(c => c.Split('=')).ToDictionary(c => c[0], c => c.ElementAtOrDefault(1), StringComparer.Ordinal);
}
