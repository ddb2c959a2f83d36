extern alias cli;

using System.Text;
using Baton.Deployment;
using cli::Baton.Cli.Cluster.Deploy;

namespace Baton.Cli.Tests.Cluster.Deploy;

/// <summary>The file of <c>baton deploy</c>.</summary>
public sealed class PairFileTests
{
    internal static Checkout Checkout { get; } = Checkout.Around(Path.Combine(DocsPage.Root, "deploy"));

    private static string Example => File.ReadAllText(Path.Combine(DocsPage.Root, "deploy", "pair.example.jsonc"));

    [Fact]
    public void The_example_asks_for_everything_under_the_names_of_the_manual()
    {
        var file = Parse("");

        Assert.Equal(0, file.MaxLagMs);
        Assert.Equal(
            "baton-a baton-b baton-witness baton-pair",
            $"{file.First.Environment} {file.Second.Environment} {file.Witness} {file.PairName}");
        Assert.Equal("you@example.com", file.Second.Settings["BATON_ALERT_EMAIL"]);
    }

    [Fact]
    public void A_clusters_own_settings_win_and_may_be_numbers_or_booleans()
    {
        var file = Parse("""
            "settings": { "BATON_NODES": 5, "BATON_LOW_LATENCY": true },
            "second": { "region": "West US 2", "settings": { "BATON_NODES": "4" } }
            """);

        Assert.Equal("5", file.First.Settings["BATON_NODES"]);
        Assert.Equal("4", file.Second.Settings["BATON_NODES"]);
        Assert.Equal("true", file.Second.Settings["BATON_LOW_LATENCY"]);
        Assert.Equal("westus2", file.Second.Environment.Region);
    }

    [Theory]
    [InlineData(""" "witnes": {} """, "witnes is unknown")]
    [InlineData(""" "first": { "location": "eastus" } """, "first.location is unknown")]
    [InlineData(""" "witness": { "region": "eastus" } """, "witness.region is unknown")]
    [InlineData(""" "witness": false """, "'witness' on line")]
    [InlineData(""" "subscription": "00000000-0000-0000-0000-000000000000" """, "subscription is")]
    [InlineData(""" "second": null """, "second.region is missing")]
    [InlineData(""" "second": { "region": "East US" } """, "the first cluster's region")]
    [InlineData(""" "thirdRegion": "westus2" """, "would be lost with it")]
    [InlineData(""" "thirdRegion": null """, "thirdRegion is missing")]
    [InlineData(""" "alertEmail": null """, "alertEmail is missing")]
    [InlineData(""" "alertEmail": "ops" """, "alertEmail is")]
    [InlineData(""" "rpo": "soon" """, "rpo is")]
    [InlineData(""" "rpo": "5s", "witness": { "enabled": true } """, "a witness needs RPO 0")]
    [InlineData(""" "name": "--debug" """, "name is")]
    [InlineData(""" "witness": { "environment": "Baton-A" } """, "two parts of the pair have it")]
    [InlineData(""" "pairName": { "host": "kafka.example.com:9093" } """, "without a port")]
    [InlineData(""" "settings": { "BATON_NODE": 5 } """, "settings.BATON_NODE is unknown")]
    [InlineData(""" "settings": { "BATON_NODES": [5] } """, "give one line of text")]
    [InlineData(""" "settings": { "BATON_PAIRED": false } """, "is set by this command")]
    [InlineData(""" "settings": { "BATON_NETWORK": 7 } """, "Move it to first.settings or second.settings")]
    [InlineData(""" "settings": { "BATON_CURRENT_CLIENT_SECRET": "hunter2" } """, "must not hold")]
    public void A_mistake_is_refused_with_its_key(string keys, string expected)
    {
        var message = Assert.Throws<DeploymentException>(() => Parse(keys)).Message;

        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_that_PowerShell_has_saved_is_read()
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, TextWith("").ReplaceLineEndings("\r\n"), Encoding.Unicode);

        var file = new PairFileReader(path, Checkout).Read();

        File.Delete(path);
        Assert.Equal("eastus", file.First.Environment.Region);
    }

    // Otherwise the plan could not tell that the setting is applied, and every run would deploy again.
    [Fact]
    public void The_provisioning_returns_every_setting_that_the_file_may_have()
    {
        var allowed = Checkout.Defaults.Keys.Where(name => ClusterSettings.WhyNotInFile(name, isShared: false, Checkout) is null).ToList();

        Assert.Contains("BATON_NODES", allowed, StringComparer.Ordinal);
        Assert.Empty(allowed.Except(TemplatesStandIn.Returned, StringComparer.Ordinal));
    }

    [Fact]
    public void A_folder_outside_a_checkout_is_refused() => Assert.Contains(
        "is not in a checkout",
        Assert.Throws<DeploymentException>(() => Checkout.Around(Path.GetPathRoot(DocsPage.Root)!)).Message,
        StringComparison.Ordinal);

    /// <summary>The example file, with further keys that win over its own.</summary>
    internal static string TextWith(string keys) =>
        $"{Example.Replace($"{Guid.Empty}", AzureStandIn.SubscriptionId, StringComparison.Ordinal).TrimEnd()[..^1]}{keys}}}";

    internal static PairFile Parse(string keys) => new PairFileReader("pair.jsonc", Checkout).Parse(TextWith(keys));
}
