using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;
using Baton.Edge.Tls;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>DevHost's commands, as a user types them.</summary>
[Collection(nameof(RunsAlone))]
public sealed class DevHostCommandTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-devhost-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Tier(Tier.Gate)]
    public Task The_demonstration_ends_with_exit_code_0_and_every_observation_as_expected() => RunDemoAsync("--messages", "20");

    [Fact, Tier(Tier.Nightly)]
    public Task The_demo_passes_with_Azure_s_storage_profile() => RunDemoAsync("--messages", "20", "--storage-profile", "azure");

    [Fact, Tier(Tier.Nightly)]
    public async Task The_automatic_demo_loses_each_region_by_a_kill_and_by_silence_as_deployed()
    {
        var lines = await RunDemoAsync("--automatic", "--as-deployed", "--delay", "15");

        string[] faults = ["SIGKILL to all of b", "SIGKILL to all of a", "SIGSTOP to all of a", "SIGSTOP to all of b"];
        Assert.Equal(faults, lines.SelectMany(l => faults.Where(f => l.Contains(f, StringComparison.Ordinal))), StringComparer.Ordinal);
    }

    private async Task<IReadOnlyList<string>> RunDemoAsync(params string[] options)
    {
        await using var demo = DevHostProcess.Start(["demo", "--data", _folder, .. options]);
        var lines = new List<string>();

        await demo.WaitForLineAsync(IsLast, TimeSpan.FromMinutes(10), CancellationToken.None);
        await demo.WaitForExitAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(1));

        Assert.True(demo.ExitCode == 0, demo.LastLines());
        Assert.Contains("observations were as expected", demo.LastLines(), StringComparison.Ordinal);
        return lines;

        bool IsLast(string line)
        {
            lines.Add(line);
            return line.Contains("observations were", StringComparison.Ordinal);
        }
    }

    // The gate sees it by `baton local`, which is the same code: tests/Cli.Tests/Local.
    [Fact, Tier(Tier.Nightly), Needs(Tool.Unix)]
    public Task Ctrl_C_stops_every_child() => WriteAndInterruptAsync(SmallCluster());

    [Fact, Tier(Tier.Nightly)]
    public async Task No_child_outlives_it_when_it_is_killed()
    {
        await using var devHost = DevHostProcess.Start(SmallCluster());
        IReadOnlyList<int> children = [];
        await ClusterClient.UntilAsync(
            "Azurite, the host and the function app run",
            () => Task.FromResult((children = ProcessTree.Descendants(devHost.Id)).Count >= 3),
            Patience,
            CancellationToken.None);

        await KilledAsync(devHost, children);
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Unix)]
    public async Task A_second_start_finds_the_data_again_and_no_child_outlives_it_when_it_is_killed()
    {
        var arguments = SmallCluster();
        await WriteAndInterruptAsync(arguments);

        await using var second = DevHostProcess.Start(arguments);
        using var again = await UpAsync(second);
        Assert.Single(await again.ReadAllAsync("a-ch0", Isolation.Committed, CancellationToken.None), m => Encoding.UTF8.GetString(m.Payload) == "kept");
        Assert.Equal(200, (await again.AppendAsync("a-ch0", new([new MessageBody([1])]), CancellationToken.None)).Status);
        await KilledAsync(second, AllChildren(second));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_write_acknowledged_just_before_it_is_killed_is_there_at_the_next_start()
    {
        var arguments = SmallCluster();
        await using (var first = DevHostProcess.Start(arguments))
        {
            using var client = await UpAsync(first);
            var children = AllChildren(first);
            Assert.Equal(200, (await client.AppendAsync("a-ch0", new([new MessageBody([7])]), CancellationToken.None)).Status);
            await KilledAsync(first, children);
        }

        await using var second = DevHostProcess.Start(arguments);
        using var again = await UpAsync(second);
        Assert.Single(await again.ReadAllAsync("a-ch0", Isolation.Committed, CancellationToken.None), m => m.Payload is [7]);
        await KilledAsync(second, AllChildren(second));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Killed_with_its_emulator_under_writes_and_again_while_it_starts_it_keeps_every_acknowledged_write()
    {
        var arguments = SmallCluster();
        var acknowledged = new ConcurrentBag<string>();
        await using (var first = DevHostProcess.Start(arguments))
        {
            using var client = await UpAsync(first);
            using var killed = new CancellationTokenSource();
            var writing = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => WriteUntilKilledAsync(client, acknowledged, killed.Token)));
            await UntilAsync("it has acknowledged writes", () => acknowledged.Count > 100);
            await KillAllAsync(first);
            await killed.CancelAsync();
            await writing;
        }

        // While the emulator starts, and while the servers do.
        foreach (var processes in (int[])[1, 4])
        {
            await using var starting = DevHostProcess.Start(arguments);
            await UntilAsync($"{processes} of its processes run", () => ProcessTree.Descendants(starting.Id).Count >= processes);
            await KillAllAsync(starting);
        }

        await using var last = DevHostProcess.Start(arguments);
        using var again = await UpAsync(last);
        var stored = await again.ReadAllAsync("a-ch0", Isolation.Committed, CancellationToken.None);
        Assert.Empty(acknowledged.Except(stored.Select(m => Encoding.UTF8.GetString(m.Payload)), StringComparer.Ordinal));
        Assert.Equal(200, (await again.AppendAsync("a-ch0", new([new MessageBody([1])]), CancellationToken.None)).Status);
        await KillAllAsync(last);
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Unix)]
    public async Task With_TLS_the_commands_that_it_prints_work()
    {
        await using var devHost = DevHostProcess.Start([.. SmallCluster(), "--tls"]);
        await devHost.WaitForLineAsync(l => l.Contains("Ctrl-C stops", StringComparison.Ordinal), Patience, CancellationToken.None);
        var lines = devHost.LastLines().Split('\n').Select(l => l.Trim()).ToList();
        var connect = lines.Single(l => l.Contains(" connect ", StringComparison.Ordinal));
        var curl = lines.Where(l => l.StartsWith("CLIENT=", StringComparison.Ordinal) || l.StartsWith("curl ", StringComparison.Ordinal));
        var user = new Operator(_folder);

        var connected = await user.RunAsync(connect[connect.IndexOf("connect ", StringComparison.Ordinal)..].Split(' '));
        var topics = await user.RunAsync("topics");
        var read = await user.TypeAsync(string.Join("; ", curl.Select(l => l.StartsWith('c') ? $"{l} --silent --show-error" : l)), "");

        Assert.Contains("--url https://", connect, StringComparison.Ordinal);
        Assert.Equal((0, "", 0, ""), (connected.ExitCode, connected.Error, topics.ExitCode, topics.Error));
        Assert.Contains("aGVsbG8=", read, StringComparison.Ordinal);
        await KilledAsync(devHost, AllChildren(devHost));
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData("", 1)]
    [InlineData("Spread", 2)]
    public async Task As_deployed_one_node_leads_unless_the_environment_says_otherwise(string policy, int leaders)
    {
        await using var devHost = DevHostProcess.StartWith(
            new() { ["Placement__LeaderPolicy"] = policy },
            "--as-deployed", "--data", _folder, "--port", Free(), "--gateway-port", Free(), "--node-port", Free(2), "--kafka-port", Free());
        var lines = new List<string>();
        await devHost.WaitForLineAsync(IsLast, Patience, CancellationToken.None);

        Assert.Contains("Storage profile: azure", lines, StringComparer.Ordinal);
        Assert.Contains("security.protocol=SSL", lines, StringComparer.Ordinal);
        var running = RunningCluster.Read(_folder, "a")!;
        using var trust = TlsTrust.Of(running.CaFile!, LocalCertificates.NodeName);
        using var client = new ClusterClient(running.ControlPlane!, new DataFolder(_folder).Secrets("a"), trust);
        var channels = (await client.TopologyAsync(CancellationToken.None)).Channels.Where(c => c.Name is "a-ch0" or "a-ch1");
        Assert.Equal(leaders, channels.Select(c => c.Leader).Distinct(StringComparer.Ordinal).Count());
        await KilledAsync(devHost, AllChildren(devHost));

        static string Free(int count = 1) => HeldPort.Bind(count).ToString(CultureInfo.InvariantCulture);

        bool IsLast(string line)
        {
            lines.Add(line.Trim());
            return line.Contains("Ctrl-C stops", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_port_in_use_is_said_with_the_port_its_purpose_and_the_option_and_nothing_is_started()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        var untouched = Path.Combine(_folder, "untouched");

        await using var devHost = DevHostProcess.Start("--data", untouched, "--port", port.ToString(CultureInfo.InvariantCulture));
        await devHost.WaitForExitAsync(CancellationToken.None).WaitAsync(Patience);

        Assert.Equal(1, devHost.ExitCode);
        var said = string.Join(' ', devHost.LastLines().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        Assert.Matches($@"Port {port} .*control plane of cluster a\b.*in use.* --port\b", said);
        Assert.False(Directory.Exists(untouched));
    }

    private string[] SmallCluster() =>
    [
        "--data", _folder,
        "--port", HeldPort.Bind().ToString(CultureInfo.InvariantCulture),
        "--node-port", HeldPort.Bind().ToString(CultureInfo.InvariantCulture),
        "--gateway-port", HeldPort.Bind().ToString(CultureInfo.InvariantCulture),
        "--nodes", "1",
    ];

    private async Task WriteAndInterruptAsync(string[] arguments)
    {
        await using var devHost = DevHostProcess.Start(arguments);
        using var client = await UpAsync(devHost);
        Assert.Equal(200, (await client.AppendAsync("a-ch0", new([new MessageBody("kept"u8.ToArray())]), CancellationToken.None)).Status);
        var children = AllChildren(devHost);

        devHost.Signal(PosixSignal.SIGINT);

        await devHost.WaitForExitAsync(CancellationToken.None).WaitAsync(Patience);
        Assert.Equal(0, devHost.ExitCode);
        Assert.DoesNotContain(children, ProcessTree.IsAlive);
    }

    private static async Task KilledAsync(Processes.ChildProcess devHost, IReadOnlyList<int> children)
    {
        await devHost.KillAloneAsync();

        await devHost.WaitForExitAsync(CancellationToken.None).WaitAsync(Patience);
        await ClusterClient.UntilAsync(
            "all children are gone", () => Task.FromResult(!children.Any(ProcessTree.IsAlive)), Patience, CancellationToken.None);
    }

    private static async Task WriteUntilKilledAsync(ClusterClient client, ConcurrentBag<string> acknowledged, CancellationToken killed)
    {
        try
        {
            while (true)
            {
                var text = Guid.NewGuid().ToString();
                if ((await client.AppendAsync("a-ch0", new([new MessageBody(Encoding.UTF8.GetBytes(text))]), killed)).Status == 200)
                {
                    acknowledged.Add(text);
                }

                killed.ThrowIfCancellationRequested();
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            // The kill ends the writer.
        }
    }

    // The emulator is killed before its parent's pipes close, so it gets no chance to save.
    private static async Task KillAllAsync(Processes.ChildProcess devHost)
    {
        var children = ProcessTree.Descendants(devHost.Id);
        var processes = children.Select(Process.GetProcessById).ToList();
        processes.FindAll(process => process.ProcessName != "dotnet").ForEach(process => process.Kill());
        processes.ForEach(process => process.Dispose());
        await devHost.KillAsync();
        await UntilAsync("all children are gone", () => !children.Any(ProcessTree.IsAlive));
    }

    private static Task UntilAsync(string what, Func<bool> holds) =>
        ClusterClient.UntilAsync(what, () => Task.FromResult(holds()), Patience, CancellationToken.None);

    private static IReadOnlyList<int> AllChildren(Processes.ChildProcess devHost)
    {
        var children = ProcessTree.Descendants(devHost.Id);
        Assert.True(children.Count >= 5, "Azurite, the host, the function app, a node and the gateway");
        return children;
    }

    private async Task<ClusterClient> UpAsync(Processes.ChildProcess devHost)
    {
        await devHost.WaitForLineAsync(l => l.Contains("Ctrl-C stops everything", StringComparison.Ordinal), Patience, CancellationToken.None);
        var line = devHost.LastLines().Split('\n').Last(l => l.Contains("control plane", StringComparison.Ordinal) && l.Contains("http://", StringComparison.Ordinal));
        var address = line[line.IndexOf("http://", StringComparison.Ordinal)..].Split("api/")[0];
        return new ClusterClient(new Uri(address), new DataFolder(_folder).Secrets("a"));
    }
}
