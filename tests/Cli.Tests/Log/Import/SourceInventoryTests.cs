extern alias cli;

using Baton.Kafka.Messages;
using cli::Baton.Cli.Log.Import;

namespace Baton.Cli.Tests.Log.Import;

/// <summary>What only a Kafka source can have.</summary>
public sealed class SourceInventoryTests
{
    [Fact]
    public void Share_and_streams_groups_are_named()
    {
        string[] types = ["classic", "Consumer", "share", "streams"];
        var groups = new ImportedGroups([], []) { Listed = [.. types.Select((type, i) => new ListedGroup($"g{i}", "", "Empty", type))] };

        Assert.Equal(["share group g2", "streams group g3"], groups.Unsupported.Select(w => w.Split(" will")[0]), StringComparer.Ordinal);
    }

    [Fact]
    public void A_quota_that_Baton_lacks_is_named_with_its_entity_and_its_values() => Assert.Matches(
        @"quota .*user ann .*default client-id .*\(request_percentage=50\)",
        Assert.Single(ImportedQuotas
            .Of([new([new("user", "ann"), new("client-id", null)], [new("producer_byte_rate", 1), new("request_percentage", 50)])])
            .Problems));

    [Theory]
    [InlineData("super.users", null, "those users need ACLs in Baton")]
    [InlineData("listener.name.outside.sasl.enabled.mechanisms", "SCRAM-SHA-512, GSSAPI", "Baton has no GSSAPI")]
    [InlineData("sasl.enabled.mechanisms", "SCRAM-SHA-256", null)]
    [InlineData("ssl.client.auth", "none", null)]
    [InlineData("num.io.threads", "16", null)]
    public void Only_broker_configs_that_clients_depend_on_are_named(string name, string? value, string? effect) =>
        Assert.Equal(effect, SourceInventory.WarningOf(new DescribedConfig(name, value, true, 4, false, []))?.Split(": ")[1]);
}
