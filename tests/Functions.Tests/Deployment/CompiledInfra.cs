using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Baton.Testing;

namespace Baton.Functions.Tests.Deployment;

/// <summary>A test that needs the Bicep compiler.</summary>
internal sealed class BicepFactAttribute : FactAttribute
{
    public BicepFactAttribute(bool isLong = false)
    {
        IsLong = isLong;
        Skip = CompiledInfra.Compiler is null ? "infra/ is not tested here: its Bicep compiler is restored on Linux x64 only."
            : isLong && !Sampled.All ? LongFactAttribute.Reason
            : null;
    }

    public bool IsLong { get; }
}

/// <summary>A template of <c>infra/</c>, compiled and linted, and what a deployment of it would create.</summary>
internal sealed partial class CompiledInfra
{
    // https://learn.microsoft.com/azure/role-based-access-control/built-in-roles
    private static readonly Dictionary<string, string> Roles = new(StringComparer.Ordinal)
    {
        ["090c5cfd-751d-490a-894a-3ce6f1109419"] = "Azure Service Bus Data Owner",
        ["0a9a7e1f-b9d0-4cc4-a60d-0319b160aaa3"] = "Storage Table Data Contributor",
        ["4633458b-17de-408a-b874-0445c86b69e6"] = "Key Vault Secrets User",
        ["4d97b98b-1d4d-4787-a291-c67834d212e7"] = "Network Contributor",
        ["4f6d3b9b-027b-4f4c-9142-0e5a2a2247e0"] = "Azure Service Bus Data Receiver",
        ["69a216fc-b8fb-44d8-bc22-1f3c2cd27a39"] = "Azure Service Bus Data Sender",
        ["76199698-9eea-4c19-bc75-cec21354c6b6"] = "Storage Table Data Reader",
        ["7f951dda-4ed3-4680-a7ca-43fe172d538d"] = "AcrPull",
        ["974c5e8b-45b9-4653-ba55-5f855dd0fb88"] = "Storage Queue Data Contributor",
        ["b7e6dc6d-f1e8-4753-8033-0f276bb0955b"] = "Storage Blob Data Owner",
        ["b86a8fe4-44ce-4948-aee5-eccb2c155cd7"] = "Key Vault Secrets Officer",
        ["ba92f5b4-2d11-453d-a403-e96b0029c9fe"] = "Storage Blob Data Contributor",
    };

    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Templates = new(StringComparer.Ordinal);

    private readonly List<JsonNode> _resources;

    private CompiledInfra(JsonObject template, JsonNode snapshot)
    {
        Parameters = template["parameters"]!.AsObject();
        Outputs = snapshot["outputs"]?.AsObject() ?? [];
        _resources = [.. snapshot["predictedResources"]!.AsArray().Select(r => r!)];
    }

    /// <summary>Path of the compiler; null where there is none for this machine.</summary>
    public static string? Compiler { get; } = Metadata("Bicep");

    /// <summary>The folder of the sources.</summary>
    public static string Repository { get; } = Metadata("Repository")!;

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
        select ((string)assignment["id"]!, who, Roles[role], scope.Length > 3 ? scope[^1] : scope[1]);

    /// <summary>The text of a file of the sources.</summary>
    public static Task<string> ReadAsync(string file) => File.ReadAllTextAsync(Path.Combine(Repository, file));

    /// <summary>The resources of a type.</summary>
    public IEnumerable<JsonNode> Resources(string type) => _resources.Where(r => (string?)r["type"] == type);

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

    [GeneratedRegex("userAssignedIdentities/id-baton-((?<program>[a-z]+)-)?", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex IdentityName();

    private static string? Metadata(string name) =>
        typeof(CompiledInfra).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().SingleOrDefault(a => a.Key == name)?.Value;
}
