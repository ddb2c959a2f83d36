using System.Text.Json.Nodes;

namespace Baton.Functions.Tests.Deployment;

/// <summary><c>infra/witness</c> creates a container that outlives either cluster, and that only their control planes can use.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed class WitnessInfraTests
{
    private const string Accounts = "Microsoft.Storage/storageAccounts";
    private const string Containers = $"{Accounts}/blobServices/containers";

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_account_and_its_resource_group_are_in_the_third_region()
    {
        var witness = await AzdEnvironment.Witness.Value;
        var group = Assert.Single(witness.Resources("Microsoft.Resources/resourceGroups"));
        var account = Assert.Single(witness.Resources(Accounts));

        Every.Item([group, account], resource => Assert.Equal("centralus", (string?)resource["location"]));
        Assert.StartsWith($"{group["id"]}/", (string?)account["id"], StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_region_of_either_cluster_is_refused()
    {
        Assert.Contains("AZURE_LOCATION is East US,", await RefusalAsync("AZURE_LOCATION", "East US"), StringComparison.Ordinal);
        Assert.Contains("AZURE_LOCATION is westus2,", await RefusalAsync("AZURE_LOCATION", "westus2"), StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task One_identity_for_both_clusters_is_refused() =>
        Assert.Contains(
            $"are both {AzdEnvironment.FirstPrincipal}",
            await RefusalAsync("BATON_SECOND_PRINCIPAL_ID", AzdEnvironment.FirstPrincipal),
            StringComparison.Ordinal);

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_account_is_zone_redundant_and_takes_only_identities_over_TLS()
    {
        var account = Assert.Single((await AzdEnvironment.Witness.Value).Resources(Accounts));
        var properties = account["properties"]!;

        Assert.Equal("Standard_ZRS", (string?)account["sku"]!["name"]);
        Assert.False((bool)properties["allowSharedKeyAccess"]!);
        Assert.False((bool)properties["allowBlobPublicAccess"]!);
        Assert.True((bool)properties["supportsHttpsTrafficOnly"]!);
        Assert.Equal("TLS1_2", (string?)properties["minimumTlsVersion"]);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Both_control_planes_and_nobody_else_have_the_role_and_only_on_the_container()
    {
        var witness = await AzdEnvironment.Witness.Value;
        var container = Assert.Single(witness.Resources(Containers));
        var assignments = witness.Resources("Microsoft.Authorization/roleAssignments").ToList();

        Assert.Equal(
            [AzdEnvironment.FirstPrincipal, AzdEnvironment.SecondPrincipal],
            assignments.Select(a => (string)a["properties"]!["principalId"]!).Order(StringComparer.Ordinal),
            StringComparer.Ordinal);
        Every.Item(assignments, assignment =>
        {
            Assert.StartsWith($"{container["id"]}/providers/", (string?)assignment["id"], StringComparison.Ordinal);
            Assert.Equal((string?)Role(witness)["id"], (string?)assignment["properties"]!["roleDefinitionId"]);
        });
    }

    // https://learn.microsoft.com/rest/api/storageservices/authorize-with-azure-active-directory lists the action of each operation.
    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_role_has_the_actions_of_Get_Blob_and_Put_Blob_and_no_other()
    {
        var permissions = Assert.Single(Role(await AzdEnvironment.Witness.Value)["properties"]!["permissions"]!.AsArray())!;

        Assert.Empty(permissions["actions"]!.AsArray());
        Assert.Equal(
            [$"{Containers}/blobs/read", $"{Containers}/blobs/write"],
            permissions["dataActions"]!.AsArray().GetValues<string>(),
            StringComparer.Ordinal);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_URL_is_a_blob_in_the_container_with_the_DNS_suffix_of_a_clusters_account()
    {
        var witness = await AzdEnvironment.Witness.Value;
        var account = Assert.Single(witness.Resources(Accounts));
        var url = (string?)witness.Outputs["BATON_WITNESS_URL"];

        Assert.Contains($"{account["name"]}', '{account["apiVersion"]}').primaryEndpoints.blob", url, StringComparison.Ordinal);
        Assert.Contains("'{0}{1}/pair.json'", url, StringComparison.Ordinal);
        Assert.EndsWith($"'{Assert.Single(witness.Names(Containers))}')]", url, StringComparison.Ordinal);
        Every.Item(
            [account, Assert.Single((await AzdEnvironment.Full.Value).Main.Resources(Accounts))],
            a => Assert.Equal("Standard", (string?)a["properties"]!["dnsEndpointType"] ?? "Standard"));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_cluster_outputs_the_identity_with_which_its_control_plane_calls_storage()
    {
        var cluster = (await AzdEnvironment.Full.Value).Main;
        var clientId = (string)Assert.Single(cluster.Resources("Microsoft.Web/sites/config"))["properties"]!["Storage__ClientId"]!;

        Assert.Equal(
            clientId.Replace(".clientId", ".principalId", StringComparison.Ordinal),
            (string?)cluster.Outputs["BATON_CONTROL_PLANE_PRINCIPAL_ID"]);
    }

    private static JsonNode Role(CompiledInfra witness) => Assert.Single(witness.Resources("Microsoft.Authorization/roleDefinitions"));

    private static async Task<string> RefusalAsync(string name, string value) =>
        (await Assert.ThrowsAsync<InvalidOperationException>(() => AzdEnvironment.WitnessAsync(name, value))).Message;
}
