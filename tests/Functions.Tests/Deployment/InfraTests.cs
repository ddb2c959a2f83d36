using System.Globalization;
using System.Reflection;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Deployment.Settings;
using Baton.DevHost.Clusters;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Functions.Tests.Deployment;

/// <summary>What <c>infra/</c> creates is what the app needs, no less and no more.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed partial class InfraTests
{
    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_app_starts_with_its_settings_and_each_of_them_is_read()
    {
        var settings = await SettingsAsync();
        var app = new WatchedSettings(settings);
        new ServiceCollection().AddCapabilities(new ConfigurationRoot([app]));

        string[] needed =
        [
            // No default fits what belongs to one cluster.
            .. app.Read.Where(name => name.StartsWith("Cluster:", StringComparison.Ordinal)),
            "Storage:BlobServiceUri", "Storage:TableServiceUri", "Storage:ClientId",

            // The host's.
            "APPLICATIONINSIGHTS_CONNECTION_STRING",
            "AzureWebJobsStorage:accountName", "AzureWebJobsStorage:credential", "AzureWebJobsStorage:clientId",
            .. DeclaredBindings.Connections.SelectMany(c => new[] { $"{c}:fullyQualifiedNamespace", $"{c}:credential", $"{c}:clientId" }),
        ];
        Assert.Empty(needed.Except(settings.Keys));
        Assert.Empty(settings.Keys.Except(needed).Except(app.Read));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_queues_are_those_of_the_functions()
    {
        var infra = await MainAsync();

        Assert.Equal(DeclaredBindings.Queues.Order(), infra.Names("Microsoft.ServiceBus/namespaces/queues").Order());
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Each_identity_has_the_roles_that_its_program_needs_and_no_other()
    {
        string[] needed =
        [
            // To scale by the length of a trigger's queue, the control plane must own it.
            "control plane: Azure Service Bus Data Owner on routine-reconcile",
            "control plane: Azure Service Bus Data Owner on urgent-failover",
            "control plane: Azure Service Bus Data Receiver on routine-reconcile-deadletter",
            "control plane: Azure Service Bus Data Receiver on urgent-failover-deadletter",
            "control plane: Azure Service Bus Data Sender on routine-reconcile-deadletter",
            "control plane: Azure Service Bus Data Sender on urgent-failover-deadletter",
            "control plane: Key Vault Secrets User on alternate-cluster-secret",
            "control plane: Key Vault Secrets User on alternate-gateway-secret",
            "control plane: Key Vault Secrets User on alternate-replication-secret",
            "control plane: Key Vault Secrets User on cluster-secret",
            "control plane: Key Vault Secrets User on gateway-secret",
            "control plane: Key Vault Secrets User on replication-secret",
            "control plane: Storage Blob Data Owner on storageAccounts",
            "control plane: Storage Queue Data Contributor on storageAccounts",
            "control plane: Storage Table Data Contributor on storageAccounts",
            "deployer: Azure Kubernetes Service RBAC Cluster Admin on rg-baton-a",
            "deployer: Key Vault Secrets Officer on vaults",
            "gateways: AcrPull on registries",
            "gateways: Azure Service Bus Data Sender on urgent-failover",
            "gateways: Key Vault Secrets User on alternate-client-secret",
            "gateways: Key Vault Secrets User on client-secret",
            "gateways: Key Vault Secrets User on gateway-secret",
            "gateways: Key Vault Secrets User on kafka-certificate",
            "gateways: Key Vault Secrets User on schema-password",

            // The machines of the nodes.
            "kubelet: AcrPull on registries",
            "kubernetes: Network Contributor on nodes",
            "nodes: Azure Service Bus Data Sender on routine-reconcile",
            "nodes: Azure Service Bus Data Sender on urgent-failover",
            "nodes: Key Vault Secrets User on alternate-client-secret",
            "nodes: Key Vault Secrets User on alternate-cluster-secret",
            "nodes: Key Vault Secrets User on alternate-gateway-secret",
            "nodes: Key Vault Secrets User on alternate-replication-secret",
            "nodes: Key Vault Secrets User on client-secret",
            "nodes: Key Vault Secrets User on cluster-secret",
            "nodes: Key Vault Secrets User on function-key",
            "nodes: Key Vault Secrets User on gateway-secret",
            "nodes: Key Vault Secrets User on node-certificate",
            "nodes: Key Vault Secrets User on replication-secret",
            "nodes: Storage Blob Data Contributor on snapshots",
            "nodes: Storage Blob Data Contributor on wal",
            "nodes: Storage Table Data Contributor on Nodes",
            "nodes: Storage Table Data Contributor on Timeline",
            "nodes: Storage Table Data Contributor on WalJournals",
            "nodes: Storage Table Data Contributor on WalManifests",
            "nodes: Storage Table Data Reader on ClusterState",
            "nodes: Storage Table Data Reader on Operations",
            "nodes: Storage Table Data Reader on ReplicateConfig",
        ];

        // A snapshot does not evaluate a secure parameter, so it has both alternatives for the Kafka certificate, with one id.
        var given = (await MainAsync()).Assignments.DistinctBy(a => a.Id, StringComparer.Ordinal)
            .Select(a => $"{a.Who}: {a.Role} on {a.Scope}");

        Assert.Equal(needed, given.Order(StringComparer.Ordinal));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task An_upgrade_deletes_the_released_templates_wide_roles_and_none_that_is_needed()
    {
        var azd = await AzdEnvironment.Plain.Value;
        var obsolete = azd.Values["BATON_OBSOLETE_ROLES"].Split(' ');

        // The names that the released template gives these assignments in the same environment.
        string[] released =
        [
            "f926c218-5e28-556f-8068-bdd33b180620", "cc0c0d8f-f7dd-5f8b-b162-f6c99de4f685", // Nodes: blobs and tables.
            "36ea51cb-384a-5e99-a44d-71cb08a38c3e", "a97aa362-1d35-5e1f-9ace-8de1a968d71c", // Nodes and gateways: Service Bus.
            "9c58dc3e-b080-53c6-bb11-39a1280309d4", // Control plane: Service Bus.
            "49d4015b-6b7a-588d-9241-8d129d562394", // Gateways: the function key.
        ];
        Assert.Equal(released.Order(StringComparer.Ordinal), obsolete.Select(id => id.Split('/')[^1]).Order(StringComparer.Ordinal));
        Assert.Empty(obsolete.Intersect(azd.Main.Assignments.Select(a => a.Id), StringComparer.Ordinal));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Gateways_cannot_read_the_function_key()
    {
        var azd = await AzdEnvironment.Plain.Value;

        Assert.DoesNotContain(azd.Main.Assignments, a => a is { Who: "gateways", Scope: "function-key" });
        Assert.DoesNotContain("function-key", (await DeployedProgram.GatewayAsync(azd)).Secrets, StringComparer.Ordinal);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Nodes_serve_TLS_unless_it_is_off_and_every_program_trusts_their_CA_either_way()
    {
        foreach (var (azd, scheme) in new[] { (await AzdEnvironment.Plain.Value, "HTTPS"), (await AzdEnvironment.Changed.Value, "HTTP") })
        {
            var (node, gateway) = (await DeployedProgram.NodeAsync(azd), await DeployedProgram.GatewayAsync(azd));
            var container = (await azd.ManifestsAsync())["StatefulSet"]["template"]!["spec"]!["containers"]![0]!;

            Assert.StartsWith($"{scheme}://", node.Environment["Node__Endpoint"], StringComparison.Ordinal);
            Assert.Equal(scheme == "HTTPS", node.Environment.ContainsKey("Tls__Certificate"));
            Assert.Equal(scheme, (string?)container["readinessProbe"]!["httpGet"]!["scheme"]);
            Assert.Equal(scheme, (string?)container["livenessProbe"]!["httpGet"]!["scheme"]);
            Every.Item(
                [node.Environment["Tls__Ca"], gateway.Environment["Tls__Ca"], AppSettings(azd)["Tls:Ca"]],
                trusted => Assert.Equal($"{azd.Values["BATON_TLS_CA"]},", trusted));
        }
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_local_cluster_as_deployed_has_the_defaults_of_the_templates()
    {
        var (azd, local) = (await AzdEnvironment.Full.Value, Conditions.Deployed);
        var (node, gateway) = ((await DeployedProgram.NodeAsync(azd)).Environment, (await DeployedProgram.GatewayAsync(azd)).Environment);

        Assert.Equal($"{local.LeaderPolicy}", AppSettings(azd)["Placement:LeaderPolicy"]);
        Assert.Equal($"{local.WritesPerSecond}", node["Wal__WritesPerSecond"]);
        Assert.Equal($"{local.PaceMs}", node["Wal__PaceMs"]);
        Assert.Equal($"{local.KafkaMaxIdleMs}", gateway["Kafka__MaxIdleMs"]);
        Assert.True(local.KafkaMaxIdleMs < 240_000, "The gateway must close an idle connection before Azure drops it.");
        Assert.Equal(local.UsesTls, node.ContainsKey("Tls__Certificate"));
        Assert.Equal(local.UsesTableJournal, bool.Parse(node["Wal__LowLatency"]));

        // A local cluster does not set it.
        Assert.Equal("", gateway["Kafka__BrokerIds"]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_operator_chooses_the_pace_the_leader_policy_and_the_configs_of_new_topics()
    {
        var azd = await AzdEnvironment.Changed.Value;
        var node = (await DeployedProgram.NodeAsync(azd)).Environment;

        Assert.Equal(nameof(LeaderPolicy.Spread), AppSettings(azd)["Placement:LeaderPolicy"]);
        Assert.Equal(("60", "0"), (node["Wal__WritesPerSecond"], node["Wal__PaceMs"]));
        Assert.Equal("max.message.bytes=5000000;cleanup.policy=compact,delete", node["Metadata__DefaultTopicConfigs"]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_node_that_cannot_join_stops_a_rollout_and_is_not_restarted() =>
        Assert.Equal(["/ready", "/health"], (await DeployedProgram.NodeAsync(await AzdEnvironment.Plain.Value)).Probes);

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_replicas_fit_into_the_pods_request_and_that_into_half_of_the_disk()
    {
        var azd = await AzdEnvironment.Plain.Value;
        var budget = long.Parse((await DeployedProgram.NodeAsync(azd)).Environment["Replicas__MaxBytes"], CultureInfo.InvariantCulture);
        var requests = (await azd.ManifestsAsync())["StatefulSet"]["template"]!["spec"]!["containers"]![0]!["resources"]!["requests"]!;
        var requestGiB = long.Parse(((string)requests["ephemeral-storage"]!).TrimEnd('G', 'i'), CultureInfo.InvariantCulture);
        var pool = Assert.Single(azd.Main.Resources("Microsoft.ContainerService/managedClusters"))["properties"]!["agentPoolProfiles"]![0]!;

        Assert.InRange(budget, 1, (requestGiB - 1) << 30);
        Assert.InRange(requestGiB, 1, (int)pool["osDiskSizeGB"]! / 2);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Nodes_export_metrics_for_each_channel_only_on_request()
    {
        const string Setting = "AzureMonitor__PerChannelMetrics";

        Assert.Equal("false", (await DeployedProgram.NodeAsync(await AzdEnvironment.Plain.Value)).Environment[Setting]);
        Assert.Equal("true", (await DeployedProgram.NodeAsync(await AzdEnvironment.Changed.Value)).Environment[Setting]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Nodes_and_gateways_take_the_tenants_tokens_and_drop_the_client_secret_only_on_request()
    {
        var (usual, changed) = (await AzdEnvironment.Plain.Value, await AzdEnvironment.Changed.Value);
        var issuer = changed.Values["BATON_OIDC_ISSUER"];
        string[] requested = [issuer, "client-id", "Kafka", "role:Admin", "false"];

        Assert.NotEmpty(issuer);
        Assert.Equal(["", "", "", "", "true"], Settings((await DeployedProgram.NodeAsync(usual)).Environment));
        Assert.Equal(["", "", "", "", "true"], Settings((await DeployedProgram.GatewayAsync(usual)).Environment));
        Assert.Equal(requested, Settings((await DeployedProgram.NodeAsync(changed)).Environment));
        Assert.Equal(requested, Settings((await DeployedProgram.GatewayAsync(changed)).Environment));

        static string[] Settings(Dictionary<string, string> of) =>
            [of["Oidc__Issuer"], of["Oidc__Audience"], of["Oidc__Scopes"], of["Oidc__Superusers"], of["Cluster__AcceptClientSecret"]];
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_control_plane_takes_the_same_tokens_and_has_its_own_roles()
    {
        var (usual, changed) = (await AzdEnvironment.Plain.Value, await AzdEnvironment.Changed.Value);

        Assert.Equal(["", "", "", "", ""], Settings(AppSettings(usual)));
        Assert.Equal(["client-id", "Kafka", "role:Viewer", "role:OnCall"], Settings(AppSettings(changed))[1..]);

        // Only Azure can evaluate the issuer's expression.
        Assert.Contains("/v2.0", AppSettings(changed)["Oidc:Issuer"], StringComparison.Ordinal);

        static string[] Settings(Dictionary<string, string> of) =>
            [of["Oidc:Issuer"], of["Oidc:Audience"], of["Oidc:Scopes"], of["Oidc:Readers"], of["Oidc:Operators"]];
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_operator_chooses_the_number_and_size_of_the_gateways()
    {
        Assert.Equal("2 to 10 of 0.5, 1Gi", await SizeAsync(await AzdEnvironment.Plain.Value));
        Assert.Equal("6 to 12 of 2, 4Gi", await SizeAsync(await AzdEnvironment.Changed.Value));

        static async Task<string> SizeAsync(AzdEnvironment azd)
        {
            var template = Gateway(await azd.GatewayAsync())["properties"]!["template"]!;
            var (scale, size) = (template["scale"]!, template["containers"]![0]!["resources"]!);
            return $"{scale["minReplicas"]} to {scale["maxReplicas"]} of {size["cpu"]}, {size["memory"]}";
        }
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Deleted_blobs_and_containers_are_kept_for_a_day_unless_that_is_turned_off()
    {
        foreach (var name in (string[])["deleteRetentionPolicy", "containerDeleteRetentionPolicy"])
        {
            Assert.Equal((true, 1), Policy(await AzdEnvironment.Plain.Value, name));
            Assert.Equal((false, null), Policy(await AzdEnvironment.Changed.Value, name));
        }

        static (bool IsEnabled, int? Days) Policy(AzdEnvironment azd, string name)
        {
            var policy = Assert.Single(azd.Main.Resources("Microsoft.Storage/storageAccounts/blobServices"))["properties"]![name]!;
            return ((bool)policy["enabled"]!, (int?)policy["days"]);
        }
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Only_the_storage_account_is_locked_and_only_on_request()
    {
        const string Locks = "Microsoft.Authorization/locks";
        Assert.Empty((await AzdEnvironment.Plain.Value).Main.Resources(Locks));

        var azd = await AzdEnvironment.Changed.Value;
        var only = Assert.Single(azd.Main.Resources(Locks));

        Assert.Equal($"{azd.Values["BATON_STORAGE_ID"]}/providers/{Locks}/baton-data", (string?)only["id"]);
        Assert.Equal("CanNotDelete", (string?)only["properties"]!["level"]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_control_plane_is_zone_redundant_only_on_request()
    {
        Assert.False(IsZoneRedundant(await AzdEnvironment.Plain.Value));
        Assert.True(IsZoneRedundant(await AzdEnvironment.Changed.Value));

        static bool IsZoneRedundant(AzdEnvironment azd) =>
            (bool)Assert.Single(azd.Main.Resources("Microsoft.Web/serverfarms"))["properties"]!["zoneRedundant"]!;
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task From_outside_Kubernetes_only_the_nodes_port_is_open_and_not_to_the_internet()
    {
        var azd = await AzdEnvironment.Full.Value;
        var subnet = Assert.Single(azd.Main.Resources("Microsoft.Network/virtualNetworks"))["properties"]!["subnets"]!.AsArray()
            .Single(s => (string?)s!["name"] == "nodes")!["properties"]!;
        var group = Assert.Single(azd.Main.All, r => (string?)r["id"] == (string?)subnet["networkSecurityGroup"]!["id"]);
        var rules = group["properties"]!["securityRules"]!.AsArray().Select(r => r!["properties"]!).OrderBy(r => (int)r["priority"]!)
            .Select(r => $"{r["access"]} {r["direction"]} from {r["sourceAddressPrefix"]} to {r["destinationPortRange"]}");

        Assert.Equal(
            [
                $"Allow Inbound from {subnet["addressPrefix"]} to *",
                $"Allow Inbound from VirtualNetwork to {(await DeployedProgram.NodeAsync(azd)).Port}",
                "Allow Inbound from AzureLoadBalancer to *",
                "Deny Inbound from * to *",
            ],
            rules);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Kubernetes_takes_only_Entra_logins_with_Azures_roles()
    {
        var kubernetes = Assert.Single((await MainAsync()).Resources("Microsoft.ContainerService/managedClusters"))["properties"]!;

        Assert.True((bool?)kubernetes["disableLocalAccounts"]);
        Assert.True((bool?)kubernetes["aadProfile"]!["managed"]);
        Assert.True((bool?)kubernetes["aadProfile"]!["enableAzureRBAC"]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Of_the_pods_only_nodes_reach_a_node()
    {
        var azd = await AzdEnvironment.Full.Value;
        var specs = await azd.ManifestsAsync();
        var app = (string?)specs["StatefulSet"]["template"]!["metadata"]!["labels"]!["app"];
        var rule = Assert.Single(specs["NetworkPolicy"]["ingress"]!.AsArray())!;
        var kubernetes = Assert.Single(azd.Main.Resources("Microsoft.ContainerService/managedClusters"))["properties"]!;

        Assert.Equal("cilium", (string?)kubernetes["networkProfile"]!["networkPolicy"]);
        Assert.Equal(app, (string?)specs["NetworkPolicy"]["podSelector"]!["matchLabels"]!["app"]);
        Assert.Equal($"{(await DeployedProgram.NodeAsync(azd)).Port}", (string?)Assert.Single(rule["ports"]!.AsArray())!["port"]);
        Assert.Collection(
            rule["from"]!.AsArray(),
            nodes => Assert.Equal(app, (string?)nodes!["podSelector"]!["matchLabels"]!["app"]),
            others => Assert.Equal("10.3.16.0/20", (string?)others!["ipBlock"]!["except"]![0]));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_node_uses_its_machines_resolver_and_may_reach_it_there()
    {
        var specs = await (await AzdEnvironment.Plain.Value).ManifestsAsync();
        var anywhere = Assert.Single(specs["NetworkPolicy"]["egress"]!.AsArray(), rule => rule!["to"] is null)!;

        Assert.Equal("Default", (string?)specs["StatefulSet"]["template"]!["spec"]!["dnsPolicy"]);
        Assert.Equal(["UDP 53", "TCP 53"], anywhere["ports"]!.AsArray().Select(p => $"{p!["protocol"]} {p["port"]}"));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_rollout_leaves_out_the_first_node_only_on_request()
    {
        Assert.Equal("0", await PartitionAsync(await AzdEnvironment.Plain.Value));
        Assert.Equal("1", await PartitionAsync(await AzdEnvironment.Changed.Value));

        static async Task<string?> PartitionAsync(AzdEnvironment azd) =>
            (string?)(await azd.ManifestsAsync())["StatefulSet"]["updateStrategy"]!["rollingUpdate"]!["partition"];
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_function_app_has_the_runtime_of_its_project()
    {
        var app = Assert.Single((await MainAsync()).Resources("Microsoft.Web/sites"));
        var config = app["properties"]!["functionAppConfig"]!;

        Assert.Equal("dotnet-isolated", (string?)config["runtime"]!["name"]);
        Assert.Equal(
            $".NETCoreApp,Version=v{config["runtime"]!["version"]}",
            typeof(Composition).Assembly.GetCustomAttribute<TargetFrameworkAttribute>()!.FrameworkName);

        var service = app["tags"]!["azd-service-name"];
        Assert.Contains(
            $"\n  {service}:\n    project: ./src/Functions\n", await CompiledInfra.ReadAsync("azure.yaml"), StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Failover_is_always_ready_and_in_a_pair_so_is_promotion()
    {
        var failover = $"2 function:{DeclaredBindings.HandlerOf(QueueNames.Urgent)}";

        Assert.Equal([failover], Ready(await AzdEnvironment.Plain.Value));
        Assert.Equal([failover, "1 http", "1 durable"], Ready(await AzdEnvironment.Full.Value));

        // Zone-redundant, and already peered.
        Assert.Equal([failover, "2 http", "2 durable"], Ready(await AzdEnvironment.Changed.Value));

        static IEnumerable<string> Ready(AzdEnvironment azd) =>
            Scale(azd.Main)["alwaysReady"]!.AsArray().Select(group => $"{group!["instanceCount"]} {group["name"]}");
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_idle_bill_prices_the_sizes_that_are_deployed()
    {
        var infra = (await AzdEnvironment.Plain.Value).Main;
        var pool = Assert.Single(infra.Resources("Microsoft.ContainerService/managedClusters"))["properties"]!["agentPoolProfiles"]![0]!;
        var prices = await CompiledInfra.ReadAsync("src/Deployment/Pricing/Price.cs");

        Every.Item(
            [
                $"InstanceGb = {(int)Scale(infra)["instanceMemoryMB"]! / 1024.0};",
                $"ReadyInstances = {Scale(infra)["alwaysReady"]!.AsArray().Sum(group => (int)group!["instanceCount"]!)};",
                $"Virtual Machines, {string.Join(' ', ((string)pool["vmSize"]!).Split('_')[1..])},",
                $"Service Bus, {Assert.Single(infra.Resources("Microsoft.ServiceBus/namespaces"))["sku"]!["name"]} Messaging",
            ],
            priced => Assert.Contains(priced, prices, StringComparison.Ordinal));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Two_clusters_of_a_pair_have_their_networks_joined_both_ways()
    {
        var peerings = (await MainAsync()).Resources("Microsoft.Network/virtualNetworks/virtualNetworkPeerings")
            .Select(p => (
                Of: ((string)p["id"]!).Split("/virtualNetworkPeerings/")[0],
                To: (string)p["properties"]!["remoteVirtualNetwork"]!["id"]!))
            .ToList();

        Assert.Equal(2, peerings.Count);
        Assert.Equal(AzdEnvironment.PeerNetwork, peerings[0].To);
        Assert.Equal((peerings[0].To, peerings[0].Of), peerings[1]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Once_peered_a_cluster_is_provisioned_without_the_other_clusters_region()
    {
        var again = await AzdEnvironment.Changed.Value;

        Assert.Equal(AzdEnvironment.PeerNetwork, again.Values["BATON_PEER_NETWORK_ID"]);
        Assert.Empty(again.Main.Resources("Microsoft.Network/virtualNetworks/virtualNetworkPeerings"));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Azd_generates_no_parameter_and_is_given_each()
    {
        var infra = await MainAsync();
        var given = await GivenAsync("infra/main.parameters.json");

        Every.Item(infra.Parameters, parameter => Assert.Null(parameter.Value!["metadata"]?["azd"]));
        Assert.Equal(infra.Parameters.Select(p => p.Key).Order(), given.Select(p => p.Key).Order());
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_refresh_restores_every_setting_and_no_secret()
    {
        var azd = await AzdEnvironment.Changed.Value;
        var refreshed = azd.Values
            .Where(v => azd.Main.Outputs.ContainsKey(v.Key) || !v.Key.StartsWith("BATON_", StringComparison.Ordinal))
            .ToDictionary(StringComparer.Ordinal);
        using var host = new HookHost();
        (host.Only, host.Variables["BATON_PACKED_SETTINGS"]) = (nameof(PackedSettings), refreshed["BATON_PACKED_SETTINGS"]);
        await host.PassesAsync(service: null, "preprovision");
        refreshed = refreshed.UnionBy(host.Variables, v => v.Key, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
        var given = (await GivenAsync("infra/main.parameters.json")).Concat(await GivenAsync("infra/gateway.parameters.json"));

        Every.Item(given, parameter =>
        {
            var text = (string)parameter.Value!["value"]!;
            var isSecret = (string?)azd.Main.Parameters[parameter.Key]?["type"] == "securestring";
            Assert.Equal(isSecret ? "" : AzdEnvironment.Fill(text, azd.Values), AzdEnvironment.Fill(text, refreshed));

            // Also a setting that has its default here.
            Assert.Equal(!isSecret, refreshed.ContainsKey(text.Split('{', '=', '}')[1]));
        });
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_clusters_of_a_pair_are_upgraded_on_different_days()
    {
        Assert.Equal(["Thursday", "Thursday"], Days(await AzdEnvironment.Plain.Value));
        Assert.Equal(["Tuesday", "Tuesday"], Days(await AzdEnvironment.Full.Value));
        Assert.Equal(["Sunday", "Sunday"], Days(await AzdEnvironment.Changed.Value));

        static IEnumerable<string?> Days(AzdEnvironment azd) =>
            azd.Main.Resources("Microsoft.ContainerService/managedClusters/maintenanceConfigurations")
                .Select(window => (string?)window["properties"]!["maintenanceWindow"]!["schedule"]!["weekly"]!["dayOfWeek"]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_template_follows_a_node_pool_that_was_replaced()
    {
        var kubernetes = Assert.Single((await AzdEnvironment.Changed.Value).Main.Resources("Microsoft.ContainerService/managedClusters"));

        Assert.Equal("larger", (string?)Assert.Single(kubernetes["properties"]!["agentPoolProfiles"]!.AsArray())!["name"]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Kafka_clients_outside_reach_the_port_that_a_gateway_listens_on_and_names()
    {
        var azd = await AzdEnvironment.Full.Value;
        var ingress = Gateway(await azd.GatewayAsync())["properties"]!["configuration"]!["ingress"]!;
        var port = Assert.Single(ingress["additionalPortMappings"]!.AsArray())!;
        var settings = (await DeployedProgram.GatewayAsync(azd)).Environment;

        Assert.True((bool)port["external"]!);
        Assert.Equal(settings["Kafka__Port"], port["targetPort"]!.ToString());
        Assert.Equal(settings["Kafka__Port"], port["exposedPort"]!.ToString());
        Assert.DoesNotContain("Kafka__AdvertisedPort", settings.Keys);
        Assert.DoesNotContain(settings.Keys, name => name.StartsWith("Kafka__Pair", StringComparison.Ordinal));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_name_of_a_pair_opens_a_second_port_and_leaves_the_first()
    {
        var azd = await AzdEnvironment.Changed.Value;
        var ports = Gateway(await azd.GatewayAsync())["properties"]!["configuration"]!["ingress"]!["additionalPortMappings"]!.AsArray();
        var settings = (await DeployedProgram.GatewayAsync(azd)).Environment;

        Assert.Equal(
            [(true, 9092, 9092), (true, 9093, 9093)],
            ports.Select(port => ((bool)port!["external"]!, (int)port["exposedPort"]!, (int)port["targetPort"]!)));
        Assert.Equal((azd.Values["BATON_KAFKA_HOST"], "9092"), (settings["Kafka__AdvertisedHost"], settings["Kafka__Port"]));
        Assert.Equal((AzdEnvironment.PairHost, "9093"), (settings["Kafka__PairAdvertisedHost"], settings["Kafka__PairPort"]));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_second_cluster_knows_that_it_is_one_of_a_pair()
    {
        var azd = await AzdEnvironment.Changed.Value;

        Assert.Equal("true", AppSettings(azd)["Cluster:Paired"]);
        Assert.Equal("true", (await DeployedProgram.GatewayAsync(azd)).Environment["Cluster__Paired"]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Gateways_hear_whether_the_cluster_is_paired_only_if_that_is_known()
    {
        var values = new Dictionary<string, string>((await AzdEnvironment.Changed.Value).Values, StringComparer.Ordinal);
        values["BATON_PAIRED"] = "";

        var gateway = Gateway(await AzdEnvironment.DeployAsync("gateway", ["--resource-group", "any"], values));

        var names = gateway["properties"]!["template"]!["containers"]![0]!["env"]!.AsArray().Select(setting => (string?)setting!["name"]);
        Assert.Contains("Kafka__Port", names, StringComparer.Ordinal);
        Assert.DoesNotContain("Cluster__Paired", names, StringComparer.Ordinal);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Gateways_have_the_broker_ids_that_the_operator_asks_for() =>
        Assert.Equal("25", (await DeployedProgram.GatewayAsync(await AzdEnvironment.Changed.Value)).Environment["Kafka__BrokerIds"]);

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_new_cluster_has_a_Kafka_port_and_the_vault_gets_the_users_certificate_or_a_placeholder()
    {
        var gateway = Gateway(await (await AzdEnvironment.Plain.Value).GatewayAsync());
        var conditions = (await MainAsync()).Resources("Microsoft.KeyVault/vaults/secrets")
            .Where(s => ((string)s["name"]!).EndsWith("/kafka-certificate", StringComparison.Ordinal)).Select(s => (string)s["condition"]!);

        Assert.NotNull(gateway["properties"]!["configuration"]!["ingress"]!["additionalPortMappings"]);
        Assert.Collection(
            conditions.OrderByDescending(condition => condition.StartsWith("[not(", StringComparison.Ordinal)),
            own => Assert.Equal("[not(empty(parameters('kafkaCertificate')))]", own),
            placeholder => Assert.Matches(@"(?<!not\()empty\(parameters\('kafkaCertificate'\)\)", placeholder));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Each_secret_in_the_vault_is_somebodys_who_refers_to_it()
    {
        var azd = await AzdEnvironment.Full.Value;
        var referred = AppSettings(azd).Values.SelectMany(value => SecretName().Matches(value)).Select(name => name.Value)
            .Concat((await DeployedProgram.NodeAsync(azd)).Secrets)
            .Concat((await DeployedProgram.GatewayAsync(azd)).Secrets)
            .Append("tls-ca-key"); // For people: docs/reference/deployment.md.

        Assert.Equal(
            referred.Distinct().Order(StringComparer.Ordinal),
            (await MainAsync()).Names("Microsoft.KeyVault/vaults/secrets").Distinct().Order(StringComparer.Ordinal));
    }

    private static JsonNode Scale(CompiledInfra infra) =>
        Assert.Single(infra.Resources("Microsoft.Web/sites"))["properties"]!["functionAppConfig"]!["scaleAndConcurrency"]!;

    private static JsonNode Gateway(CompiledInfra infra) => Assert.Single(infra.Resources("Microsoft.App/containerApps"));

    private static async Task<JsonObject> GivenAsync(string file) =>
        JsonNode.Parse(await CompiledInfra.ReadAsync(file))!["parameters"]!.AsObject();

    private static async Task<CompiledInfra> MainAsync() => (await AzdEnvironment.Full.Value).Main;

    private static Dictionary<string, string> AppSettings(AzdEnvironment azd) =>
        Assert.Single(azd.Main.Resources("Microsoft.Web/sites/config"))["properties"]!.AsObject()
            .ToDictionary(s => s.Key.Replace("__", ":", StringComparison.Ordinal), s => (string)s.Value!, StringComparer.Ordinal);

    /// <summary>The function app's settings, with Key Vault references resolved.</summary>
    private static async Task<Dictionary<string, string?>> SettingsAsync()
    {
        var azd = await AzdEnvironment.Full.Value;
        return AppSettings(azd).ToDictionary(
            s => s.Key,
            string? (s) => SecretName().Match(s.Value) is { Success: true } name ? azd.Secret(name.Value)
                : AzdEnvironment.Evaluate(s.Key, s.Value),
            StringComparer.Ordinal);
    }

    [GeneratedRegex(@"(?<=@Microsoft\.KeyVault\(.*(SecretName=|/secrets/))[a-z-]+", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex SecretName();
}
