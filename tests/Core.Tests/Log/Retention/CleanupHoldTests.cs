using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Restore;

namespace Baton.Core.Tests.Log.Retention;

public sealed class CleanupHoldTests
{
    private static readonly Dictionary<string, string> Held = new(StringComparer.Ordinal)
    {
        ["baton.cleanup"] = "held",
        ["cleanup.policy"] = "compact,delete",
        ["retention.bytes"] = "1",
        ["max.compaction.lag.ms"] = "1",
    };

    [Fact]
    public void A_held_topic_has_no_limit_and_no_compaction_until_it_is_enabled()
    {
        var held = TopicPolicy.Of(Held, TopicDefaults.Standard);
        var enabled = TopicPolicy.Of(TopicConfigRules.After(Held, Change("enabled")), TopicDefaults.Standard);

        Assert.True(held is { RetentionMs: null, RetentionBytes: null, RunsCompaction: false, HasCompactionDeadline: false });
        Assert.True(enabled is { RetentionMs: > 0, RetentionBytes: 1, RunsCompaction: true, HasCompactionDeadline: true });
    }

    // Otherwise `attach --since` would leave out its older keys.
    [Fact]
    public void A_held_topic_still_counts_as_compacted() => Assert.True(TopicPolicy.Of(Held, TopicDefaults.Standard).Compacts);

    [Theory]
    [InlineData("enabled", true)]
    [InlineData("off", false)]
    [InlineData(null, false)]
    public void A_client_can_only_enable_the_cleanup(string? value, bool isAllowed) =>
        Assert.Equal(isAllowed, TopicConfigRules.Check(Held, Change(value)) is null);

    [Fact]
    public void Clients_are_not_shown_the_hold_and_it_survives_a_change_of_the_lifecycle()
    {
        var properties = TopicCodec.Decode(Held);
        var returned = TopicCodec.ForReturn(Held, new RestoreRun("t", DateTimeOffset.UnixEpoch, "t", Replaces: true, StartedMs: 1));

        Assert.DoesNotContain("baton.cleanup", TopicCodec.ShownToClients(properties).Keys, StringComparer.Ordinal);
        Assert.True(CleanupHold.IsHeld(returned));
    }

    private static Dictionary<string, string?> Change(string? value) => new(StringComparer.Ordinal) { ["baton.cleanup"] = value };
}
