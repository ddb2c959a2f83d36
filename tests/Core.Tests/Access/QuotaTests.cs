using System.Text;
using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Access;

public sealed class QuotaTests
{
    [Fact]
    public void The_eight_levels_apply_in_Kafkas_order_and_for_each_key_by_itself()
    {
        (string? User, string? ClientId)[] levels =
            [("ann", "app"), ("ann", ""), ("ann", null), ("", "app"), ("", ""), ("", null), (null, "app"), (null, "")];
        var quotas = Array.ConvertAll(levels, level => new Quota(Quota.Produce, level.User, level.ClientId, 1));

        Assert.Equal(quotas, quotas.Select((_, level) => new QuotaTable(quotas[level..]).Find(Quota.Produce, "ann", "app")));
        Assert.Null(new QuotaTable(quotas).Find(Quota.Consume, "ann", "app"));
        Assert.Null(new QuotaTable(quotas[..4]).Find(Quota.Produce, "bob", "other"));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("ann", null, 1)]
    [InlineData("", "=a/b", 3_000_000_000)]
    [InlineData(null, "", long.MaxValue)]
    public void A_quota_survives_a_snapshot_and_is_no_config_of_a_group(string? user, string? clientId, long rate)
    {
        var quota = new Quota(Quota.Consume, user, clientId, rate);
        var command = Assert.IsType<UpdateGroupConfig>(StoredQuotas.CommandFor(quota));

        var snapshot = MetadataSnapshot.Encode(MetadataState.Empty.Apply(1, DateTimeOffset.UnixEpoch, command));
        var state = MetadataSnapshot.TryDecode(snapshot, out _)!;

        Assert.Equal((1L, quota), (state.QuotasLsn, Assert.Single(StoredQuotas.ViewOf(state).Quotas)));
        Assert.Empty(MetadataViews.GroupConfigs(state).Rows);
        var removal = Assert.IsType<UpdateGroupConfig>(StoredQuotas.CommandFor(quota with { BytesPerSecond = null }));
        Assert.NotNull(GroupConfigRules.Check(state.ConfigOfGroup(removal.Name), removal.Config, BrokerSettings.Standard));
        Assert.Empty(state.Apply(2, DateTimeOffset.UnixEpoch, removal).GroupConfigs);
    }

    [Fact]
    public void The_stored_form_does_not_change() => Assert.Equal(
        """{"v":1,"type":"UpdateGroupConfig","name":"__baton_quota\tproducer_byte_rate\t=ann\t","config":"""
            + """{"consumer.heartbeat.interval.ms":"1024","consumer.session.timeout.ms":"0"}}""",
        Encoding.UTF8.GetString(MetadataCodec.Encode(StoredQuotas.CommandFor(new Quota(Quota.Produce, "ann", null, 1_024)))));
}
