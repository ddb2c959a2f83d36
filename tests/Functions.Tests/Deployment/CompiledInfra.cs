using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Baton.Functions.Tests.Deployment;

/// <summary>A template of <c>infra/</c>, compiled and linted, and what a deployment of it would create.</summary>
internal sealed partial class CompiledInfra
{
    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Templates = new(StringComparer.Ordinal);

    private CompiledInfra(JsonObject template, JsonNode snapshot)
    {
        Parameters = template["parameters"]!.AsObject();
        Outputs = snapshot["outputs"]?.AsObject() ?? [];
        All = [.. snapshot["predictedResources"]!.AsArray().Select(r => r!)];
    }

    /// <summary>Path of the compiler; null where there is none for this machine.</summary>
    public static string? Compiler { get; } = Metadata("Bicep");

    /// <summary>The folder of the sources.</summary>
    public static string Repository { get; } = Metadata("Repository")!;

    /// <summary>The ids of the built-in roles that the templates use, by name. <see cref="AzureConstantsTests"/> checks them.</summary>
    public static IReadOnlyDictionary<string, string> RoleIds { get; } =
        JsonSerializer.Deserialize<Dictionary<string, string>>(File.ReadAllText(Path.Combine(Repository, "infra/roles.json")))!;

    /// <summary>Every resource that a deployment creates.</summary>
    public IReadOnlyList<JsonNode> All { get; }

    /// <summary>The parameters of the template.</summary>
    public JsonObject Parameters { get; }

    /// <summary>What azd keeps of a deployment, for the next.</summary>
    public JsonObject Outputs { get; }

    /// <summary>The role assignments. A scope is the type of a top-level resource, or the name of a resource within one.</summary>
    public IEnumerable<(string Id, string Who, string Role, string Scope)> Assignments =>
        from assignment in Resources("Microsoft.Authorization/roleAssignments")
        let scope = ((string)assignment["id"]!).Split("/providers/")[^2].Split('/')
        let role = ((string)assignment["properties"]!["roleDefinitionId"]!).Split('/')[^1]
        let who = Who((string)assignment["properties"]!["principalId"]!)
        select ((string)assignment["id"]!, who, RoleIds.Single(r => r.Value == role).Key, scope.Length > 3 ? scope[^1] : scope[1]);

    /// <summary>The text of a file of the sources.</summary>
    public static Task<string> ReadAsync(string file) => File.ReadAllTextAsync(Path.Combine(Repository, file));

    /// <summary>The resources of a type.</summary>
    public IEnumerable<JsonNode> Resources(string type) => All.Where(r => (string?)r["type"] == type);

    /// <summary>Their own names, without those of what they are in.</summary>
    public IEnumerable<string> Names(string type) => Resources(type).Select(r => ((string)r["name"]!).Split('/')[^1]);

    /// <summary>Compiles a module, with a value for each parameter from its name and declaration.</summary>
    /// <exception cref="InvalidOperationException">The compiler or its linter found something.</exception>
    public static async Task<CompiledInfra> CompileAsync(string module, string[] scope, Func<string, JsonNode, string> valueOf)
    {
        var text = await Templates.GetOrAdd(module, m => new(() => RunAsync(["build", $"{Repository}/infra/{m}.bicep", "--stdout"]))).Value;
        var folder = Directory.CreateTempSubdirectory("baton-infra-").FullName;
        try
        {
            await File.WriteAllTextAsync(Path.Combine(folder, "template.json"), text);
            var template = JsonNode.Parse(text)!.AsObject();

            // Copies counted out, names put together: everything but what only Azure knows.
            var values = Path.Combine(folder, "values.bicepparam");
            var parameters = template["parameters"]!.AsObject();
            await File.WriteAllLinesAsync(
                values, ["using 'template.json'", .. parameters.Select(p => $"param {p.Key} = '{valueOf(p.Key, p.Value!)}'")]);
            await RunAsync(["snapshot", values, "--subscription-id", Guid.Empty.ToString(), .. scope]);
            var snapshot = await File.ReadAllTextAsync(Path.Combine(folder, "values.snapshot.json"));
            return new CompiledInfra(template, JsonNode.Parse(snapshot)!);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static string Who(string principal) =>
        !principal.StartsWith('[') ? principal
            : principal.Contains("kubeletidentity", StringComparison.Ordinal) ? "kubelet"
            : IdentityName().Match(principal).Groups["program"] is { Success: true, Value: var program } ? program : "control plane";

    private static async Task<string> RunAsync(string[] arguments)
    {
        var start = new ProcessStartInfo(Compiler!, arguments)
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var bicep = Process.Start(start)!;
        var output = bicep.StandardOutput.ReadToEndAsync();
        var findings = await bicep.StandardError.ReadToEndAsync();
        await bicep.WaitForExitAsync();
        if (bicep.ExitCode != 0 || findings.Length > 0)
        {
            throw new InvalidOperationException($"bicep {string.Join(' ', arguments)}: exit code {bicep.ExitCode}\n{findings}");
        }

        return await output;
    }

    [GeneratedRegex("userAssignedIdentities/id-baton-((?<program>[a-z]+)-)?", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex IdentityName();

    private static string? Metadata(string name) =>
        typeof(CompiledInfra).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().SingleOrDefault(a => a.Key == name)?.Value;
}
