using System.Text.Json.Nodes;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>How <c>--throwaway</c> starts and ends. <c>samples/Orders.Tests</c> runs an application against it.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ThrowawayTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private readonly string _temp = Directory.CreateTempSubdirectory("baton-temp-").FullName;
    private readonly string _project = Directory.CreateTempSubdirectory("baton-project-").FullName;

    public void Dispose()
    {
        Directory.Delete(_temp, recursive: true);
        Directory.Delete(_project, recursive: true);
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Linux)]
    public async Task Two_run_at_once_watch_no_files_and_leave_nothing_after_a_closed_pipe_or_a_killed_parent()
    {
        await File.WriteAllTextAsync(Path.Combine(_project, "appsettings.json"), "not for Baton");
        await using var piped = Start("exec \"$@\"");
        var first = await ReadyAsync(piped);
        await using var parent = Start("\"$@\" </dev/null & read -r _");
        var second = await ReadyAsync(parent);
        int[] processes = [.. ProcessTree.Descendants(piped.Id), .. ProcessTree.Descendants(parent.Id)];

        Assert.NotEqual($"{first["bootstrapServers"]}", $"{second["bootstrapServers"]}");
        Assert.True(File.Exists($"{first["secretsFile"]}"));
        Assert.Contains((int)first["nodes"]!["a-node1"]!["pid"]!, processes);
        Assert.DoesNotContain(processes, WatchesFiles);

        await piped.StopAsync();
        await parent.KillAloneAsync();

        await GoneAsync(processes);
        Assert.Equal(0, piped.ExitCode);
        Assert.DoesNotContain('\n', piped.LastLines());
        Assert.Empty(Directory.GetFileSystemEntries(_temp));
        Assert.Single(Directory.GetFileSystemEntries(_project));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Unix)]
    public async Task The_next_start_deletes_the_folder_of_one_that_was_killed_even_if_it_is_stopped_at_once()
    {
        await using var killed = Start("exec \"$@\"");
        IReadOnlyList<int> children = [];
        await ClusterClient.UntilAsync(
            "the emulator runs",
            () => Task.FromResult((children = ProcessTree.Descendants(killed.Id)).Count > 0),
            Timeout,
            CancellationToken.None);
        await killed.KillAloneAsync();
        await GoneAsync(children);
        Assert.Single(Directory.GetDirectories(_temp));

        await using var next = Start("true | \"$@\"");
        await next.WaitForExitAsync(CancellationToken.None).WaitAsync(Timeout);

        Assert.Equal(1, next.ExitCode);
        Assert.Contains("standard input was closed", next.LastLines(), StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(_temp));
    }

    [Fact]
    public async Task It_refuses_a_data_folder()
    {
        await using var refused = DevHostProcess.Start("--throwaway", "--nodes", "1", "--data", _project);
        await refused.WaitForExitAsync(CancellationToken.None).WaitAsync(Timeout);

        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("--throwaway keeps no data", refused.LastLines(), StringComparison.Ordinal);
    }

    private ChildProcess Start(string script) => ChildProcess.Start(new ChildProcessStart(
        "throwaway cluster",
        "sh",
        ["-c", script, "sh", BuiltApps.Dotnet, BuiltApps.DevHost, "--throwaway", "--nodes", "1"],
        _project,
        new Dictionary<string, string>(StringComparer.Ordinal) { ["TMPDIR"] = _temp }));

    private static async Task<JsonNode> ReadyAsync(ChildProcess process) =>
        JsonNode.Parse(await process.WaitForLineAsync(line => line.StartsWith('{'), Timeout, CancellationToken.None))!;

    private static Task GoneAsync(IReadOnlyList<int> processes) => ClusterClient.UntilAsync(
        "all processes are gone", () => Task.FromResult(!processes.Any(ProcessTree.IsAlive)), Timeout, CancellationToken.None);

    private static bool WatchesFiles(int process) =>
        Directory.EnumerateFileSystemEntries($"/proc/{process}/fd").Any(fd => new FileInfo(fd).LinkTarget == "anon_inode:inotify");
}
