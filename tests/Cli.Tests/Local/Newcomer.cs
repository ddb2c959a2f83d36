using System.Reflection;
using System.Runtime.InteropServices;
using Baton.DevHost.Processes;

namespace Baton.Cli.Tests.Local;

/// <summary>Somebody who has an installed <c>baton</c>, an empty folder, and nothing of this project else.</summary>
/// <param name="root">Holds all that is theirs.</param>
/// <param name="path">Where their machine looks for programs.</param>
internal sealed class Newcomer(string root, string path)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly string _cache = Directory.CreateDirectory(Path.Combine(root, "cache")).FullName;

    public static string DotnetRoot { get; } = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));

    /// <summary>Where they work.</summary>
    public string Folder { get; } = Directory.CreateDirectory(Path.Combine(root, "empty")).FullName;

    /// <summary>Starts a program in the folder.</summary>
    public ChildProcess Start(params string[] command) =>
        DevHostProcess.StartProgram(command, Folder, new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = path,
            ["XDG_CACHE_HOME"] = _cache,
            ["BATON_CONFIG"] = Path.Combine(root, "config.json"),
            ["DOTNET_ROOT"] = DotnetRoot,
        });

    /// <summary>Whether the tool has begun to fetch a folder of this name, which it does once.</summary>
    public bool HasFetched(string name) => Directory.GetDirectories(_cache, name, SearchOption.AllDirectories).Length > 0;

    /// <summary>Runs a program to its end.</summary>
    /// <returns>Its exit code and the last that it printed.</returns>
    public async Task<(int ExitCode, string Output)> RunAsync(params string[] command)
    {
        await using var process = Start(command);
        await process.WaitForExitAsync(CancellationToken.None).WaitAsync(Patience);
        return (process.ExitCode, process.LastLines());
    }

    /// <summary>Runs a program that must succeed.</summary>
    /// <returns>The last that it printed.</returns>
    public async Task<string> DoAsync(params string[] command)
    {
        var (exitCode, output) = await RunAsync(command);
        Assert.True(exitCode == 0, output);
        return output;
    }

    /// <summary>Starts a cluster, types what it says to type next, and stops it by Ctrl-C.</summary>
    public async Task SeesAClusterAsync()
    {
        await using var local = Start([
            "baton", "local", "--nodes", "1", "--port", Port(), "--node-port", Port(), "--gateway-port", Port(),
        ]);
        await local.WaitForLineAsync(
            l => l.Contains("Ctrl-C stops everything", StringComparison.Ordinal), Patience, CancellationToken.None);
        var children = ProcessTree.Descendants(local.Id);
        var commands = local.LastLines().Split('\n').Where(l => l.Contains(" baton ", StringComparison.Ordinal)).ToList();

        Assert.Equal(4, commands.Count);
        foreach (var command in commands.Append("baton wal verify"))
        {
            await DoAsync("sh", "-c", command);
        }

        local.Signal(PosixSignal.SIGINT);
        await local.WaitForExitAsync(CancellationToken.None).WaitAsync(Patience);
        Assert.Equal(0, local.ExitCode);
        Assert.True(children.Count >= 5, "Azurite, the host, the function app, a node and the gateway");
        Assert.DoesNotContain(children, ProcessTree.IsAlive);
        Assert.True(Directory.Exists(Path.Combine(Folder, ".baton", "data")));
    }

    /// <summary>What the build wrote into an assembly.</summary>
    public static string Metadata(Assembly assembly, string name) =>
        assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == name).Value!;

    private static string Port() => $"{HeldPort.Bind()}";
}
