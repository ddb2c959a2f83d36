using System.Text.Json.Nodes;
using Baton.Cli.Runtime.Connections;
using Baton.Deployment;
using Baton.Deployment.Azd;
using Baton.Deployment.Requests;
using Baton.Deployment.Tools;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>The azd environments on this machine.</summary>
internal sealed class Environments(ITools tools, Checkout checkout, string subscription)
{
    /// <summary>A rollout takes a minute for each node, after up to an hour of provisioning.</summary>
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromHours(4);

    public AzdCli Azd(AzdEnvironment environment) => new(tools, FolderOf(environment), environment.Name);

    /// <summary>Its values; null if this machine does not have it.</summary>
    /// <exception cref="RefusedException">It belongs to another subscription.</exception>
    public async Task<AzdSettings?> ReadAsync(AzdEnvironment environment, CancellationToken ct)
    {
        if (!(await ListAsync(environment, ct)).Any(item => (string?)item["Name"] == environment.Name))
        {
            return null;
        }

        var values = await Azd(environment).GetValuesAsync(ct);
        var own = values.Or("AZURE_SUBSCRIPTION_ID", subscription);
        return own.Equals(subscription, StringComparison.OrdinalIgnoreCase) ? values : throw new RefusedException(
            $"The azd environment {environment} is in the subscription {own}, but the file has {subscription}. "
            + "Correct the file, or name another environment.");
    }

    /// <summary>Creates it if this machine does not have it, and gives it the file's subscription and region.</summary>
    public async Task<AzdSettings> EnsureAsync(AzdEnvironment environment, CancellationToken ct)
    {
        if (await ReadAsync(environment, ct) is not { } values)
        {
            await CreateAsync(environment, ct);
            values = new([]);
        }

        var place = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["AZURE_SUBSCRIPTION_ID"] = subscription,
            ["AZURE_LOCATION"] = environment.Region,
        };
        await Azd(environment).SetValuesAsync(place, ct);
        return values;
    }

    /// <summary>Runs a command that may take long, and passes on its output.</summary>
    /// <exception cref="RefusedException">It has failed.</exception>
    public async Task RunAsync(AzdEnvironment environment, IEnumerable<string> arguments, Action<string> onLine, CancellationToken ct)
    {
        var command = Azd(environment).Command(arguments) with { Timeout = CommandTimeout, OnLine = onLine };
        if (!(await tools.RunAsync(command, ct)).Succeeded)
        {
            throw new RefusedException($"`{command}` has failed. Fix what it reports, and run this command again.");
        }
    }

    // azd makes a new environment its default. A later `azd down` must still mean the one that the user has selected.
    private async Task CreateAsync(AzdEnvironment environment, CancellationToken ct)
    {
        var selected = (await ListAsync(environment, ct)).FirstOrDefault(item => (bool?)item["IsDefault"] == true);
        await RunAsync(new("azd", "env", "new", environment.Name, "--no-prompt") { Folder = FolderOf(environment) }, ct);
        if (selected is not null)
        {
            await RunAsync(new("azd", "env", "select", $"{selected["Name"]}", "--no-prompt") { Folder = FolderOf(environment) }, ct);
        }
    }

    private async Task<IEnumerable<JsonNode>> ListAsync(AzdEnvironment environment, CancellationToken ct)
    {
        var list = await RunAsync(new("azd", "env", "list", "--output", "json", "--no-prompt") { Folder = FolderOf(environment) }, ct);
        return JsonNode.Parse(list).Items();
    }

    private string FolderOf(AzdEnvironment environment) => Path.Combine(checkout.Folder, environment.Project);

    private async Task<string> RunAsync(ToolCommand command, CancellationToken ct)
    {
        var result = await tools.RunAsync(command, ct);
        return result.Succeeded ? result.Output : throw new DeploymentException($"{command} failed: {result.Text}");
    }
}
