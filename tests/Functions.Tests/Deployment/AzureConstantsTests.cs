using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Azure.Bicep.Types.Az;
using Azure.Bicep.Types.Concrete;
using Azure.Bicep.Types.Index;

namespace Baton.Functions.Tests.Deployment;

/// <summary>Constants that Azure defines, checked against what Microsoft publishes and never against a copy of them.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed class AzureConstantsTests
{
    // The output of tests/azure-roles.sh for Azure/terraform-azure-avm-utl-roledefinitions at 4f23f53. Never compute it from roles.json.
    private const string AzureRolesChecksum = "2cee9c20d295fe8d05476cbff8f2041d32a25628aa71432608fe5fb5f021548a";

    private static readonly AzTypeLoader Types = new();
    private static readonly Lazy<TypeIndex> Index = new(Types.LoadTypeIndex);

    [Fact]
    public void The_role_ids_are_those_in_Azures_list()
    {
        var roles = string.Join('\n', CompiledInfra.RoleIds.OrderBy(r => r.Key, StringComparer.Ordinal).Select(r => $"{r.Key} {r.Value}"));

        Assert.True(
            Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(roles))) == AzureRolesChecksum,
            "infra/roles.json has changed. tests/azure-roles.sh prints Azure's ids for its roles, and their checksum.");
    }

    // Most of Azure's enumerations are extensible, so the Bicep compiler accepts any text for them.
    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Every_enumerated_value_is_one_that_Azure_defines()
    {
        var azd = await AzdEnvironment.Full.Value;

        Assert.Empty(azd.Main.All.Concat((await azd.GatewayAsync()).All).Concat((await AzdEnvironment.Witness.Value).All)
            .Concat((await AzdEnvironment.PrivateSecond.Value).Main.All).Concat((await AzdEnvironment.PrivateWitness.Value).All)
            .Concat((await AzdEnvironment.Corp.Value).Main.All).Concat((await PairNameInfraTests.Provisioned.Value).All)
            .GroupBy(r => $"{r["type"]}@{r["apiVersion"]}", StringComparer.Ordinal)
            .SelectMany(resources => UnknownValues(resources.Key, resources)));
    }

    [Fact]
    public void A_mistyped_enumerated_value_is_found()
    {
        var rules = JsonNode.Parse("""{"properties": {"securityRules": [{"properties": {"access": "Alow", "protocol": "Tcp"}}]}}""")!;

        Assert.Equal(
            ["$.properties.securityRules[0].properties.access: Alow"],
            UnknownValues("Microsoft.Network/networkSecurityGroups@2024-05-01", [rules]));
    }

    [Theory]
    [InlineData("Rollout/ControlPlaneStart.cs", "Microsoft.Web/sites")]
    [InlineData("Networks/Peerings.cs", "Microsoft.Network/virtualNetworks")]
    [InlineData("Secrets/StoredSecrets.cs", "Microsoft.KeyVault/vaults")]
    [InlineData("Hooks/ClusterGroup.cs", "Microsoft.Resources/resourceGroups")]
    [InlineData("Rollout/NodeRollout.cs", "Microsoft.Authorization/roleAssignments")]
    public async Task A_hook_calls_an_API_version_that_Azure_has(string hook, string type)
    {
        var version = Assert.Single((await CompiledInfra.ReadAsync($"src/Deployment/{hook}")).Split("api-version=").Skip(1));

        Assert.Contains($"{type}@{version.Split('\n', '"')[0]}", Index.Value.Resources.Keys, StringComparer.Ordinal);
    }

    private static IEnumerable<string> UnknownValues(string type, IEnumerable<JsonNode> resources)
    {
        var body = Types.LoadResourceType(Index.Value.Resources[type]).Body.Type;
        return resources.SelectMany(resource => UnknownValues(body, resource));
    }

    private static IEnumerable<string> UnknownValues(TypeBase type, JsonNode? node) => (type, node) switch
    {
        (ObjectType shape, JsonObject members) =>
            shape.Properties.SelectMany(property => UnknownValues(property.Value.Type.Type, members[property.Key])),
        (ArrayType array, JsonArray items) => items.SelectMany(item => UnknownValues(array.ItemType.Type, item)),
        (UnionType union, JsonValue value) when !union.Elements.Any(e => (e.Type as StringLiteralType)?.Value == value.ToString()) =>
            [$"{value.GetPath()}: {value}"],
        _ => [],
    };
}
