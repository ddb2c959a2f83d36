using System.Text.Json.Nodes;

namespace Baton.Deployment.Requests;

/// <summary>Reads the lists in Azure's responses.</summary>
public static class JsonItems
{
    /// <summary>The items of an array. Azure omits empty ones.</summary>
    public static IEnumerable<JsonNode> Items(this JsonNode? node) => (node as JsonArray ?? []).OfType<JsonNode>();
}
