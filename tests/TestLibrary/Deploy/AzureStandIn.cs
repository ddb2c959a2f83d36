using System.Net;
using System.Text.Json.Nodes;

namespace Baton.TestLibrary;

/// <summary>One subscription's Resource Manager and Key Vaults, for reading. The shapes are those of Azure's REST specifications.</summary>
internal sealed class AzureStandIn : HttpMessageHandler
{
    public const string SubscriptionId = "5f1e0c3a-7b2d-4e8f-9a61-0d4c2b7e9f13";
    public const string Subscription = $"/subscriptions/{SubscriptionId}";
    public const string Permissions = $"{Subscription}/providers/Microsoft.Authorization/permissions";
    public const string Compute = $"{Subscription}/providers/Microsoft.Compute";

    private static readonly string[] ZonalRegions = ["eastus", "westus2", "centralus"];

    public AzureStandIn()
    {
        Put(Permissions, """{ "value": [{ "actions": ["*"], "notActions": [] }] }""");
        var zones = """[{ "logicalZone": "1" }, { "logicalZone": "2" }, { "logicalZone": "3" }]""";
        var regions = ZonalRegions.Select(region => $$"""{ "name": "{{region}}", "availabilityZoneMappings": {{zones}} }""");
        Put($"{Subscription}/locations", $$"""{ "value": [{{string.Join(',', regions)}}, { "name": "westcentralus" }] }""");
        OfferMachines("[]");
        Array.ForEach(ZonalRegions, region => SetQuota(region, 10));
    }

    /// <summary>The response to a GET, by the resource's id.</summary>
    public Dictionary<string, JsonObject> Resources { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The secrets of each vault, by its host.</summary>
    public Dictionary<string, Dictionary<string, string>> Vaults { get; } = new(StringComparer.Ordinal);

    /// <summary>The status with which a request fails, if it does.</summary>
    public Func<Uri, HttpStatusCode?> Faults { get; set; } = _ => null;

    public static string GroupOf(string environment) => $"{Subscription}/resourceGroups/rg-{environment}";

    public static string VaultOf(string environment) => $"kv-{environment}.vault.azure.net";

    public JsonObject Put(string id, string json)
    {
        var resource = JsonNode.Parse(json)!.AsObject();
        resource["id"] = id;
        return Resources[id] = resource;
    }

    public void SetQuota(string region, int cores) => Put(
        $"{Compute}/locations/{region}/usages",
        $$"""
        { "value": [
            { "name": { "value": "cores" }, "currentValue": 2, "limit": 100 },
            { "name": { "value": "standardDADSv5Family" }, "currentValue": 2, "limit": {{cores}} }
        ] }
        """);

    public void OfferMachines(string restrictions) => Put(
        $"{Compute}/skus",
        $$"""
        { "value": [{
            "resourceType": "virtualMachines", "name": "Standard_D2ads_v5", "family": "standardDADSv5Family",
            "capabilities": [{ "name": "vCPUs", "value": "2" }], "locationInfo": [{ "zones": ["2", "1", "3"] }],
            "restrictions": {{restrictions}}
        }] }
        """);

    /// <summary>Deletes a resource group. The other half of a peering with its network stays, disconnected.</summary>
    public void DeleteGroup(string environment)
    {
        var group = GroupOf(environment);
        foreach (var id in Resources.Keys.Where(id => id == group || id.StartsWith($"{group}/", StringComparison.Ordinal)).ToList())
        {
            Resources.Remove(id);
        }

        Vaults.Remove(VaultOf(environment));
        foreach (var peering in Resources.Values.SelectMany(resource => resource["properties"]?["virtualNetworkPeerings"]?.AsArray() ?? []))
        {
            if ($"{peering!["properties"]!["remoteVirtualNetwork"]!["id"]}".StartsWith($"{group}/", StringComparison.Ordinal))
            {
                peering["properties"]!["peeringState"] = "Disconnected";
            }
        }
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var uri = request.RequestUri!;
        Assert.Equal(HttpMethod.Get, request.Method);
        Assert.Contains("api-version=", uri.Query, StringComparison.Ordinal);
        var fault = Faults(uri);
        var body = fault is not null ? null : uri.Host == "management.azure.com" ? ResourceAt(uri.AbsolutePath) : SecretAt(uri);
        return Task.FromResult(new HttpResponseMessage(fault ?? (body is null ? HttpStatusCode.NotFound : HttpStatusCode.OK))
        {
            Content = new StringContent(body?.ToJsonString() ?? """{ "error": { "code": "Failed" } }""", null, "application/json"),
        });
    }

    private JsonObject? ResourceAt(string path)
    {
        if (!path.EndsWith("/resources", StringComparison.Ordinal))
        {
            return Resources.GetValueOrDefault(path);
        }

        // The list has no properties, and no deployments.
        var group = path[..^"resources".Length];
        var listed = Resources.Where(r => r.Key.StartsWith(group, StringComparison.Ordinal) && r.Value["type"] is not null)
            .Select(r => new JsonObject { ["id"] = r.Key, ["type"] = $"{r.Value["type"]}" });
        return new() { ["value"] = new JsonArray([.. listed]) };
    }

    private JsonObject? SecretAt(Uri uri)
    {
        var name = uri.Segments[2].TrimEnd('/');
        return Vaults.GetValueOrDefault(uri.Host)?.GetValueOrDefault(name) is { } value
            ? new() { ["id"] = $"https://{uri.Host}/secrets/{name}/1", ["value"] = value }
            : null;
    }
}
