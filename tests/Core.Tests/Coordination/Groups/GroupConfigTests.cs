using System.Text.Json;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Json;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Coordination.Groups;

public sealed class GroupConfigTests
{
    private const string Session = GroupConfig.SessionTimeout, Interval = GroupConfig.HeartbeatInterval;

    private static readonly MetadataState Primary =
        Catalogue.Of(new SetMirrorState(new MirrorState(Guid.Empty, "a", ["a", "b"], TopicFilter.All)));

    [Theory]
    [InlineData(Session, "45000", null)]
    [InlineData(Session, " 60000 ", null)]
    [InlineData(Session, "44999", "from 45000 to 60000, or change Metadata:ConsumerMinSessionTimeoutMs")]
    [InlineData(Session, "60001", "from 45000 to 60000")]
    [InlineData(Session, "", "Invalid value ''")]
    [InlineData(Session, "5e4", "Invalid value '5e4'")]
    [InlineData(Session, null, null)]
    [InlineData(Interval, "5000", null)]
    [InlineData(Interval, "15000", null)]
    [InlineData(Interval, "4999", "from 5000 to 15000")]
    [InlineData(Interval, "15001", "from 5000 to 15000")]
    [InlineData("share.auto.offset.reset", "earliest", "Baton has no share groups")]
    [InlineData("streams.num.standby.replicas", "1", "Baton has no group.protocol=streams")]
    [InlineData("session.timeout.ms", "50000", "is not supported: give consumer.")]
    [InlineData("share.auto.offset.reset", null, null)]
    public void A_value_is_accepted_within_the_bounds_of_Kafka(string key, string? value, string? problem)
    {
        var found = GroupConfigRules.Check(new("g"), Set("g", key, value).Config, BrokerSettings.Standard);

        Assert.Equal(problem is null, found is null);
        Assert.Contains(problem ?? "", found ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "5001", true)]
    [InlineData(null, "5000", false)]
    [InlineData(9_000, "9000", false)]
    [InlineData(1_000, "2000", true)]
    [InlineData(50_000, null, false)]
    public void The_session_timeout_in_force_must_exceed_the_interval_in_force(int? intervalMs, string? timeout, bool isAccepted)
    {
        var broker = BrokerSettings.Standard with { ConsumerMinSessionTimeoutMs = 1_000 };

        var problem = GroupConfigRules.Check(new("g", 60_000, intervalMs), Set("g", Session, timeout).Config, broker);

        Assert.Equal(isAccepted, problem is null);
    }

    [Theory]
    [InlineData(null, null, 9_000, 1_000)]
    [InlineData(50_000, null, 50_000, 1_000)]
    [InlineData(50_000, 15_000, 50_000, 15_000)]
    [InlineData(null, 15_000, 9_000, 3_000)]
    public void A_config_overrides_the_settings_but_never_leaves_an_interval_that_expires_live_members(
        int? ownTimeoutMs, int? ownIntervalMs, int timeoutMs, int intervalMs) =>
        Assert.Equal(new(timeoutMs, intervalMs), new GroupTimeouts(9_000, 1_000).With(new("g", ownTimeoutMs, ownIntervalMs)));

    [Fact]
    public void Configs_outlive_their_group_until_they_are_removed()
    {
        var state = Catalogue.Of(Set("g", Session, "50000"), new CreateConsumerGroup("g"), Set("My Group", Interval, "6000"))
            .With(new DeleteConsumerGroup("g"));
        var emptied = state.With(Set("g", Session, null), Set("My Group", Interval, null));

        var restored = MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(state), out _)!;

        Assert.Equal([new("g", 50_000), new("My Group", null, 6_000)], restored.GroupConfigs.Values);
        Assert.Empty(emptied.GroupConfigs);
    }

    [Fact]
    public void A_full_table_rejects_only_another_group_and_a_secondary_makes_room_first()
    {
        var full = Primary.With(Enumerable.Range(0, MetadataLimits.MaxConfiguredGroups).Select(i => Set($"g{i}", Session, "50000")));

        Assert.Equal(GroupCaps.Configured, MetadataRules.Check(full, Set("another", Session, "50000"))?.Limit);
        Assert.Null(MetadataRules.Check(full, Set("another", Session, null)));
        Assert.Null(MetadataRules.Check(full, Set("g0", Interval, "6000")));
        var next = full.With(Set("g0", Session, null), Set("another", Session, "50000"));
        Assert.Equal(next.GroupConfigs, Synced(full, before: null, next).GroupConfigs);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(MetadataLimits.MaxConfiguredGroupNameLength + 1)]
    public void An_empty_or_overlong_name_is_rejected(int length) =>
        Assert.NotNull(MetadataRules.Check(MetadataState.Empty, Set(new string('g', length), Session, "50000")));

    [Fact]
    public void A_secondary_loses_its_own_configs_and_follows_each_change()
    {
        var primary = Primary.With(Set("g", Session, "50000"));
        var secondary = Synced(Catalogue.Of(Set("own", Session, "50000"), Set("g", Interval, "6000")), before: null, primary);
        Assert.Equal([new("g", 50_000)], secondary.GroupConfigs.Values);

        foreach (var command in new[] { Set("Other", Interval, "7000"), Set("g", Session, "51000"), Set("g", Session, null) })
        {
            var before = primary;
            primary = primary.With(command);
            secondary = Synced(secondary, before, primary);

            Assert.Equal(primary.GroupConfigs, secondary.GroupConfigs);
            Assert.Single(PortableMetadata.AheadOfCut(before, primary, "a").GroupConfigs!);
        }

        Assert.True(PortableMetadata.Between(primary, primary.With(Set("Other", Interval, "7000")), "a").IsEmpty);
    }

    [Fact]
    public void The_audit_trail_names_what_has_changed()
    {
        MetadataCommand[] commands = [Set("G", Session, "50000"), Set("G", Session, "50000"), Set("G", Session, null)];

        Assert.Equal(
            [$"Changed group G ({Session}=50000)", $"Changed group G ({Session} removed)"],
            MetadataChange.Of(MetadataState.Empty, commands, DateTimeOffset.UnixEpoch).Select(c => $"{c.Verb} {c.Noun} {c.Subject}"));
    }

    private static UpdateGroupConfig Set(string group, string key, string? value) =>
        new(group, new Dictionary<string, string?>(StringComparer.Ordinal) { [key] = value });

    private static MetadataState Synced(MetadataState own, MetadataState? before, MetadataState primary)
    {
        var sent = JsonSerializer.Serialize(PortableMetadata.Between(before, primary, "a"), BatonJson.Options);
        var news = JsonSerializer.Deserialize<PortableMetadata>(sent, BatonJson.Options)!;
        var commands = new MetadataSync(own, news, "b").Commands("a", 1, new HashSet<string>());
        Assert.Null(MetadataRules.CheckAll(own, Catalogue.At(99), commands, out var after));
        return after;
    }
}
