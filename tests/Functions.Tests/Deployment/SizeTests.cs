using System.Globalization;
using Baton.Deployment;
using Baton.Deployment.Azd;
using Baton.Deployment.Pricing;
using Baton.Deployment.Sizes;

namespace Baton.Functions.Tests.Deployment;

/// <summary><c>BATON_SIZE</c>, AKS's limits and the price. Settings are written as for <c>azd env set</c>.</summary>
public sealed class SizeTests
{
    private const string Standard = "BATON_NODES=3 BATON_GATEWAYS=2";
    private const string Trial = "BATON_NODES=2 BATON_GATEWAYS=1";
    private const string Exists = "AZURE_AKS_CLUSTER_NAME=aks BATON_CONTROL_PLANE_URL=https://azure.invalid";

    [Theory]
    [InlineData("", 3, 2)]
    [InlineData("BATON_SIZE=trial", 2, 1)]
    [InlineData("BATON_SIZE=trial BATON_NODES= BATON_GATEWAYS=2", 2, 2)]
    public void The_size_chooses_what_is_not_set(string settings, int nodes, int gateways) =>
        Assert.Equal(new ClusterSize(nodes, "Standard_D2ads_v5", gateways, 0.5), ClusterSize.Of(Settings(settings)));

    [Theory]
    [InlineData("BATON_SIZE", "small", "standard or trial")]
    [InlineData("BATON_NODES", "1", "BATON_SIZE=trial")]
    [InlineData("BATON_NODES", "131", "room for 130")]
    [InlineData("BATON_NODES", "99999999999", "whole number")]
    [InlineData("BATON_GATEWAYS", "0", "whole number")]
    [InlineData("BATON_GATEWAY_CORES", "0,5", "0.5, 1, 2 or 4")]
    [InlineData("BATON_MACHINE_SIZE", "D2ads_v5", "name of a VM size")]
    [InlineData("BATON_MACHINE_SIZE", "Standard_DS1_v2", "two vCPUs")]
    [InlineData("BATON_MACHINE_SIZE", "standard_b4ms", "B series")]
    [InlineData("BATON_NODE_POOL", "new-nodes", "lowercase letters and digits")]
    [InlineData("BATON_NODE_POOL", "thirteenchars", "up to 12")]
    public void A_bad_value_is_refused_with_its_name_and_the_fix(string name, string value, string fix)
    {
        var message = Refusal($"{name}={value}");

        Assert.StartsWith($"{name} is {value}", message, StringComparison.Ordinal);
        Assert.Contains(fix, message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("BATON_NODES=130 BATON_NODE_POOL=twelvechars2")]
    [InlineData("BATON_NODES=131 BATON_NODE_SUBNET_ID=/own")]
    [InlineData("BATON_MACHINE_SIZE=Standard_E16-4ads_v5")]
    [InlineData("BATON_MACHINE_SIZE=Standard_D11_v2")]
    [InlineData($"{Exists} {Standard}")]
    [InlineData($"{Exists} {Trial}")]
    [InlineData($"{Exists} {Trial} BATON_SIZE=trial BATON_PROVISIONED_SIZE=trial")]
    public void Usual_settings_pass_without_a_warning(string settings) => Assert.Empty(SizeCheck.Run(Settings(settings)));

    [Theory]
    [InlineData("")]
    [InlineData("1 Standard_D2ads_v5")]
    public void A_cluster_that_already_has_one_node_is_only_warned(string provisionedPool)
    {
        var settings = Settings($"{Exists} BATON_NODES=1");
        settings["BATON_PROVISIONED_POOL"] = provisionedPool;

        Assert.StartsWith("BATON_NODES is 1", Assert.Single(SizeCheck.Run(settings)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_cluster_cannot_shrink_to_one_node()
    {
        var settings = Settings($"{Exists} BATON_NODES=1");
        settings["BATON_PROVISIONED_POOL"] = "3 Standard_D2ads_v5";

        Assert.Throws<DeploymentException>(() => SizeCheck.Run(settings));
    }

    [Theory]
    [InlineData($"{Exists} {Standard} BATON_SIZE=trial", Trial)]
    [InlineData($"{Standard} BATON_PROVISIONED_SIZE=standard BATON_SIZE=trial", Trial)]
    [InlineData($"{Exists} {Trial} BATON_PROVISIONED_SIZE=trial BATON_SIZE=", Standard)]
    [InlineData($"{Exists} {Trial} BATON_PROVISIONED_SIZE=trial BATON_NODES=5", "BATON_GATEWAYS=2")]
    public void Another_size_is_refused_while_the_former_ones_values_would_win_and_passes_after_the_advised_command(
        string settings, string advised)
    {
        Assert.Contains($"azd env set {advised}\n", Refusal(settings).ReplaceLineEndings("\n"), StringComparison.Ordinal);
        Assert.Empty(SizeCheck.Run(Settings($"{settings} {advised}")));
    }

    [Fact]
    public void A_value_that_is_kept_through_a_change_to_trial_is_named()
    {
        var kept = $"{Exists} {Trial} BATON_NODES=3 BATON_SIZE=trial";
        Assert.Contains("azd env set BATON_PROVISIONED_SIZE trial", Refusal(kept), StringComparison.Ordinal);

        var warning = Assert.Single(SizeCheck.Run(Settings($"{kept} BATON_PROVISIONED_SIZE=trial")));
        Assert.StartsWith("BATON_NODES is 3", warning, StringComparison.Ordinal);
    }

    // The figures are those of docs/operate/cost.md and deploy.md.
    [Theory]
    [InlineData("BATON_ALERT_EMAIL=a@example.com", 16.5)]
    [InlineData("BATON_PROMOTION_READY=true", 42)]
    [InlineData("BATON_PEER_NETWORK_ID=/other", 42)]
    [InlineData("BATON_PEER_NETWORK_ID=/other BATON_PROMOTION_READY=false", 0)]
    [InlineData("BATON_ZONE_REDUNDANT=true BATON_PROMOTION_READY=true", 168)]
    [InlineData("BATON_PRIVATE_NETWORK=true", 732)]
    [InlineData("BATON_PRIVATE_NETWORK=true BATON_WITNESS_ID=/witness", 739)]
    [InlineData("BATON_MACHINE_SIZE=Standard_D4ads_v5", 225.5)]
    public void A_setting_adds_its_price(string settings, double usd) =>
        Assert.Equal(usd, (double)(PriceOf(settings) - PriceOf("")), tolerance: 0.5);

    [Fact]
    public async Task The_manual_has_the_prices_that_a_plan_shows()
    {
        var page = await DocsPage.ReadAsync("operate/cost.md");

        Every.Item<FormattableString>(
            [
                $"| idle, US dollars a month | {PriceOf(""):F0} | {PriceOf("BATON_SIZE=trial"):F0} |",
                $"(automatic-promotion.md) | {MonthlyPrice.Witness:F2} per pair",
                $"(pair-name.md) | {MonthlyPrice.PairName} per pair",
                $"| {FixedCosts.LagSeries:F2}, for its lag",
            ],
            text => Assert.Contains(text.ToString(CultureInfo.InvariantCulture), page, StringComparison.Ordinal));
    }

    private static decimal PriceOf(string settings) => MonthlyPrice.OfCluster(Settings(settings).Values);

    private static string Refusal(string settings) => Assert.Throws<DeploymentException>(() => SizeCheck.Run(Settings(settings))).Message;

    private static AzdSettings Settings(string assignments)
    {
        var settings = new AzdSettings([]);
        foreach (var assignment in assignments.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(a => a.Split('=')))
        {
            settings[assignment[0]] = assignment[1];
        }

        return settings;
    }
}
