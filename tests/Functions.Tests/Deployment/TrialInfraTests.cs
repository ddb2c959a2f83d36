using Baton.Deployment.Azd;
using Baton.Deployment.Sizes;

namespace Baton.Functions.Tests.Deployment;

/// <summary>The templates with <c>BATON_SIZE=trial</c> and <c>BATON_KAFKA</c>.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
[Tier(Tier.Gate), Needs(Tool.Bicep)]
public sealed class TrialInfraTests
{
    private static readonly Lazy<Task<AzdEnvironment>> Trial = new(
        () => AzdEnvironment.NewAsync(("BATON_SIZE", "trial"), ("BATON_KAFKA", "true"), ("BATON_ALERT_EMAIL", "a@example.com")));

    [Fact]
    public async Task A_trial_has_two_nodes_with_table_journals_and_one_gateway_and_its_alerts_expect_no_more()
    {
        var azd = await Trial.Value;
        var kubernetes = Assert.Single(azd.Main.Resources("Microsoft.ContainerService/managedClusters"))["properties"]!;
        var gateway = Assert.Single((await azd.GatewayAsync()).Resources("Microsoft.App/containerApps"))["properties"]!;
        var missing = azd.Main.All.Single(r => (string?)r["name"] == "baton-nodes-missing")["properties"]!["criteria"]!["allOf"]![0]!;

        Assert.Equal(2, (int)kubernetes["agentPoolProfiles"]![0]!["count"]!);
        Assert.Equal("2", (string?)(await azd.ManifestsAsync())["StatefulSet"]["replicas"]);
        Assert.Equal(1, (int)gateway["template"]!["scale"]!["minReplicas"]!);
        Assert.EndsWith("nodes < 2", (string?)missing["query"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_price_is_computed_for_the_size_that_the_templates_deploy_by_default() =>
        Assert.Equal(ClusterSize.Of(new AzdSettings((await AzdEnvironment.Plain.Value).Values)), ClusterSize.Of(new AzdSettings([])));

    [Fact]
    public async Task Without_a_name_or_a_certificate_gateways_advertise_their_own_host_and_may_read_the_issued_certificate()
    {
        var azd = await Trial.Value;
        var settings = (await DeployedProgram.GatewayAsync(azd)).Environment;

        Assert.Equal(new Uri(azd.Values["BATON_GATEWAY_URL"]).Host, settings["Kafka__AdvertisedHost"]);
        Assert.Contains(azd.Main.Assignments, a => a is { Who: "gateways", Scope: "kafka-certificate" });
    }

    [Theory]
    [InlineData("false", "kafka.example.com", false)]
    [InlineData("", "", false)]
    [InlineData("", "kafka.example.com", true)]
    public async Task The_name_decides_on_the_Kafka_port_only_if_the_switch_is_empty(string kafka, string host, bool isOpen)
    {
        var values = new Dictionary<string, string>((await Trial.Value).Values, StringComparer.Ordinal)
        {
            ["BATON_KAFKA"] = kafka,
            ["BATON_KAFKA_HOST"] = host,
        };

        var infra = await AzdEnvironment.DeployAsync("gateway", ["--resource-group", "any"], values);

        var gateway = Assert.Single(infra.Resources("Microsoft.App/containerApps"));
        Assert.Equal(isOpen, gateway["properties"]!["configuration"]!["ingress"]!["additionalPortMappings"] is not null);
        Assert.Equal(isOpen, gateway.ToJsonString().Contains("kafka", StringComparison.OrdinalIgnoreCase));
    }
}
