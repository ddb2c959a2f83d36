using System.Text.Json;
using Baton.Deployment.Networks;
using Baton.Deployment.Settings;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="PackedSettings"/>, <see cref="SettingValues"/> and <see cref="TeamResources"/>.</summary>
public sealed class SettingsHookTests
{
    [Theory]
    [InlineData("preprovision")]
    [InlineData("predeploy")]
    [InlineData("predown")]
    public async Task A_node_that_another_machine_holds_back_is_released_only_on_purpose(string hook)
    {
        using var host = new HookHost();
        var variables = host.Variables;
        (host.Only, variables["BATON_PACKED_SETTINGS"], variables["BATON_TAGS"]) = (nameof(PackedSettings), Packed("0"), "owner=me");
        await host.PassesAsync(service: null, hook);

        variables["BATON_PACKED_SETTINGS"] = Packed("1");
        Assert.Contains("BATON_HELD_NODES was \"0\"", await host.FailsAsync(service: null, hook), StringComparison.Ordinal);
        Assert.Equal(("1", "owner=me"), (variables["BATON_HELD_NODES"], variables["BATON_TAGS"]));

        variables["BATON_HELD_NODES"] = "0";
        await host.PassesAsync(service: null, hook);
        Assert.Equal("0", variables["BATON_HELD_NODES"]);

        static string Packed(string held) => Convert.ToBase64String(
            JsonSerializer.SerializeToUtf8Bytes(new { settings = new { BATON_HELD_NODES = held, BATON_TAGS = "" } }));
    }

    [Theory]
    [InlineData("BATON_TAGS", """{"owner": "Kim"}""", "name=value")]
    [InlineData("BATON_ALERT_EMAIL", "a@example.com;b@example.com", "separated by commas")]
    [InlineData("BATON_ALERT_ACTION_GROUP_ID", "on-call", "resource id")]
    [InlineData("BATON_ALERT_ACTION_GROUP_ID", $"{TeamNetwork.ActionGroup}2", "does not have")]
    [InlineData("BATON_SECRET_EXPIRY_DAYS", "90d", "1 to 999")]
    [InlineData("BATON_HELD_NODES", "true", "Give 1")]
    [InlineData("BATON_NODES", "1", "No node would be upgraded")]
    [InlineData("BATON_ALTERNATE_CLUSTER_SECRET", "new", "lock it out")]
    [InlineData("BATON_NODE_SUBNET_ID", "aks", "resource id")]
    [InlineData("BATON_NODE_SUBNET_ID", $"{TeamNetwork.Id}/subnets/links", "needs 130 addresses")]
    [InlineData("BATON_GATEWAY_SUBNET_ID", $"{TeamNetwork.Id}/subnets/links", "delegated to Microsoft.App")]
    [InlineData("BATON_GATEWAY_SUBNET_ID", $"{TeamNetwork.Id}2/subnets/apps", "in the nodes' network")]
    [InlineData("BATON_CONTROL_PLANE_SUBNET_ID", $"{TeamNetwork.Id}/subnets/APPS", "needs its own")]
    [InlineData("BATON_ENDPOINT_SUBNET_ID", "", "all of the cluster's subnets")]
    [InlineData("BATON_PRIVATE_NETWORK", "false", "Only a private cluster")]
    [InlineData("BATON_DNS_ZONES", $"{TeamNetwork.Hub}2", "privatelink.blob")]
    [InlineData("BATON_SERVICE_CIDR", "", "overlaps 172.16.4.0/22")]
    [InlineData("BATON_SERVICE_CIDR", "172.30.0.0/16", "overlaps 172.30.0.0/16, which AKS reserves")]
    [InlineData("BATON_SERVICE_CIDR", "172.31.255.0/24", "overlaps 172.31.0.0/16, which AKS reserves")]
    [InlineData("BATON_SERVICE_CIDR", "169.248.0.0/13", "overlaps 169.254.0.0/16, which AKS reserves")]
    [InlineData("BATON_SERVICE_CIDR", "192.0.0.0/22", "overlaps 192.0.2.0/24, which AKS reserves")]
    [InlineData("BATON_NODE_SUBNET_ID", $"{TeamNetwork.Id}/subnets/reserved", "which AKS reserves")]
    [InlineData("BATON_ENDPOINT_SUBNET_ID", $"{TeamNetwork.Id}/subnets/reserved", "which AKS reserves")]
    [InlineData("BATON_CONTROL_PLANE_SUBNET_ID", $"{TeamNetwork.Id}/subnets/reserved-apps", "which AKS reserves")]
    [InlineData("BATON_GATEWAY_SUBNET_ID", $"{TeamNetwork.Id}/subnets/reserved-apps", "which AKS reserves")]
    [InlineData("BATON_GATEWAY_SUBNET_ID", $"{TeamNetwork.Id}/subnets/shared", "which Container Apps reserves")]
    [InlineData("BATON_CONTROL_PLANE_SUBNET_ID", $"{TeamNetwork.Id}/subnets/with_underscore", "an underscore in its name")]
    [InlineData("BATON_KAFKA_HOST", "a.example.com:9092", "without scheme or port")]
    [InlineData("BATON_KAFKA_HOST", "a..example.com", "Give a DNS name")]
    [InlineData("BATON_KAFKA", "yes", "Give true to open")]
    [InlineData("BATON_KAFKA", "false", "BATON_KAFKA_HOST is a.example.com, but")]
    [InlineData("BATON_SIZE", "small", "standard or trial")]
    [InlineData("BATON_SERVICE_BUS_EXTENSION", "latest", "a package's version")]
    [InlineData("BATON_HOOK_TIMEOUT", "10m", "Give seconds")]
    [InlineData("BATON_KAFKA_PAIR_HOST", "https://pair.example.com", "without scheme or port")]
    [InlineData("BATON_KAFKA_PAIR_HOST", "A.example.com", "Give the pair another name")]
    [InlineData("BATON_PAIRED", "yes", "Give true if this cluster")]
    [InlineData("BATON_NETWORK", "256", "0 to 255")]
    [InlineData("BATON_OUTBOUND_TYPE", "userAssignedNATGateway", "NAT gateway")]
    [InlineData("AZURE_LOCATION", "westus2", "eastus")]
    public async Task A_bad_value_is_named_before_anything_is_changed(string setting, string value, string advice)
    {
        using var host = await InTeamNetworkAsync();
        (host.Variables["AZURE_AKS_CLUSTER_NAME"], host.Variables["BATON_HELD_NODES"]) = ("aks", "1");
        (host.Variables["BATON_KAFKA_HOST"], host.Variables["BATON_KAFKA_PAIR_HOST"]) = ("a.example.com", "pair.example.com");
        host.Variables[setting] = value;

        var output = await host.FailsAsync(service: null, "preprovision");

        Every.Item([setting, advice], text => Assert.Contains(text, output, StringComparison.Ordinal));
        Assert.DoesNotContain(host.Requests, request => !request.StartsWith("GET ", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("BATON_SERVICE_CIDR", "172.28.0.0/15")]
    [InlineData("BATON_SERVICE_CIDR", "192.0.3.0/24")]
    [InlineData("BATON_SERVICE_CIDR", "192.168.9.0/16")]
    [InlineData("BATON_GATEWAY_SUBNET_ID", $"{TeamNetwork.Id}/subnets/with_underscore")]
    public async Task A_value_that_only_resembles_a_bad_one_passes(string setting, string value)
    {
        using var host = await InTeamNetworkAsync();
        (host.Only, host.Variables[setting]) = (nameof(TeamResources), value);

        await host.PassesAsync(service: null, "preprovision");
    }

    [Theory]
    [InlineData("BATON_PEER_NETWORK_ID")]
    [InlineData("BATON_WITNESS_ID")]
    [InlineData("BATON_ALERT_ACTION_GROUP_ID")]
    [InlineData("BATON_DNS_ZONES")]
    [InlineData("BATON_NODE_SUBNET_ID")]
    [InlineData("BATON_GATEWAY_SUBNET_ID")]
    [InlineData("BATON_CONTROL_PLANE_SUBNET_ID")]
    [InlineData("BATON_ENDPOINT_SUBNET_ID")]
    public async Task An_id_that_Git_Bash_has_turned_into_a_path_is_refused_with_the_remedy(string setting)
    {
        using var host = new HookHost();
        host.Variables[setting] = $"C:/Program Files/Git{TeamNetwork.Id}";

        var output = await host.FailsAsync(service: null, "preprovision");

        Assert.Contains($"{setting} is C:/Program Files/Git/subscriptions/", output, StringComparison.Ordinal);
        Assert.Contains("export MSYS2_ARG_CONV_EXCL=", output, StringComparison.Ordinal);
        Assert.Empty(host.Requests);
    }

    private static async Task<HookHost> InTeamNetworkAsync()
    {
        var host = new HookHost();
        await TeamNetwork.AddToAsync(host);
        foreach (var (name, value) in TeamNetwork.Settings)
        {
            host.Variables[name] = value;
        }

        return host;
    }
}
