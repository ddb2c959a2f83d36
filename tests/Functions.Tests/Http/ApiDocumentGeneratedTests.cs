using System.Reflection;
using System.Text.Json.Nodes;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Runtime;
using Microsoft.OpenApi;

namespace Baton.Functions.Tests.Http;

/// <summary>Generates <c>docs/openapi.yaml</c> from <c>frame.yaml</c>, the routes' definitions, the types, and their comments.</summary>
public sealed class ApiDocumentGeneratedTests
{
    private const string Heading = "# Generated from src/Core/Http/Routes by .ci/generate. Do not edit.\n";

    private static readonly Assembly[] Assemblies =
        [typeof(HttpRoute).Assembly, typeof(WorkerSetup).Assembly, Assembly.Load("Baton.Gateway")];

    [Fact]
    public async Task The_document_says_what_the_definitions_and_the_types_say()
    {
        var read = OpenApiDocument.Parse(Describe().ToJsonString(), "json");
        Assert.Empty(read.Diagnostic!.Errors.Concat(read.Diagnostic.Warnings).Select(e => $"{e.Pointer}: {e.Message}"));

        var yaml = await read.Document!.SerializeAsYamlAsync(OpenApiSpecVersion.OpenApi3_1);

        // Readers of YAML 1.1 would take these for booleans.
        yaml = yaml.Replace("- on\n", "- 'on'\n", StringComparison.Ordinal).Replace("- off\n", "- 'off'\n", StringComparison.Ordinal);

        GeneratedFile.Check("docs/openapi.yaml", $"{Heading}{yaml}\n");
    }

    private static JsonObject Describe()
    {
        var comments = new DocComments(Assemblies);
        var schemas = new ApiSchemas(Assemblies, comments);
        var operations = new ApiOperations(schemas, comments);
        var document = ApiDocument.Parse(File.ReadAllText(Path.Combine(DocsPage.Root, "tests/Functions.Tests/Http/frame.yaml")));
        document["info"]!["version"] = typeof(HttpRoute).Assembly.GetName().Version!.ToString(3);
        document["tags"] = new JsonArray([.. Enum.GetValues<RouteTag>().Select(tag => new JsonObject
        {
            ["name"] = ApiOperations.NameOf(tag),
            ["description"] = comments.SummaryOf(typeof(RouteTag).GetField(tag.ToString())!),
        })]);

        var paths = new JsonObject();
        foreach (var (property, route) in RouteList.In([.. RouteList.OfControlPlane, .. RouteList.OfNodesAndGateways]))
        {
            var item = paths[route.Path] ??= new JsonObject { ["servers"] = ServersOf(route) };
            Assert.True(JsonNode.DeepEquals(item["servers"], ServersOf(route)), $"The methods of {route.Path} differ in their servers.");
            item.AsObject().Add(route.Method.Method.ToLowerInvariant(), operations.Of(property, route));
        }

        document["paths"] = paths;
        document["components"]!["responses"]!["Problem"]!["content"]!["application/problem+json"]!["schema"] = schemas.Of(typeof(Problem));
        document["components"]!["schemas"] = schemas.All();
        return document;
    }

    // Without servers of its own, a path has the document's: the control plane.
    private static JsonArray ServersOf(HttpRoute route)
    {
        var servers = new JsonArray();
        if (route.Servers.HasFlag(RouteServers.Gateway))
        {
            servers.Add(new JsonObject { ["url"] = "http://127.0.0.1:7200", ["description"] = ApiDocument.Gateway });
        }

        if (route.Servers.HasFlag(RouteServers.Node))
        {
            servers.Add(new JsonObject { ["url"] = "http://127.0.0.1:7301", ["description"] = ApiDocument.Node });
        }

        return servers;
    }
}
