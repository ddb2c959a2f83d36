using System.Text;
using System.Text.Json;
using Azure.Core;
using Baton.Cli;
using Baton.Cli.Runtime.Connections;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Deployment.Secrets;

namespace Baton.Cluster.Tests.Harness.Clusters;

/// <summary>How a command ended, with its standard output and standard error.</summary>
internal sealed record CommandResult(int ExitCode, string Printed, string Error)
{
    /// <summary>Both streams.</summary>
    public string Output => $"{Printed}\n{Error}".Trim('\n');

    /// <summary>The printed lines, with single spaces between the cells of a table.</summary>
    public string[] Rows =>
        [.. Printed.Split('\n').Where(line => line != "").Select(line => string.Join(' ', line.Split(' ').Where(cell => cell != "")))];

    public bool Succeeded => ExitCode == 0;

    /// <summary>Asserts that exactly one row begins so, and returns it.</summary>
    public string Row(string beginning)
    {
        var rows = Array.FindAll(Rows, row => row.StartsWith(beginning, StringComparison.Ordinal));
        Assert.True(rows.Length == 1, $"Expected one row that begins with \"{beginning}\" in:\n{Output}");
        return rows[0];
    }
}

/// <summary>Runs the real <c>baton</c> on a machine outside the regions. Its profiles are files in a temporary folder.</summary>
internal sealed class Operator(TestCluster cluster, string host = "operator") : IDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromMinutes(10);

    private readonly VirtualProcess _process = cluster.Network.Spawn(host);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("baton-operator-");

    /// <summary>The variables of the commands that follow.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>The standard input of the commands that follow.</summary>
    public byte[] Input { get; set; } = [];

    /// <summary>What a person types instead, which makes the input a terminal.</summary>
    public string? Typed { get; set; }

    /// <summary>Who is signed in to Entra ID.</summary>
    public TokenCredential? Credential { get; set; }

    /// <summary>Its azd, in whose checkout the commands run.</summary>
    public AzdStandIn? Azd { get; set; }

    public string ProfilesFile => PathOf("config.json");

    /// <summary>The path of a file in the operator's folder.</summary>
    public string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <summary>Runs a command line, whose arguments have no spaces.</summary>
    public Task<CommandResult> RunAsync(string command) => RunAsync(command.Split(' '));

    /// <summary>Runs a command. No command may print a secret or a control character.</summary>
    /// <param name="arguments">Its command line.</param>
    /// <param name="process">A process of its own, for a command that the test kills.</param>
    public async Task<CommandResult> RunAsync(string[] arguments, VirtualProcess? process = null)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var exitCode = await CommandLine.RunAsync(arguments, PortsWith(process ?? _process, output, error));
        var result = new CommandResult(exitCode, TextOf(output), TextOf(error));
        var line = $"baton {string.Join(' ', arguments)}: {result.ExitCode}: {Summarize(result.Output)}";

        // The folder has another name in each run, and the log must be the same.
        cluster.Log.Write(_process.Host, line.Replace(_folder.FullName, "~", StringComparison.Ordinal));
        string[] secrets =
            [FunctionsHost.FunctionKey, FunctionsHost.AdminKey, Region.ClientSecret, .. cluster.Regions.Select(r => r.ReplicationSecret)];
        Every.Item(secrets, secret => Assert.DoesNotContain(secret, result.Output, StringComparison.Ordinal));
        Assert.DoesNotContain(result.Output.ReplaceLineEndings(""), char.IsControl);
        return result;

        static string TextOf(StringWriter writer) => writer.ToString().Replace(writer.NewLine, "\n", StringComparison.Ordinal).TrimEnd();
    }

    /// <summary>Repeats a command until it succeeds, and returns its output.</summary>
    /// <exception cref="ViolationException">It has failed for ten minutes.</exception>
    public async Task<string> InsistAsync(string command)
    {
        var deadline = cluster.Now + RetryTimeout;
        while (true)
        {
            var result = await RunAsync(command);
            if (result.Succeeded)
            {
                return result.Output;
            }

            if (cluster.Now > deadline)
            {
                throw new ViolationException(Promise.Recovers, $"`baton {command}` keeps failing:\n{result.Output}");
            }

            await _process.SleepAsync(RetryInterval);
        }
    }

    /// <summary>Writes the region's secrets file, with the right secrets unless they are changed, and returns its path.</summary>
    public string SaveSecrets(Region region, Func<ClusterSecrets, ClusterSecrets>? change = null)
    {
        var file = PathOf($"{region.Id}.json");
        var secrets = new ClusterSecrets(FunctionsHost.FunctionKey, FunctionsHost.AdminKey, Region.ClientSecret, region.ReplicationSecret);
        OwnerOnlyFile.Write(file, JsonSerializer.SerializeToUtf8Bytes(change?.Invoke(secrets) ?? secrets, BatonJson.Options));
        return file;
    }

    public async Task ConnectAsync(Region region, bool mustBeHealthy = true)
    {
        await InsistAsync($"connect {SaveSecrets(region)} --url {region.ControlPlaneUrl} --gateway http://{region.Address}");
        if (mustBeHealthy)
        {
            await InsistAsync($"status -c {region}");
        }
    }

    /// <summary>Reads a route of a control plane; null if it does not respond.</summary>
    public async Task<T?> GetAsync<T>(Region region, HttpRoute<T> route)
        where T : class
    {
        Machine.Use(PortsWith(_process, TextWriter.Null, TextWriter.Null));
        using var api = new ClusterApi(NamedCluster.Of(region.Id));
        try
        {
            return await api.CallAsync(route, CancellationToken.None);
        }
        catch (NoAnswerException)
        {
            return null;
        }
    }

    public void Dispose() => _folder.Delete(recursive: true);

    // The problems of a status, or else the last line.
    private static string Summarize(string output)
    {
        var lines = output.Split('\n');
        var problems = Array.FindAll(lines, line => line.StartsWith('!'));
        return output.StartsWith('{') ? "{…}" : string.Join(" ", problems.Length > 0 ? problems : lines[^1..]);
    }

    private MachinePorts PortsWith(VirtualProcess process, TextWriter output, TextWriter error) =>
        new(process, cluster.Network.TransportOf(process), Variable, output, error)
        {
            Input = new MemoryStream(Typed is null ? Input : Encoding.UTF8.GetBytes(Typed)),
            IsTerminal = Typed is not null,
            Credential = Credential,
            Folder = Azd?.Folder,
            Deployment = Azd?.DependenciesOf(process),
            Random = cluster.Streams.Of($"commands of {process.Host}"),
            Ids = cluster.Streams.IdsOf(process.Host),
        };

    private string? Variable(string name) => name == ClusterProfiles.PathVariable ? ProfilesFile : Variables.GetValueOrDefault(name);
}
