using System.Text.Json.Nodes;

namespace Baton.Functions.Tests.Deployment;

/// <summary><c>infra/pair-name</c> creates a DNS name that outlives either cluster, and leads to the primary's gateways.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
[Tier(Tier.Gate)]
public sealed class PairNameInfraTests
{
    private const string First = "gateway.one.eastus.azurecontainerapps.io";
    private const string Second = "gateway.two.westus2.azurecontainerapps.io";

    internal static Lazy<Task<CompiledInfra>> Provisioned { get; } = new(() => ProvisionAsync("BATON_TAGS", AzdEnvironment.Tags));

    [Fact, Needs(Tool.Bicep)]
    public async Task There_is_only_a_global_profile_in_a_resource_group_of_its_own()
    {
        var infra = await Provisioned.Value;

        Assert.Equal(["centralus", "global"], infra.All.Select(r => (string?)r["location"]).Order(StringComparer.Ordinal));
        Every.Item(infra.All, r => Assert.Contains("/resourceGroups/rg-baton-pair", (string?)r["id"], StringComparison.Ordinal));
        Every.Item(infra.All, r => Assert.Equal("42", (string?)r["tags"]!["cost-center"]));
        Assert.EndsWith(".dnsConfig.fqdn]", (string?)infra.Outputs["BATON_PAIR_DNS_NAME"], StringComparison.Ordinal);
    }

    [Fact, Needs(Tool.Bicep)]
    public async Task Each_clusters_gateways_are_an_endpoint_that_is_probed_under_its_own_name()
    {
        var profile = await ProfileAsync();
        var endpoints = profile["endpoints"]!.AsArray().Select(endpoint => endpoint!["properties"]!).ToList();

        Assert.Equal("Priority", (string?)profile["trafficRoutingMethod"]);
        Assert.Equal([(First, 1), (Second, 2)], endpoints.Select(e => ((string)e["target"]!, (int)e["priority"]!)));
        Every.Item(endpoints, e => Assert.Equal($$"""[{"name":"Host","value":"{{e["target"]}}"}]""", e["customHeaders"]!.ToJsonString()));
    }

    [Fact, Needs(Tool.Bicep)]
    public async Task The_probe_asks_for_the_primary_and_the_name_leaves_a_dead_one_within_30_seconds()
    {
        var profile = await ProfileAsync();
        var probe = profile["monitorConfig"]!;
        var (interval, timeout) = ((int)probe["intervalInSeconds"]!, (int)probe["timeoutInSeconds"]!);
        var failures = (int)probe["toleratedNumberOfFailures"]! + 1;

        Assert.Equal("HTTPS 443 /health/primary", $"{probe["protocol"]} {probe["port"]} {probe["path"]}");

        // https://learn.microsoft.com/azure/traffic-manager/traffic-manager-monitoring has the allowed values.
        Assert.Equal(10, interval);
        Assert.InRange(timeout, 5, 9);
        Assert.InRange(failures, 2, 10);
        Assert.InRange((failures * interval) + timeout + (int)profile["dnsConfig"]!["ttl"]!, 0, 30);
    }

    [Fact, Needs(Tool.Bicep)]
    public async Task The_name_can_be_reserved_before_the_clusters_exist()
    {
        var infra = await ProvisionAsync("BATON_SECOND_GATEWAY_URL", "none", firstUrl: "none");

        Assert.Empty(Assert.Single(infra.Resources("Microsoft.Network/trafficmanagerprofiles"))["properties"]!["endpoints"]!.AsArray());
    }

    [Theory, Needs(Tool.Bicep)]
    [InlineData("BATON_SECOND_GATEWAY_URL", "none", "BATON_SECOND_GATEWAY_URL is none,")]
    [InlineData("BATON_FIRST_GATEWAY_URL", "kafka-a.example.com", "BATON_FIRST_GATEWAY_URL is kafka-a.example.com,")]
    [InlineData("BATON_SECOND_GATEWAY_URL", $"{Second}:9093", $"BATON_SECOND_GATEWAY_URL is {Second}:9093,")]
    [InlineData("BATON_SECOND_GATEWAY_URL", First, $"are both https://{First}")]
    public async Task An_address_that_is_not_that_of_each_clusters_gateways_is_refused(string name, string value, string expected) =>
        Assert.Contains(
            expected,
            (await Assert.ThrowsAsync<InvalidOperationException>(() => ProvisionAsync(name, value))).Message,
            StringComparison.Ordinal);

    private static async Task<JsonNode> ProfileAsync() =>
        Assert.Single((await Provisioned.Value).Resources("Microsoft.Network/trafficmanagerprofiles"))["properties"]!;

    private static Task<CompiledInfra> ProvisionAsync(string name, string value, string firstUrl = $"https://{First}") =>
        AzdEnvironment.DeployAsync("pair-name/main", [], new(StringComparer.Ordinal)
        {
            ["AZURE_ENV_NAME"] = "baton-pair",
            ["AZURE_LOCATION"] = "centralus",
            ["BATON_FIRST_GATEWAY_URL"] = firstUrl,
            ["BATON_SECOND_GATEWAY_URL"] = $"https://{Second}/",
            [name] = value,
        });
}
