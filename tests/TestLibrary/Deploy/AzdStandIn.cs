using System.Text.Json;
using Azure.Core;
using Baton.Deployment;
using Baton.Deployment.Azd;
using Baton.Deployment.Tools;

namespace Baton.TestLibrary;

/// <summary>azd on one machine, with a checkout that has only the files which <c>baton deploy</c> reads.</summary>
internal sealed class AzdStandIn : ITools, IDisposable
{
    private readonly DirectoryInfo _checkout = Directory.CreateTempSubdirectory("baton-checkout-");
    private readonly TemplatesStandIn _templates;
    private readonly HttpClient _http;
    private readonly Dictionary<(string Project, string Name), Dictionary<string, string>> _environments = [];

    public AzdStandIn(TemplatesStandIn templates)
    {
        _templates = templates;
        _http = new HttpClient(templates.Azure, disposeHandler: false);
        _checkout.CreateSubdirectory("infra/witness");
        foreach (var file in (string[])["Directory.Build.props", "infra/main.parameters.json", "infra/witness/azure.yaml"])
        {
            File.Copy(Path.Combine(DocsPage.Root, file), Path.Combine(Folder, file));
        }
    }

    public string Folder => _checkout.FullName;

    public string Version { get; set; } = "1.34.2";

    public HashSet<string> MissingTools { get; } = new(StringComparer.Ordinal);

    /// <summary>Each command that has changed Azure, as in <c>up baton-a</c>.</summary>
    public List<string> Changes { get; } = [];

    /// <summary>Every command line.</summary>
    public List<string> Commands { get; } = [];

    /// <summary>Awaited before, in the middle of and after each effect. It kills the caller by never completing.</summary>
    public Func<string, Task> Checkpoint { get; set; } = _ => Task.CompletedTask;

    /// <summary>The selected environment of each project.</summary>
    public Dictionary<string, string> Defaults { get; } = new(StringComparer.Ordinal);

    public int EnvironmentCount => _environments.Count;

    public DeploymentDependencies DependenciesOf(TimeProvider time) => new(
        this, DelegatedTokenCredential.Create((_, _) => new AccessToken("token", DateTimeOffset.MaxValue.AddYears(-1))), _http, time);

    /// <summary>An environment's values, which are created if they are missing.</summary>
    public Dictionary<string, string> Environment(string name, string project = ".")
    {
        _environments.TryAdd((project, name), new(StringComparer.Ordinal) { ["AZURE_ENV_NAME"] = name });
        return _environments[(project, name)];
    }

    public bool IsInstalled(string tool) => !MissingTools.Contains(tool);

    public async Task<ToolResult> RunAsync(ToolCommand command, CancellationToken cancellationToken)
    {
        Commands.Add($"{command}");
        var project = Path.GetRelativePath(Folder, command.Folder ?? Folder).Replace('\\', '/');
        switch (command.Arguments.ToArray())
        {
            case ["version", "--output", "json"]:
                return Json(new { azd = new { version = Version, commit = "0" } });
            case ["env", "list", "--output", "json", "--no-prompt"]:
                var names = _environments.Keys.Where(key => key.Project == project).Select(key => key.Name);
                return Json(names.Select(name => new { Name = name, IsDefault = name == Defaults.GetValueOrDefault(project) }));
            case ["env", "select", var name, "--no-prompt"] when _environments.ContainsKey((project, name)):
                Defaults[project] = name;
                return new(0);
            case ["env", "new", var name, "--no-prompt"] when !_environments.ContainsKey((project, name)):
                await StepAsync($"new {name}", () => Environment(name, project));
                Defaults[project] = name;
                return new(0);
            case [.. var arguments, "--environment", var name, "--no-prompt"]
                when _environments.TryGetValue((project, name), out var values):
                try
                {
                    return await RunAsync(arguments, project, values);
                }
                catch (DeploymentException e)
                {
                    command.OnLine?.Invoke($"ERROR: {e.Message}");
                    return new(1, e.Message);
                }

            default:
                throw new NotSupportedException($"azd would refuse: {command}");
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _checkout.Delete(recursive: true);
    }

    private static ToolResult Json(object value) => new(0, JsonSerializer.Serialize(value));

    private async Task<ToolResult> RunAsync(string[] arguments, string project, Dictionary<string, string> values)
    {
        var name = values["AZURE_ENV_NAME"];
        switch (arguments)
        {
            case ["env", "get-values", "--output", "json"]:
                return Json(values);
            case ["env", "set", "--file", var file]:
                var given = DotEnv.Parse(File.ReadAllText(file));
                await StepAsync($"set {name} {string.Join(' ', given.Keys.Order(StringComparer.Ordinal))}", () => Set(values, given));
                break;
            case ["provision", "--no-state"] or ["up"]:
                var point = $"{arguments[0]} {name} {values.GetValueOrDefault("BATON_FIRST_GATEWAY_URL")}";
                await StepAsync($"provision of {point}", () => _templates.Provision(project, values));
                Changes.Add($"{arguments[0]} {name}");

                // Azure finishes a deployment even if azd is killed, and the environment then lacks the outputs.
                await StepAsync($"outputs of {point}", () => Set(values, _templates.OutputsOf(name)));
                if (arguments is ["up"])
                {
                    await _templates.DeployAsync(values);
                    await Checkpoint($"after {point}");
                }

                break;
            default:
                throw new NotSupportedException($"azd would refuse: {string.Join(' ', arguments)}");
        }

        return new(0);
    }

    private static void Set(Dictionary<string, string> values, IReadOnlyDictionary<string, string> changes)
    {
        foreach (var (name, value) in changes)
        {
            values[name] = value;
        }
    }

    private async Task StepAsync(string point, Action effect)
    {
        await Checkpoint($"before {point}");
        effect();
        await Checkpoint($"after {point}");
    }
}
