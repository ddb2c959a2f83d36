using System.Text.Json;
using Baton.Deployment.Tools;

namespace Baton.Deployment.Azd;

/// <summary>azd's commands on one environment of one project.</summary>
/// <param name="tools">Runs azd.</param>
/// <param name="projectFolder">The folder of <c>azure.yaml</c>.</param>
/// <param name="environmentName">The environment, which need not be azd's default.</param>
public sealed class AzdCli(ITools tools, string projectFolder, string environmentName)
{
    /// <summary>The environment's name.</summary>
    public string EnvironmentName => environmentName;

    /// <summary>The environment's folder under <c>.azure</c>.</summary>
    public string EnvironmentFolder => Path.Combine(projectFolder, ".azure", environmentName);

    /// <summary>A command on this environment, for a caller that sets its timeout or handles its failure.</summary>
    public ToolCommand Command(params IEnumerable<string> arguments) =>
        new("azd", [.. arguments, "--environment", environmentName, "--no-prompt"]) { Folder = projectFolder };

    /// <summary>Reads the environment's values, which include secrets.</summary>
    /// <exception cref="DeploymentException">azd failed, as it does if the environment does not exist.</exception>
    public async Task<AzdSettings> GetValuesAsync(CancellationToken cancellationToken)
    {
        var output = await RunAsync(Command("env", "get-values", "--output", "json"), cancellationToken);
        return new(JsonSerializer.Deserialize<Dictionary<string, string>>(output)!);
    }

    /// <summary>Stores values in the environment, through a private file: other users can read a command line.</summary>
    /// <exception cref="DeploymentException">azd failed.</exception>
    public async Task SetValuesAsync(IReadOnlyDictionary<string, string> values, CancellationToken cancellationToken)
    {
        if (values.Count == 0)
        {
            return;
        }

        // Only its owner can open this folder.
        var folder = Directory.CreateTempSubdirectory("baton-");
        try
        {
            var file = Path.Combine(folder.FullName, "values.env");
            await File.WriteAllTextAsync(file, DotEnv.Format(values), cancellationToken);
            await RunAsync(Command("env", "set", "--file", file), cancellationToken);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private async Task<string> RunAsync(ToolCommand command, CancellationToken cancellationToken)
    {
        var result = await tools.RunAsync(command, cancellationToken);
        return result.Succeeded ? result.Output : throw new DeploymentException($"{command} failed: {result.Text}");
    }
}
