extern alias cli;

using Baton.Core.Metadata.Topics;
using Baton.Kafka.Messages;
using cli::Baton.Cli.Log.Import;

namespace Baton.Cli.Tests.Log.Import;

public sealed class ImportedConfigsTests
{
    [Theory]
    [InlineData("retention.bytes", "-1", false, "-1", null)]
    [InlineData("retention.ms", "604800000", false, "604800000", null)]
    [InlineData("cleanup.policy", "compact", false, "compact", null)]
    [InlineData("delete.retention.ms", "86400000", false, null, null)]
    [InlineData("delete.retention.ms", "999999999", false, "999999999", null)]
    [InlineData("min.insync.replicas", "2", false, null, null)]
    [InlineData("min.insync.replicas", "2", true, "2", "has no effect")]
    [InlineData("confluent.tier.enable", "true", false, null, null)]
    [InlineData("confluent.tier.enable", "true", true, null, "is not copied")]
    [InlineData("leader.replication.throttled.replicas", "0:1", true, null, "is not copied")]
    [InlineData("retention.ms", "soon", true, "-1", "is not copied")]
    [InlineData("max.message.bytes", "10000000", true, "10000000", "up to 6000000 bytes")]
    public void A_config_is_copied_if_it_is_set_or_would_change(string name, string value, bool isOwn, string? copied, string? note)
    {
        var described = new DescribedConfig(name, value, IsReadOnly: false, Source: isOwn ? (sbyte)1 : (sbyte)5, IsSensitive: false, []);

        var configs = ImportedConfigs.Of([described], TopicDefaults.Standard);

        Assert.Equal(copied, configs.Values.GetValueOrDefault(name));
        Assert.Equal(!isOwn && copied is not null, configs.Inherited.Contains(name, StringComparer.Ordinal));
        Assert.Equal(note is null ? [] : [true], configs.Notes.Select(text => text.Contains(note ?? "", StringComparison.Ordinal)));
    }

    [Fact]
    public void Nothing_expires_if_the_source_does_not_describe_its_configs()
    {
        var policy = TopicPolicy.Of(ImportedConfigs.Of(null, TopicDefaults.Standard).Values, TopicDefaults.Standard);

        Assert.True(policy is { RetentionMs: null, RetentionBytes: null, Compacts: false });
    }

    [Fact]
    public void An_update_removes_what_the_source_has_reset_and_leaves_batons_own_keys()
    {
        var configs = ImportedConfigs.Of([], TopicDefaults.Standard);
        var stored = new Dictionary<string, string>(configs.Values) { ["retention.ms"] = "5", ["segment.ms"] = "9", ["kafka.name"] = "A" };

        Assert.Equal(new Dictionary<string, string?> { ["retention.ms"] = "-1", ["segment.ms"] = null }, configs.ChangesOf(stored));
    }
}
