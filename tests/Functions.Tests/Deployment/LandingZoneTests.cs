using System.Text.Json.Nodes;

namespace Baton.Functions.Tests.Deployment;

/// <summary>The templates in a company's subscription: its policies, its network and its tags.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed class LandingZoneTests
{
    private const string Endpoints = "Microsoft.Network/privateEndpoints";
    private const string Networks = "Microsoft.Network/virtualNetworks";
    private const string Zones = "Microsoft.Network/privateDnsZones";

    // The enforced deny rules of Azure/Azure-Landing-Zones-Library at faae8cc that apply to these types, by reference id.
    // A null value requires only that the property is set.
    private static readonly (string Id, string Type, string Path, string? Value)[] Online =
    [
        ("KvSoftDelete", "vaults", "enableSoftDelete", "true"),
        ("KvPurgeProtection", "vaults", "enablePurgeProtection", "true"),
        ("Deny-KV-without-ArmRbac", "vaults", "enableRbacAuthorization", "true"),
        ("Deny-Kv-Secret-Content-Type", "secrets", "contentType", null),
        ("Deny-KV-Secrets-ValidityDays", "secrets", "attributes.exp", null),
        ("Deny-Storage-http", "storageAccounts", "supportsHttpsTrafficOnly", "true"),
        ("Deny-Storage-Tls", "storageAccounts", "minimumTlsVersion", "TLS1_2"),
        ("Deny-FunctionApp-Https", "sites", "httpsOnly", "true"),
        ("ContainerAppsHttpsOnlyEffect", "containerApps", "configuration.ingress.allowInsecure", "false"),
    ];

    private static readonly (string Id, string Type, string Path, string? Value)[] Corp =
    [
        .. Online,
        ("KeyVaultDenyPaasPublicIP", "vaults", "publicNetworkAccess", "Disabled"),
        ("StorageDenyPaasPublicIP", "storageAccounts", "publicNetworkAccess", "Disabled"),
        ("Deny-Storage-Public-Access", "storageAccounts", "allowBlobPublicAccess", "false"),
        ("AKSDenyPaasPublicIP", "managedClusters", "apiServerAccessProfile.enablePrivateCluster", "true"),
        ("ACRDenyPaasPublicIP", "registries", "publicNetworkAccess", "Disabled"),
        ("FunctionDenyPublicIP", "sites", "publicNetworkAccess", "Disabled"),
        ("Deny-Sb-PublicEndpoint", "namespaces", "publicNetworkAccess", "Disabled"),
        ("ContainerAppsEnvironmentDenyPublicIP", "managedEnvironments", "vnetConfiguration.internal", "true"),
        ("Deny-ContainerApps-Public-Network-Access", "containerApps", "configuration.ingress.external", "false"),
    ];

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task An_online_landing_zone_denies_only_what_two_settings_change()
    {
        Assert.Equal(["KvPurgeProtection", "Deny-KV-Secrets-ValidityDays"], Denied(Online, await AllAsync(AzdEnvironment.Plain)));
        Assert.Empty(Denied(Online, [.. await AllAsync(AzdEnvironment.Changed), .. (await AzdEnvironment.Witness.Value).All]));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_corp_landing_zone_denies_only_what_the_manual_exempts()
    {
        var denied = Denied(Corp, [.. await AllAsync(AzdEnvironment.Corp), .. (await AzdEnvironment.PrivateWitness.Value).All]);

        Assert.Contains(
            $"--policy-definition-reference-ids {string.Join(' ', denied)}\n",
            await CompiledInfra.ReadAsync("docs/operate/networks.md"),
            StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Every_subnet_has_a_security_group_and_that_of_the_gateways_admits_both_protocols()
    {
        var gateway = (await DeployedProgram.GatewayAsync(await AzdEnvironment.PrivateSecond.Value)).Environment;
        foreach (var azd in new[] { await AzdEnvironment.Full.Value, await AzdEnvironment.PrivateSecond.Value })
        {
            var groups = At(Assert.Single(azd.Main.Resources(Networks)), "subnets")!.AsArray().ToDictionary(
                subnet => (string)subnet!["name"]!,
                subnet => Assert.Single(azd.Main.All, r => (string?)r["id"] == (string?)At(subnet!, "networkSecurityGroup.id")),
                StringComparer.Ordinal);
            var ports = At(At(groups["gateways"], "securityRules")![0]!, "destinationPortRanges")!.AsArray().Select(p => (string?)p);

            Assert.Equal(["80", "443", gateway["Kafka__Port"], gateway["Kafka__PairPort"], "30000-32767"], ports);
        }
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_teams_tags_reach_every_resource_that_takes_tags()
    {
        JsonNode[] all =
        [
            .. await AllAsync(AzdEnvironment.Corp), .. await AllAsync(AzdEnvironment.PrivateSecond),
            .. (await AzdEnvironment.WitnessAsync("BATON_TAGS", AzdEnvironment.Tags)).All,
        ];

        Every.Item(
            all.Where(r => r["location"] is not null),
            r => Assert.Equal(("42", "Data team, a=b"), ((string?)r["tags"]?["cost-center"], (string?)r["tags"]?["owner"])));
    }

    [Theory, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    [InlineData("owner", "name=value")]
    [InlineData("a=1;A=2", "each name once")]
    [InlineData("a/b=1", "Azure allows none")]
    [InlineData("azd-service-name=mine", "another name")]
    public async Task A_bad_tag_is_refused(string tags, string advice) => Assert.Matches(
        $"BATON_TAGS has .*{advice}",
        (await Assert.ThrowsAsync<InvalidOperationException>(() => AzdEnvironment.WitnessAsync("BATON_TAGS", tags))).Message);

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_teams_network_is_used_and_gets_nothing_but_one_role_assignment()
    {
        const string Subnets = $"{TeamNetwork.Id}/subnets";
        var main = (await AzdEnvironment.Corp.Value).Main;
        var kubernetes = Assert.Single(OfType(main.All, "managedClusters"));
        var gateways = Assert.Single(OfType(main.All, "managedEnvironments"));
        var outside = Assert.Single(main.All, r => !((string)r["id"]!).Contains("rg-baton-a", StringComparison.Ordinal));

        Assert.Empty(main.Resources(Networks));
        Assert.StartsWith($"{Subnets}/aks/providers/Microsoft.Authorization/", (string?)outside["id"], StringComparison.Ordinal);
        Assert.Equal($"{Subnets}/aks", (string?)At(kubernetes, "agentPoolProfiles")![0]!["vnetSubnetID"]);
        Assert.Equal("userDefinedRouting", (string?)At(kubernetes, "networkProfile.outboundType"));
        Assert.Equal("192.168.8.10", (string?)At(kubernetes, "networkProfile.dnsServiceIP"));
        Assert.Equal($"{Subnets}/apps", (string?)At(gateways, "vnetConfiguration.infrastructureSubnetId"));
        Assert.Equal($"{Subnets}/functions", (string?)At(Assert.Single(OfType(main.All, "sites")), "virtualNetworkSubnetId"));
        Assert.Equal(Enumerable.Repeat($"{Subnets}/links", 6), main.Resources(Endpoints).Select(e => (string?)At(e, "subnet.id")));
        Assert.Contains("defaultDomain", (string?)Assert.Single(main.Resources(Zones))["name"], StringComparison.Ordinal);
        Assert.Equal(6, main.All.Count(r => r.ToJsonString().Contains($"{TeamNetwork.Hub}/providers/{Zones}/", StringComparison.Ordinal)));
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task Peering_and_on_request_DNS_records_are_left_to_the_team()
    {
        var azd = await (await AzdEnvironment.Corp.Value).UpAgainAsync(
            ("BATON_DNS_ZONES", "policy"), ("BATON_PEER_NETWORK_ID", AzdEnvironment.PeerNetwork));

        Every.Item(azd.Main.All, r => Assert.DoesNotMatch(@"privatelink\.|rg-other", r.ToJsonString()));
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task Moving_a_provisioned_cluster_to_another_network_is_refused()
    {
        var azd = await AzdEnvironment.Private.Value;

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => azd.UpAgainAsync(TeamNetwork.Settings));

        Assert.Contains("return to: no subnet ids", refusal.Message, StringComparison.Ordinal);
    }

    [Theory, Tier(Tier.Gate), Needs(Tool.Bicep)]
    [InlineData("registries", "roleAssignmentMode", "LegacyRegistryPermissions")]
    [InlineData("managedClusters", "autoUpgradeProfile.upgradeChannel", "stable")]
    [InlineData("managedClusters", "networkProfile.outboundType", "loadBalancer")]
    [InlineData("managedClusters", "networkProfile.dnsServiceIP", "172.16.0.10")]
    [InlineData("managedEnvironments", "appLogsConfiguration.destination", "log-analytics")]
    public async Task What_Azure_might_default_differently_is_pinned_as_released_clusters_have_it(string type, string path, string value) =>
        Assert.Equal(value, (string?)At(Assert.Single(OfType((await AzdEnvironment.Plain.Value).Main.All, type)), path));

    private static IEnumerable<string> Denied((string Id, string Type, string Path, string? Value)[] rules, JsonNode[] resources) =>
        from rule in rules
        let values = OfType(resources, rule.Type).Select(r => At(r, rule.Path)?.ToString()).DefaultIfEmpty()
        where values.Any(value => value is null || value != (rule.Value ?? value))
        select rule.Id;

    private static IEnumerable<JsonNode> OfType(IEnumerable<JsonNode> resources, string type) =>
        resources.Where(r => ((string)r["type"]!).Split('/')[^1] == type);

    // An expression that only Azure can evaluate stands for the members that it names.
    private static JsonNode? At(JsonNode resource, string path) => path.Split('.').Aggregate(
        resource["properties"],
        (node, name) => node is not JsonValue ? node?[name]
            : node.ToString().Contains($"'{name}'", StringComparison.Ordinal) ? node : null);

    private static async Task<JsonNode[]> AllAsync(Lazy<Task<AzdEnvironment>> environment)
    {
        var azd = await environment.Value;
        return [.. azd.Main.All, .. (await azd.GatewayAsync()).All];
    }
}
