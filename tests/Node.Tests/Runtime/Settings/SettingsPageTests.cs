using Baton.Edge.Telemetry;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Runtime.Settings;

/// <summary>docs/reference/settings.md has the settings that users are asked to change, as the programs accept them.</summary>
public sealed class SettingsPageTests
{
    /// <summary>Where one setting bounds or needs another, the value that opens the other's whole range.</summary>
    private static readonly (string For, string Name, string Value)[] Partners =
    [
        ("Metadata:ConsumerSessionTimeoutMs", "Metadata:ConsumerHeartbeatIntervalMs", "100"),
        ("Metadata:ConsumerHeartbeatIntervalMs", "Metadata:ConsumerSessionTimeoutMs", "1800000"),
        ("Metadata:ConsumerMinSessionTimeoutMs", "Metadata:ConsumerMaxSessionTimeoutMs", "1800000"),
        ("Metadata:ConsumerMaxSessionTimeoutMs", "Metadata:ConsumerMinSessionTimeoutMs", "1000"),
        ("Metadata:ConsumerMinHeartbeatIntervalMs", "Metadata:ConsumerMaxHeartbeatIntervalMs", "1800000"),
        ("Metadata:ConsumerMaxHeartbeatIntervalMs", "Metadata:ConsumerMinHeartbeatIntervalMs", "100"),
        ("Kafka:PairPort", "Kafka:Port", "9092"),
        ("Kafka:PairPort", "Kafka:PairAdvertisedHost", "kafka.example"),
        ("Kafka:PairAdvertisedPort", "Kafka:Port", "9092"),
        ("Kafka:PairAdvertisedPort", "Kafka:PairPort", "9093"),
        ("Kafka:PairAdvertisedPort", "Kafka:PairAdvertisedHost", "kafka.example"),
    ];

    /// <summary>Rows that stay although no page, template or message has their name.</summary>
    private static readonly string[] UnnamedRows =
    [
        // A program outside the templates needs these.
        "ServiceBusConnection", "Node:ListenPort", "Gateway:Id", "Gateway:ListenAddress", "Gateway:ListenPort", "Kafka:ListenAddress",
        "Kafka:AdvertisedPort", "Kafka:PairAdvertisedPort", "Kafka:KeyFile", "Oidc:RolesClaim",

        // The error for a change of a broker config sends users to these.
        "Metadata:DefaultReplicationFactor", "Metadata:GroupDelayMs", "Metadata:TransactionalIdExpirationMs",
        "Metadata:ConsumerSessionTimeoutMs", "Metadata:ConsumerMinSessionTimeoutMs", "Metadata:ConsumerMaxSessionTimeoutMs",
        "Metadata:ConsumerHeartbeatIntervalMs", "Metadata:ConsumerMinHeartbeatIntervalMs", "Metadata:ConsumerMaxHeartbeatIntervalMs",
    ];

    [Fact]
    public async Task Every_row_is_a_real_setting_and_has_a_meaning()
    {
        await using var programs = new ProgramSettings();
        var rows = await SettingRow.ReadAllAsync();
        var listed = rows.ConvertAll(row => row.Name);

        Assert.Empty(listed.Except(await programs.NamesAsync(), StringComparer.Ordinal));
        Assert.Distinct(listed, StringComparer.Ordinal);
        Every.Item(rows, row => Assert.NotEmpty(row.Meaning));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Every_setting_that_a_page_a_template_or_a_message_names_has_a_row()
    {
        await using var programs = new ProgramSettings();
        var named = SettingMentions.Among(await programs.NamesAsync());
        var listed = (await SettingRow.ReadAllAsync()).Select(row => row.Name);

        Assert.NotEmpty(named);
        Assert.Empty(named.Except(listed, StringComparer.Ordinal));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_setting_that_nothing_names_has_no_row()
    {
        var listed = (await SettingRow.ReadAllAsync()).ConvertAll(row => row.Name);

        Assert.Empty(listed.Except([.. SettingMentions.Among(listed), .. UnnamedRows], StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("Wal:SnapshotsKept", "3")]
    [InlineData("Gateway:ConnectTimeoutMs", "2500")]
    [InlineData("Recovery:ReadyLag", "5")]
    public async Task An_internal_setting_still_applies(string name, string value)
    {
        await using var programs = new ProgramSettings();

        Assert.NotEqual(programs.Apply(name, ""), programs.Apply(name, value), StringComparer.Ordinal);
    }

    [Fact]
    public Task Setting_the_documented_default_changes_nothing() => CheckRowsAsync(row => row.DefaultValue is not null, (row, programs) =>
    {
        // The page gives the memory budgets of a gateway with a large heap, which this machine may lack.
        if (row.Name is "Gateway:MaxRequestBytesInFlight" or "Gateway:MaxAnswerBytesInFlight")
        {
            Assert.Equal(FormattableString.Invariant($"{DefaultBudget.Within(long.MaxValue)}"), row.DefaultValue);
            Assert.Equal(programs.Apply(row.Name, ""), programs.Apply(row.Name, FormattableString.Invariant($"{DefaultBudget.Bytes}")));
            return;
        }

        Assert.Equal(programs.Apply(row.Name, ""), programs.Apply(row.Name, row.DefaultValue!));
    });

    [Fact]
    public Task A_setting_without_a_documented_default_has_none() => CheckRowsAsync(row => row.DefaultValue is null, (row, programs) =>
    {
        var defaults = programs.PropertiesOf(row.Name).Select(s => s.Property.GetValue(Activator.CreateInstance(s.Section))).ToList();

        foreach (var value in defaults)
        {
            Assert.True(value is null or "");
        }

        Assert.False(defaults.Count == 0 && (row.HasNumericRange || row.Choices.Length > 0), "The control plane has a default for it.");
    });

    [Fact]
    public Task A_required_setting_cannot_be_left_out() => CheckRowsAsync(
        row => row.IsRequired, (row, programs) => AssertRejected(row, () => programs.Apply(row.Name, "")));

    [Fact]
    public Task Every_number_has_a_range() => CheckRowsAsync(row => !row.HasNumericRange, (row, programs) =>
    {
        Assert.False(char.IsAsciiDigit(row.Default[0]));
        Assert.DoesNotContain(
            programs.PropertiesOf(row.Name), s => s.Property.PropertyType == typeof(int?) || s.Property.PropertyType == typeof(long?));
    });

    [Fact]
    public Task A_range_includes_its_ends_and_nothing_beyond() => CheckRowsAsync(row => row.HasNumericRange, (row, programs) =>
    {
        var partners = Partners.Where(p => p.For == row.Name).Select(p => (p.Name, p.Value)).ToList();
        var values = row.Edges().Distinct().ToLookup(edge => edge.IsValid, edge => edge.Value);

        // Distinct results also prove that the comparison of defaults sees this setting.
        Assert.Distinct(values[true].Select(value => programs.Apply(row.Name, value, partners)).ToList(), StringComparer.Ordinal);
        foreach (var value in values[false])
        {
            AssertRejected(row, () => programs.Apply(row.Name, value, partners));
        }
    });

    [Fact]
    public Task Every_listed_choice_is_accepted() => CheckRowsAsync(row => row.Choices.Length > 0, (row, programs) =>
    {
        var own = Partners.Where(p => p.For == row.Name).Select(p => (p.Name, p.Value));
        (string, string)[] partners = [("Cluster:GatewaySecret", "gateway-secret-0123456789"), .. own];
        var results = Array.ConvertAll(row.Choices, choice => programs.Apply(row.Name, choice, partners));

        AssertRejected(row, () => programs.Apply(row.Name, "other"));

        // This one goes straight to an exporter, so no options show it.
        if (row.Name != TelemetryExport.PerChannel)
        {
            Assert.Distinct(results, StringComparer.Ordinal);
        }
    });

    private static void AssertRejected(SettingRow row, Func<object> apply) =>
        Assert.Contains(row.Name, Assert.ThrowsAny<OptionsValidationException>(apply).Message, StringComparison.Ordinal);

    private static async Task CheckRowsAsync(Predicate<SettingRow> which, Action<SettingRow, ProgramSettings> check)
    {
        await using var programs = new ProgramSettings();
        var rows = (await SettingRow.ReadAllAsync()).FindAll(which);

        Assert.NotEmpty(rows);
        Every.Item(rows, row => check(row, programs));
    }
}
