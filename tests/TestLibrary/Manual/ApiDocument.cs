using System.Text.Json.Nodes;
using Baton.Core.Http.Routes;
using Microsoft.OpenApi.YamlReader;
using SharpYaml.Serialization;

namespace Baton.TestLibrary;

/// <summary>A path and method that a program answers.</summary>
/// <param name="Method">In capitals.</param>
/// <param name="Path">Its template. <c>{**rest}</c> at the end stands for everything below.</param>
/// <param name="Secrets">
/// What may open it, by its name in the document; <see cref="ApiDocument.Nothing"/> where nothing is asked for.
/// </param>
/// <param name="Query">The names that it knows in a query; null where it passes on whatever comes.</param>
internal sealed record ApiRoute(string Method, string Path, IReadOnlyCollection<string> Secrets, IReadOnlyCollection<string>? Query);

/// <summary>
/// <c>docs/openapi.yaml</c>, for tests that hold it to what the programs do.
/// </summary>
internal sealed class ApiDocument
{
    /// <summary>The programs, as the document's servers are described.</summary>
    public const string ControlPlane = "control plane", Node = "node", Gateway = "gateway";

    /// <summary>The secret of a path that asks for none.</summary>
    public const string Nothing = "nothing";

    private const string FileName = "docs/openapi.yaml";
    private static readonly string[] Methods = ["get", "head", "put", "post", "delete", "patch"];

    private ApiDocument(string text) => Root = Parse(text);

    /// <summary>The document as JSON.</summary>
    public JsonObject Root { get; }

    /// <summary>The schemas, by name.</summary>
    public JsonObject Schemas => Root["components"]!["schemas"]!.AsObject();

    /// <summary>Reads it.</summary>
    public static async Task<ApiDocument> ReadAsync() => new(await DocsPage.ReadAsync("openapi.yaml"));

    /// <summary>Reads a YAML mapping.</summary>
    public static JsonObject Parse(string text)
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(text));
        return YamlConverter.ToJsonNode(yaml.Documents[0]).AsObject();
    }

    /// <summary>The document's name for a caller's secret.</summary>
    public static string SecretOf(Caller caller) => caller switch
    {
        Caller.Client => "clientSecret",
        Caller.Replication => "replicationSecret",
        Caller.Control => "controlSecret",
        Caller.Gateway => "gatewaySecret",
        Caller.FunctionKey => "functionKey",
        Caller.AdminKey => "adminKey",
        _ => Nothing,
    };

    /// <summary>What the document says that <paramref name="program"/> answers, with each operation.</summary>
    public IEnumerable<(ApiRoute Route, JsonObject Operation)> OperationsOf(string program)
    {
        foreach (var (path, item) in Root["paths"]!.AsObject())
        {
            var servers = (item!["servers"] ?? Root["servers"])!.AsArray();
            if (servers.All(s => (string?)s!["description"] != program))
            {
                continue;
            }

            foreach (var (method, operation) in item.AsObject().Where(o => Methods.Contains(o.Key, StringComparer.Ordinal)))
            {
                var parameters = new[] { item["parameters"], operation!["parameters"] }
                    .OfType<JsonArray>().SelectMany(p => p).Select(Resolve);
                var secrets = (operation["security"]?.AsArray() ?? [])
                    .Select(s => s!.AsObject().Select(n => n.Key).SingleOrDefault(Nothing));
                yield return (
                    new ApiRoute(
                        method.ToUpperInvariant(),
                        path,
                        [.. secrets.DefaultIfEmpty(Nothing)],
                        [.. parameters.Where(p => (string?)p["in"] == "query").Select(p => (string)p["name"]!)]),
                    operation.AsObject());
            }
        }
    }

    /// <summary>What a reference in the document leads to, or the node itself.</summary>
    public JsonObject Resolve(JsonNode? node) => (string?)node!["$ref"] is { } to
        ? to.Split('/').Skip(1).Aggregate(
            (JsonNode)Root, (at, name) => at[name] ?? throw new InvalidDataException($"{FileName} has no {to}.")).AsObject()
        : node.AsObject();

    /// <summary>Fails unless the document has exactly the paths of a program, each with its secret and its query.</summary>
    /// <param name="program">The program.</param>
    /// <param name="mapped">What it maps.</param>
    public void AssertHasRoutesOf(string program, IReadOnlyCollection<ApiRoute> mapped)
    {
        var documented = OperationsOf(program).Select(o => o.Route).ToList();
        var wrong = mapped.Where(m => !documented.Exists(d => Covers(m, d)))
            .Select(m => $"  {m.Method} {m.Path} is mapped, and has no definition for the {program} in src/Core/Http/Routes")
            .Concat(documented.Where(d => !mapped.Any(m => Covers(m, d)))
                .Select(d => $"  {d.Method} {d.Path} is there, and the {program} does not answer it"))
            .Concat(documented.SelectMany(d => mapped.Where(m => Covers(m, d)).SelectMany(m => Differences(d, m))))
            .ToList();
        Assert.True(wrong.Count == 0, $"{FileName} is not what the {program} answers. In paths:\n{string.Join('\n', wrong)}");
    }

    private static bool Covers(ApiRoute mapped, ApiRoute documented)
    {
        var (pattern, path) = (mapped.Path.Split('/'), documented.Path.Split('/'));
        var below = pattern[^1].StartsWith("{**", StringComparison.Ordinal);
        return mapped.Method == documented.Method
            && (below ? path.Length >= pattern.Length - 1 : path.Length == pattern.Length)
            && pattern.SkipLast(below ? 1 : 0).Zip(path).All(
                p => p.First == p.Second || (p.First.StartsWith('{') && p.Second.StartsWith('{')));
    }

    private static IEnumerable<string> Differences(ApiRoute documented, ApiRoute mapped)
    {
        var (at, known) = ($"  {documented.Method} {documented.Path}", documented.Query!);
        if (!documented.Secrets.Intersect(mapped.Secrets, StringComparer.Ordinal).Any())
        {
            var (said, real) = (string.Join(" or ", documented.Secrets), string.Join(" or ", mapped.Secrets));
            yield return $"{at} says that {said} opens it, and {real} does";
        }

        if (mapped.Query is { } query && !query.ToHashSet(StringComparer.Ordinal).SetEquals(known))
        {
            yield return $"{at} says that its query has [{string.Join(", ", known)}], and it knows [{string.Join(", ", query)}]";
        }
    }
}
