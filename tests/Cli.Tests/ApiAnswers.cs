using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Json.Schema;

namespace Baton.Cli.Tests;

/// <summary>
/// Asks a program of a cluster in the way that <c>docs/openapi.yaml</c> says, and holds what it answers to the document.
/// </summary>
/// <param name="document">The document.</param>
/// <param name="program">The program, as the document calls it.</param>
/// <param name="address">Where it is.</param>
/// <param name="secrets">What opens it.</param>
internal sealed class ApiAnswers(ApiDocument document, string program, Uri address, ClusterSecrets secrets) : IDisposable
{
    private readonly string _definitions = Closed(document.Schemas).ToJsonString();
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false }) { BaseAddress = address };

    /// <summary>The paths that can be read by a GET that ends.</summary>
    public IEnumerable<string> Reads => document.OperationsOf(program)
        .Where(o => o.Route.Method == "GET" && o.Operation["responses"]!["200"]?["content"]?["application/x-baton-feed"] is null)
        .Where(o => o.Operation["responses"]!["101"] is null)
        .Select(o => o.Route.Path);

    /// <summary>Sends a request; the body of the answer, which has this status.</summary>
    public async Task<JsonElement> AskAsync(int status, HttpMethod method, string path, object? body = null, bool withSecret = true)
    {
        var (route, operation) = document.OperationsOf(program)
            .Where(o => o.Route.Method == method.Method && Fits(o.Route.Path, path.Split('?')[0]))
            .MinBy(o => o.Route.Path.Count(c => c == '{'));
        Assert.True(operation is not null, $"docs/openapi.yaml has no {method} {path} of a {program}.");
        var what = $"docs/openapi.yaml, {method} {route.Path}";
        using var request = new HttpRequestMessage(method, path.TrimStart('/'));
        if (withSecret)
        {
            Show(request, route.Secrets.First());
        }

        if (body is not null)
        {
            var json = JsonSerializer.SerializeToElement(body, body.GetType(), BatonJson.Options);
            if (status < 300)
            {
                Check($"{what}, the request", document.Resolve(operation["requestBody"])["content"]!["application/json"]!["schema"], json);
            }

            request.Content = ClusterClient.Json(json);
        }

        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status, $"{method} {path}: {(int)response.StatusCode}, not {status}. {text}");
        Assert.False(response.Headers.Contains(BatonHeaders.IgnoredQuery), $"{what} names a query that is not known.");

        var answers = operation["responses"]!;
        var code = status.ToString(CultureInfo.InvariantCulture);
        Assert.True(status >= 300 || answers[code] is not null, $"{what} lacks its answer {code}.");
        var content = document.Resolve(answers[code] ?? answers["default"])["content"];
        if (response.Content.Headers.ContentType?.MediaType is not { } type)
        {
            Assert.True(content is null, $"{what}, {code} has a body, and the answer none.");
            return default;
        }

        Assert.True(content?[type] is not null, $"{what}, {code} lacks content of type {type}.");
        if (!type.EndsWith("json", StringComparison.Ordinal))
        {
            return default;
        }

        var answer = JsonSerializer.Deserialize<JsonElement>(text);
        Check($"{what}, {code}", content[type]!["schema"], answer);
        return answer;
    }

    public void Dispose() => _http.Dispose();

    private static bool Fits(string template, string path) => template.Split('/') is var t && path.Split('/') is var p
        && t.Length == p.Length && t.Zip(p).All(s => s.First == s.Second || s.First.StartsWith('{'));

    private void Check(string what, JsonNode? schema, JsonElement value)
    {
        var text = $$"""{"$defs": {{_definitions}}, "allOf": [{{schema!.ToJsonString()}}]}""".Replace(
            TypeSchema.Prefix, "#/$defs/", StringComparison.Ordinal);
        var options = new BuildOptions { SchemaRegistry = new SchemaRegistry(), Dialect = Dialect.Draft202012 };
        var result = JsonSchema.FromText(text, options).Evaluate(value, new EvaluationOptions { OutputFormat = OutputFormat.List });
        var errors = (result.Details ?? []).Where(d => d.Errors is not null).SelectMany(
            d => d.Errors!.Select(e => $"  {d.InstanceLocation}: {e.Value}"));
        Assert.True(result.IsValid, $"{what} is another than the real one:\n{string.Join('\n', errors)}\n{value}");
    }

    // An answer may grow, and clients take that. Here whatever the document does not name is missing from it.
    private static JsonNode Closed(JsonNode schemas)
    {
        var closed = schemas.DeepClone();
        foreach (var (_, schema) in closed.AsObject())
        {
            if (schema!["properties"] is not null)
            {
                schema["additionalProperties"] ??= false;
            }
        }

        return closed;
    }

    private void Show(HttpRequestMessage request, string secret)
    {
        if (secret is "functionKey" or "adminKey")
        {
            request.Headers.Add("x-functions-key", secret == "adminKey" ? secrets.AdminKey : secrets.FunctionKey);
        }
        else if (secret != ApiDocument.Nothing)
        {
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", secret switch
            {
                "clientSecret" => secrets.ClientSecret,
                "gatewaySecret" => secrets.GatewaySecret,
                "replicationSecret" => secrets.ReplicationSecret,
                _ => secrets.ControlSecret,
            });
        }
    }
}
