using System.Net;
using System.Text.Json.Nodes;

namespace Baton.Functions.Tests.Deployment;

/// <summary><c>BATON_PRIVATE_NETWORK</c> closes every endpoint, and the programs still reach what they need.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed class PrivateNetworkTests
{
    private const string Accounts = "Microsoft.Storage/storageAccounts";
    private const string Apps = "Microsoft.Web/sites";
    private const string Endpoints = "Microsoft.Network/privateEndpoints";
    private const string Environments = "Microsoft.App/managedEnvironments";
    private const string Kubernetes = "Microsoft.ContainerService/managedClusters";
    private const string Namespaces = "Microsoft.ServiceBus/namespaces";
    private const string Networks = "Microsoft.Network/virtualNetworks";
    private const string Vaults = "Microsoft.KeyVault/vaults";
    private const string Zones = "Microsoft.Network/privateDnsZones";
    private const string Links = $"{Zones}/virtualNetworkLinks";
    private const string Page = "docs/operate/networks.md";

    // https://learn.microsoft.com/azure/private-link/private-endpoint-dns
    private static readonly (string Type, string GroupId, string Zone)[] PrivateLinks =
    [
        (Accounts, "blob", "privatelink.blob.core.windows.net"),
        (Accounts, "queue", "privatelink.queue.core.windows.net"),
        (Accounts, "table", "privatelink.table.core.windows.net"),
        (Apps, "sites", "privatelink.azurewebsites.net"),
        (Namespaces, "namespace", "privatelink.servicebus.windows.net"),
        (Vaults, "vault", "privatelink.vaultcore.azure.net"),
    ];

    private static readonly string[] WithoutEndpoint =
    [
        "Microsoft.Authorization/roleAssignments", "Microsoft.Authorization/roleDefinitions",
        "Microsoft.ManagedIdentity/userAssignedIdentities", "Microsoft.Network/networkSecurityGroups",
        "Microsoft.Resources/resourceGroups", "Microsoft.Web/serverfarms", Endpoints, Networks, Zones,
    ];

    // The manual names these.
    private static readonly string[] StayPublic =
        ["Microsoft.ContainerRegistry/registries", "Microsoft.Insights/components", "Microsoft.OperationalInsights/workspaces"];

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Only_the_registry_and_Azure_Monitor_stay_public()
    {
        var azd = await AzdEnvironment.PrivateSecond.Value;

        Assert.Equal(StayPublic, PublicTypes([.. azd.Main.All, .. (await azd.GatewayAsync()).All]));
        Assert.Empty(PublicTypes((await AzdEnvironment.PrivateWitness.Value).All));
    }

    [Fact]
    public void A_resource_of_an_unknown_type_counts_as_public() =>
        Assert.Equal(["Microsoft.Cache/redis"], PublicTypes([JsonNode.Parse("""{"type": "Microsoft.Cache/redis", "properties": {}}""")!]));

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Without_the_setting_nothing_is_closed_and_nothing_is_added()
    {
        string[] open = [.. StayPublic, Accounts, Apps, Environments, Kubernetes, Namespaces, Vaults];
        var (cluster, witness) = ((await AzdEnvironment.Full.Value).Main, await AzdEnvironment.Witness.Value);

        Assert.Equal(open.Order(StringComparer.Ordinal), PublicTypes(cluster.All));
        Assert.Equal([Accounts], PublicTypes(witness.All));
        Assert.Equal(["control-plane", "gateways", "nodes"], Subnets(cluster).Select(s => (string?)s["name"]));
        Every.Item(
            cluster.All.Concat(witness.All),
            resource => Assert.DoesNotMatch("(?i)private|publicNetworkAccess|networkAcls|premium", resource.ToJsonString()));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Each_closed_service_has_an_endpoint_that_resolves_in_the_clusters_network()
    {
        var infra = (await AzdEnvironment.Private.Value).Main;
        var network = Id(infra, Networks);

        Assert.Equal(
            PrivateLinks.SelectMany(link => infra.Resources(link.Type).Select(r => $"{r["id"]} {link.GroupId} {link.Zone}"))
                .Order(StringComparer.Ordinal),
            Connections(infra).Order(StringComparer.Ordinal));
        Every.Item(PrivateLinks, link => Assert.Contains(
            infra.Resources(Links),
            l => Text(l, "id").StartsWith($"{Group(infra)}/providers/{Zones}/{link.Zone}/", StringComparison.Ordinal)
                && LinkedNetwork(l) == network
                && Text(l["properties"]!, "resolutionPolicy") == "NxDomainRedirect"));
        Assert.Equal("Premium", Text(Assert.Single(infra.Resources(Namespaces))["sku"]!, "name"));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Endpoints_and_the_operators_machines_have_subnets_that_nothing_else_takes()
    {
        var infra = (await AzdEnvironment.PrivateSecond.Value).Main;
        var subnets = Subnets(infra).ToDictionary(s => Text(s, "name"), s => s["properties"]!, StringComparer.Ordinal);
        var ranges = subnets.Values.Select(s => IPNetwork.Parse(Text(s, "addressPrefix"))).ToList();

        Every.Item(ranges, range => Assert.Single(ranges, other => other.Contains(range.BaseAddress)));
        Every.Item(ranges, range => Assert.True(IPNetwork.Parse("10.1.0.0/16").Contains(range.BaseAddress)));
        Every.Item([subnets["endpoints"], subnets["clients"]], subnet => Assert.Null(subnet["delegations"]));
        Every.Item(
            infra.Resources(Endpoints),
            endpoint => Assert.Equal($"{Id(infra, Networks)}/subnets/endpoints", Text(endpoint["properties"]!["subnet"]!, "id")));

        // The API server's endpoint is among the nodes, whose rules admit only their own port.
        Assert.Equal("Disabled", Text(subnets["nodes"], "privateEndpointNetworkPolicies"));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_gateways_name_resolves_to_their_load_balancer_which_has_all_ports()
    {
        var azd = await AzdEnvironment.PrivateSecond.Value;
        var environment = Id(azd.Main, Environments);
        var record = Assert.Single(azd.Main.Resources($"{Zones}/A"), r => Text(r, "name").Contains(environment, StringComparison.Ordinal));
        var ingress = Assert.Single((await azd.GatewayAsync()).All)["properties"]!["configuration"]!["ingress"]!;

        Assert.EndsWith(".defaultDomain, '*')]", Text(record, "name"), StringComparison.Ordinal);
        Assert.Matches($"'{environment}'.*\\.staticIp]$", Address(record));

        // Otherwise only other apps of the environment would reach them.
        Assert.True((bool)ingress["external"]!);
        Assert.Equal([true, true], ingress["additionalPortMappings"]!.AsArray().Select(port => (bool)port!["external"]!));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Each_cluster_of_a_pair_resolves_the_other_from_its_own_zones()
    {
        var (first, second) = ((await AzdEnvironment.Private.Value).Main, (await AzdEnvironment.PrivateSecond.Value).Main);

        AssertResolves(second, first, from: second);
        AssertResolves(second, second, from: first);

        // A network links one zone of each name, and must not lose it with the other's resource group.
        Every.Item(
            second.Resources(Links).Where(l => Text(l, "name").StartsWith("privatelink.", StringComparison.Ordinal)),
            link => Assert.Equal(Text(link, "id").Split("/providers/")[0], LinkedNetwork(link).Split("/providers/")[0]));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_cluster_reaches_the_witness_through_an_endpoint_in_its_own_region_and_resource_group()
    {
        var (witness, cluster) = (await AzdEnvironment.PrivateWitness.Value, (await AzdEnvironment.PrivateSecond.Value).Main);

        Assert.Contains($"{Id(witness, Accounts)} blob privatelink.blob.core.windows.net", Connections(cluster), StringComparer.Ordinal);
        Every.Item(cluster.Resources(Endpoints), endpoint =>
        {
            Assert.StartsWith($"{Group(cluster)}/", Text(endpoint, "id"), StringComparison.Ordinal);
            Assert.Equal("westus2", Text(endpoint, "location"));
        });
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task Once_connected_a_cluster_is_provisioned_without_the_other_two_regions()
    {
        var second = await AzdEnvironment.PrivateSecond.Value;
        var again = string.Concat((await second.UpAgainAsync()).Main.All.Select(r => r.ToJsonString()));

        Assert.DoesNotContain(Group((await AzdEnvironment.Private.Value).Main), again, StringComparison.Ordinal);
        Assert.DoesNotContain(second.Values["BATON_WITNESS_ID"], again, StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task A_public_cluster_resolves_a_private_second_one_so_that_it_can_move_there()
    {
        var first = await AzdEnvironment.Plain.Value;
        var second = (await first.SecondAsync(("BATON_PRIVATE_NETWORK", "true"))).Main;

        AssertResolves(second, second, from: first.Main);
        Assert.DoesNotContain(
            second.Resources($"{Zones}/A"), record => Address(record).Contains(Group(first.Main), StringComparison.Ordinal));
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task A_public_second_cluster_for_a_private_one_is_refused() => await AssertRefusedAsync(
        "BATON_PEER_NETWORK_ID .*private cluster.* true", (await AzdEnvironment.Private.Value).SecondAsync());

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Making_a_provisioned_cluster_private_is_refused() => await AssertRefusedAsync(
        "is true.*provisioned as public",
        (await AzdEnvironment.Plain.Value).UpAgainAsync(("BATON_PRIVATE_NETWORK", "true")));

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task Making_a_provisioned_cluster_public_is_refused() => await AssertRefusedAsync(
        "is false.*provisioned as private",
        (await AzdEnvironment.Private.Value).UpAgainAsync(("BATON_PRIVATE_NETWORK", "false")));

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task A_witness_id_that_cannot_be_applied_is_refused()
    {
        var id = Id(await AzdEnvironment.Witness.Value, Accounts);

        await AssertRefusedAsync("only a private cluster", (await AzdEnvironment.Plain.Value).UpAgainAsync(("BATON_WITNESS_ID", id)));
        await AssertRefusedAsync(
            "not the id of a storage account",
            (await AzdEnvironment.Private.Value).UpAgainAsync(("BATON_WITNESS_ID", "https://witness.invalid/witness/pair.json")));
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task A_private_witness_can_be_opened_again()
    {
        var account = Assert.Single((await AzdEnvironment.WitnessAsync("BATON_PRIVATE_NETWORK", "false")).Resources(Accounts));

        Assert.Equal("Enabled", Text(account["properties"]!, "publicNetworkAccess"));
        Assert.Equal("Allow", Text(account["properties"]!["networkAcls"]!, "defaultAction"));
    }

    [Fact, Tier(Tier.Lint), Needs(Tool.Bicep)]
    public async Task The_manual_prices_what_is_deployed()
    {
        var infra = (await AzdEnvironment.Private.Value).Main;
        var units = (int)Assert.Single(infra.Resources(Namespaces))["sku"]!["capacity"]!;

        // AKS creates one more endpoint, for its API server.
        var (endpoints, zones) = (infra.Resources(Endpoints).Count() + 1, infra.Resources(Zones).Count());
        var total = (730 * ((units * 0.9275) + (endpoints * 0.01))) + (zones * 0.50);
        var page = await CompiledInfra.ReadAsync(Page);

        Every.Item(
            [$"| {endpoints} private endpoints", $"| {zones} private DNS zones", $"**{(int)Math.Round(total)}**"],
            priced => Assert.Contains(priced, page, StringComparison.Ordinal));
    }

    /// <summary>The top-level types of which a resource is not known to be closed. A new type is public until it is handled here.</summary>
    private static IEnumerable<string> PublicTypes(IReadOnlyList<JsonNode> resources) => resources
        .Where(r => Text(r, "type").Count(c => c == '/') == 1 && !IsClosed(Text(r, "type"), r["properties"], resources))
        .Select(r => Text(r, "type")).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    private static bool IsClosed(string type, JsonNode? properties, IReadOnlyList<JsonNode> all) => type switch
    {
        Accounts or Vaults =>
            (string?)properties?["publicNetworkAccess"] == "Disabled" && (string?)properties["networkAcls"]?["bypass"] == "None",
        Apps or Namespaces => (string?)properties?["publicNetworkAccess"] == "Disabled",
        Environments => (bool?)properties?["vnetConfiguration"]?["internal"] == true,
        Kubernetes => (bool?)properties?["apiServerAccessProfile"]?["enablePrivateCluster"] == true,

        // As closed as its environment, which is checked on its own.
        "Microsoft.App/containerApps" => all.Any(
            r => Text(r, "type") == Environments && Text(properties!, "environmentId").EndsWith(Text(r, "name"), StringComparison.Ordinal)),
        _ => WithoutEndpoint.Contains(type, StringComparer.Ordinal),
    };

    /// <summary>The deployment makes the control plane, the vault and the gateways of a cluster resolve in another's network.</summary>
    private static void AssertResolves(CompiledInfra deployment, CompiledInfra cluster, CompiledInfra from)
    {
        var (app, vault) = (Assert.Single(cluster.Names(Apps)), Assert.Single(cluster.Names(Vaults)));
        var (appZone, vaultZone) = (PrivateLinks.Single(l => l.Type == Apps).Zone, PrivateLinks.Single(l => l.Type == Vaults).Zone);
        var links = deployment.Resources(Links).Where(l => LinkedNetwork(l) == Id(from, Networks)).ToList();

        foreach (var (zone, name, source) in new[] { (appZone, app, app), (appZone, $"{app}.scm", app), (vaultZone, vault, vault) })
        {
            var record = Assert.Single(deployment.All, r => Text(r, "id") == $"{Group(from)}/providers/{Zones}/{zone}/A/{name}");
            Assert.Contains($"'{Group(cluster)}/providers/{Zones}/{zone}/A/{source}'", Address(record), StringComparison.Ordinal);
            Assert.Contains(links, link => Text(link, "name").StartsWith($"{zone}/", StringComparison.Ordinal));
        }

        Assert.Contains(links, link => Text(link, "name").Contains($"'{Id(cluster, Environments)}'", StringComparison.Ordinal));
    }

    private static async Task AssertRefusedAsync(string pattern, Task provisioning) =>
        Assert.Matches(pattern, (await Assert.ThrowsAsync<InvalidOperationException>(() => provisioning)).Message);

    /// <summary>Target, sub-resource and DNS zone of each endpoint.</summary>
    private static IEnumerable<string> Connections(CompiledInfra infra) =>
        from endpoint in infra.Resources(Endpoints)
        let connection = endpoint["properties"]!["privateLinkServiceConnections"]![0]!["properties"]!
        let zoneGroup = infra.All.Single(r => Text(r, "id") == $"{endpoint["id"]}/privateDnsZoneGroups/default")
        let zoneId = Text(zoneGroup["properties"]!["privateDnsZoneConfigs"]![0]!["properties"]!, "privateDnsZoneId")
        let zone = infra.Resources(Zones).First(z => Text(z, "id") == zoneId)
        select $"{connection["privateLinkServiceId"]} {connection["groupIds"]![0]} {zone["name"]}";

    private static IEnumerable<JsonNode> Subnets(CompiledInfra infra) =>
        Assert.Single(infra.Resources(Networks))["properties"]!["subnets"]!.AsArray().Select(subnet => subnet!);

    private static string Address(JsonNode record) => Text(record["properties"]!["aRecords"]![0]!, "ipv4Address");

    private static string LinkedNetwork(JsonNode link) => Text(link["properties"]!["virtualNetwork"]!, "id");

    private static string Group(CompiledInfra infra) => Id(infra, "Microsoft.Resources/resourceGroups");

    private static string Id(CompiledInfra infra, string type) => Text(Assert.Single(infra.Resources(type)), "id");

    private static string Text(JsonNode node, string member) => (string?)node[member] ?? "";
}
