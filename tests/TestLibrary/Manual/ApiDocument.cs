using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Baton.Core.Api;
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
/// <c>docs/openapi.yaml</c>, for tests that hold it to what the programs do. What differs is said with the lines to add.
/// </summary>
internal sealed class ApiDocument
{
    /// <summary>The programs, as the document's servers are described.</summary>
    public const string ControlPlane = "control plane", Node = "node", Gateway = "gateway";

    /// <summary>The secret of a path that asks for none.</summary>
    public const string Nothing = "nothing";

    private const string FileName = "docs/openapi.yaml";
    private static readonly string[] Methods = ["get", "head", "put", "post", "delete", "patch"];

    private ApiDocument(string text)
    {
        Text = text;
        var yaml = new YamlStream();
        yaml.Load(new StringReader(text));
        Root = YamlConverter.ToJsonNode(yaml.Documents[0]).AsObject();
    }

    /// <summary>The document as it stands in its file.</summary>
    public string Text { get; }

    /// <summary>The same as JSON.</summary>
    public JsonObject Root { get; }

    /// <summary>The schemas, by name.</summary>
    public JsonObject Schemas => Root["components"]!["schemas"]!.AsObject();

    /// <summary>Reads it.</summary>
    public static async Task<ApiDocument> ReadAsync() => new(await DocsPage.ReadAsync("openapi.yaml"));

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
                var secrets = (operation["security"] ?? Root["security"])!.AsArray()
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
        var wrong = mapped.Where(m => !documented.Exists(d => Covers(m, d))).Select(m => Lines(program, m))
            .Concat(documented.Where(d => !mapped.Any(m => Covers(m, d)))
                .Select(d => $"  {d.Method} {d.Path} is there, and the {program} does not answer it"))
            .Concat(documented.SelectMany(d => mapped.Where(m => Covers(m, d)).SelectMany(m => Differences(d, m))))
            .ToList();
        Assert.True(wrong.Count == 0, $"{FileName} is not what the {program} answers. In paths:\n{string.Join('\n', wrong)}");
    }

    /// <summary>
    /// Fails unless the schemas that are named as types of <paramref name="assemblies"/> are as these, and every request's body has one,
    /// with all that is inside.
    /// </summary>
    public void AssertHasTypesOf(params Assembly[] assemblies)
    {
        var types = assemblies.SelectMany(a => a.GetTypes()).Where(t => t is { IsClass: true, IsNested: false, IsGenericType: false });
        var open = new Queue<Type>(types.Where(
            t => typeof(IRequestBody).IsAssignableFrom(t) || (Schemas.ContainsKey(t.Name) && IsObject(t))));
        var wanted = new Dictionary<string, Type>(StringComparer.Ordinal);
        while (open.TryDequeue(out var type))
        {
            foreach (var inside in wanted.TryAdd(type.Name, type) ? TypeSchema.Inside(type) : [])
            {
                open.Enqueue(inside);
            }
        }

        var wrong = wanted.SelectMany(t => Schemas[t.Key] is { } schema
            ? Differences(t.Key, schema, TypeSchema.Of(t.Value))
            : [$"  {t.Key} is missing. Add\n    {t.Key}: {Yaml(TypeSchema.Of(t.Value))}"]).ToList();
        Assert.True(wrong.Count == 0, $"{FileName} is not what the types are. In components/schemas:\n{string.Join('\n', wrong)}");
    }

    // A static class has no JSON, and asking for it fails.
    private static bool IsObject(Type type) =>
        !(type.IsAbstract && type.IsSealed) && BatonJson.RequestOptions.GetTypeInfo(type).Kind == JsonTypeInfoKind.Object;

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

    private static IEnumerable<string> Differences(string at, JsonNode documented, JsonNode wanted)
    {
        switch (documented, wanted)
        {
            case (JsonObject said, JsonObject type):
                foreach (var (name, value) in type)
                {
                    var differences = said[name] is { } have
                        ? Differences($"{at}/{name}", have, value!)
                        : [$"  {at} lacks {name}: {Yaml(value)}"];
                    foreach (var difference in differences)
                    {
                        yield return difference;
                    }
                }

                // What limits or describes a value is the document's own to say; members are not.
                foreach (var (name, _) in said.Where(s => !type.ContainsKey(s.Key)
                    && (at.EndsWith("/properties", StringComparison.Ordinal) || s.Key is "required" or "additionalProperties")))
                {
                    yield return $"  {at} has {name}, and the type does not";
                }

                break;
            case (JsonArray said, JsonArray type):
                var (here, there) = (said.Select(Yaml).ToList(), type.Select(Yaml).ToList());
                if (!here.ToHashSet(StringComparer.Ordinal).SetEquals(there))
                {
                    yield return $"  {at} is [{string.Join(", ", here)}], and should be [{string.Join(", ", there)}]";
                }

                break;

            // A type with null beside it, which types of values do not say.
            case (JsonArray said, JsonValue) when said.Any(s => JsonNode.DeepEquals(s, wanted)):
                break;
            default:
                if (!JsonNode.DeepEquals(documented, wanted))
                {
                    yield return $"  {at} is {Yaml(documented)}, and should be {Yaml(wanted)}";
                }

                break;
        }
    }

    private static string Lines(string program, ApiRoute route)
    {
        var server = program == ControlPlane ? "" : $"\n    servers: [{{description: {program}, …}}]";
        var security = route.Secrets.Contains(Nothing, StringComparer.Ordinal) ? "" : $"\n      security: [{route.Secrets.First()}: []]";
        var query = string.Concat((route.Query ?? []).Select(q => $"\n        - {{name: {q}, in: query, schema: …}}"));
        return $"  {route.Method} {route.Path} is missing. Add\n  {route.Path}:{server}\n    {route.Method.ToLowerInvariant()}:"
            + $"\n      operationId: …\n      summary: …{security}{(query.Length > 0 ? $"\n      parameters:{query}" : "")}"
            + "\n      responses: …";
    }

    private static string Yaml(JsonNode? node) => node switch
    {
        JsonObject o => $"{{{string.Join(", ", o.Select(p => $"{p.Key}: {Yaml(p.Value)}"))}}}",
        JsonArray a => $"[{string.Join(", ", a.Select(Yaml))}]",
        JsonValue v when v.GetValueKind() == JsonValueKind.String =>
            (string)v! is var text && text.All(char.IsAsciiLetterOrDigit) ? text : $"'{text}'",
        _ => node?.ToJsonString() ?? "null",
    };
}
