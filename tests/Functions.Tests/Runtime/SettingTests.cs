using Baton.Core.Cluster.Balancing;
using Baton.Edge.Settings;
using Baton.Functions.Cluster;
using Baton.Functions.Promotion;
using Baton.Functions.Runtime;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace Baton.Functions.Tests.Runtime;

public sealed class SettingTests
{
    [Theory]
    [InlineData("Cluster:Id", "No Id")]
    [InlineData("Cluster:Id", null)]
    [InlineData("ForceUpdate:Enabled", "yes")]
    [InlineData("Cluster:Paired", "no")]
    [InlineData("Failover:HeartbeatTimeoutMs", "3s")]
    [InlineData("Placement:LeaderPolicy", "Any")]
    [InlineData("Placement:LeaderPolicy", "7")]
    [InlineData("Placement:AutoRebalance", "yes")]
    [InlineData("Placement:RebalanceDelayMs", "-1")]
    [InlineData("Failover:OpenTimeoutMs", "-1")]
    [InlineData("Failover:SuspicionCooldownMs", "99999999999")]
    [InlineData("Failover:PingTimeoutMs", "199")]
    [InlineData("Route:LookMs", "0")]
    public void A_setting_that_does_not_fit_is_named_with_its_value_and_what_to_do(string name, string? value)
    {
        var error = Assert.Throws<InvalidSettingException>(() => Read(name, value));

        Assert.Contains(name, error.Message, StringComparison.Ordinal);
        Assert.Contains(value ?? "missing", error.Message, StringComparison.Ordinal);
        Assert.Contains("give ", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Cluster:Secret")]
    [InlineData("Cluster:ReplicationSecret")]
    [InlineData("Cluster:GatewaySecret")]
    [InlineData("Cluster:AlternateSecret")]
    public void A_secret_is_never_part_of_a_message(string name)
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read(name, "shortsecret"));

        Assert.StartsWith($"{name} has 11 characters: give", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("shortsecret", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("a-secret-long-enough", ClusterOptions.From(Settings()).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Cluster:GatewaySecret")]
    [InlineData("Cluster:AlternateGatewaySecret")]
    [InlineData("Cluster:AlternateReplicationSecret")]
    public void Only_its_own_alternate_may_equal_the_cluster_secret(string name)
    {
        Read("Cluster:AlternateSecret", "a-secret-long-enough");

        var error = Assert.Throws<InvalidSettingException>(() => Read(name, "a-secret-long-enough"));

        Assert.Equal($"{name} is \"(hidden)\": it equals Cluster:Secret; use different secrets.", error.Message);
    }

    [Fact]
    public void Absent_settings_take_their_documented_defaults()
    {
        Assert.Equal(FailoverOptions.Default, FailoverOptions.From(Settings()));
        Assert.Equal(new ForceUpdateOptions(true, true), ForceUpdateOptions.From(Settings()));
        Assert.Equal(LongPollOptions.Default, LongPollOptions.From(Settings()));
        Assert.Equal(new PlacementOptions(LeaderPolicy.PreferCoordinator, true, TimeSpan.FromMinutes(1)), PlacementOptions.From(Settings()));
    }

    [Theory]
    [InlineData(null, null, 200)]
    [InlineData("1000", null, 200)]
    [InlineData("3001", null, 0)]
    [InlineData("60000", "500", 500)]
    [InlineData(null, "0", 0)]
    public void A_raised_heartbeat_timeout_turns_pings_off_unless_they_are_set(string? heartbeat, string? ping, int expected)
    {
        var settings = Settings();
        (settings["Failover:HeartbeatTimeoutMs"], settings["Failover:PingTimeoutMs"]) = (heartbeat, ping);

        Assert.Equal(expected, FailoverOptions.From(settings).PingTimeout.TotalMilliseconds);
    }

    private static void Read(string name, string? value)
    {
        var settings = Settings();
        settings[name] = value;
        _ = new ClusterAccess(settings);
        _ = (ClusterOptions.From(settings), ForceUpdateOptions.From(settings), FailoverOptions.From(settings), LongPollOptions.From(settings),
            PlacementOptions.From(settings));
    }

    private static IConfiguration Settings() => new ConfigurationBuilder()
        .AddInMemoryCollection([new("Cluster:Id", "b"), new("Cluster:Secret", "a-secret-long-enough")])
        .Build();
}
