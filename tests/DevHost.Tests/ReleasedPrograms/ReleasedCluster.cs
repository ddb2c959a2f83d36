using System.Globalization;
using System.Text;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>A cluster with today's control plane, two nodes and a gateway of 0.1.0, and one channel.</summary>
public sealed class ReleasedCluster() : OneCluster("released-programs")
{
    /// <summary>The channel, with a copy on two nodes.</summary>
    public const string Channel = "a-ch0";

    private const string Release = "b6cc148";
    private static readonly string[] Released = ["a-released1", "a-released2"];

    private readonly Dictionary<string, ChildProcess> _nodes = new(StringComparer.Ordinal);
    private readonly StringBuilder _output = new();
    private ReleasedProgram? _node;
    private ChildProcess? _gateway;
    private Uri? _gatewayAddress;

    public ClusterClient Client => Cluster.Client;

    public override async Task InitializeAsync()
    {
        await base.InitializeAsync();
        _node = await ReleasedProgram.PutTogetherAsync(BuiltApps.Node, Path.Combine(Folder, "node"), Release);
        var gateway = await ReleasedProgram.PutTogetherAsync(BuiltApps.Gateway, Path.Combine(Folder, "gateway"), Release);
        var settings = OwnSettings(("Gateway__Id", "a-gateway"), ("Gateway__ListenPort", "0"), ("Gateway__HoldMs", "60000"));
        var starting = gateway.StartAsync("gateway", settings, Keep);
        await WholeAsync();
        (_gateway, _gatewayAddress) = await starting;
        await Client.CreateChannelAsync(Channel, replicationFactor: 2, CancellationToken.None);
        await Client.WaitUntilServingAsync([Channel], Patience, CancellationToken.None);
    }

    public override async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Append(_gateway).OfType<ChildProcess>().Select(async p =>
        {
            await p.KillAsync();
            await p.DisposeAsync();
        }));
        await base.DisposeAsync();
    }

    /// <summary>Starts every released node that does not run, and waits until both have joined.</summary>
    public async Task WholeAsync()
    {
        var away = Released.Where(id => !_nodes.TryGetValue(id, out var node) || node.HasExited).ToList();
        await Task.WhenAll(away.Select(StartAsync));
        await BeatAsync(Released);
    }

    /// <summary>SIGKILL to a node.</summary>
    public Task KillAsync(string nodeId) => _nodes[nodeId].KillAsync();

    /// <summary>SIGSTOP to a released node.</summary>
    public Task FreezeAsync(string nodeId) => _nodes[nodeId].FreezeAsync(CancellationToken.None);

    /// <summary>Who leads the channel.</summary>
    public async Task<string?> LeaderAsync() =>
        (await Client.TopologyAsync(CancellationToken.None)).Channels.Single(c => c.Name == Channel).Leader;

    /// <summary>
    /// Writes through the gateway while something happens, and looks whether the log has all that was acknowledged, once and in order.
    /// </summary>
    /// <param name="scenario">What happens; the writer has had something acknowledged before, and must have more afterwards.</param>
    public async Task UnderWritesAsync(Func<GatewayWriter, Task> scenario)
    {
        await WholeAsync();
        var writer = new GatewayWriter(Client, _gatewayAddress!, Channel);
        using var stop = new CancellationTokenSource();
        var writing = Task.Run(() => writer.WriteAsync(stop.Token));
        try
        {
            await writer.MoreAsync();
            await scenario(writer);
            await writer.MoreAsync();
        }
        catch (Exception e)
        {
            // The gate prints only the start of a message. The inner exception has the whole cause.
            var cause = e.Message[..Math.Min(e.Message.Length, 140)];
            throw new InvalidOperationException($"{cause}\nTimeline, newest first: {await TimelineAsync()}\n{Output()}", e);
        }
        finally
        {
            await stop.CancelAsync();
        }

        await writing.WaitAsync(Patience);
        await writer.AssertInLogAsync();
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) =>
        options with { Nodes = 1, NodesAtFirst = 0, Channels = 0, Gateway = false };

    private async Task StartAsync(string id)
    {
        var settings = OwnSettings(
            ("Node__Id", id),
            ("Node__ListenPort", "0"),
            ("Cluster__Id", Cluster.ClusterId),
            ("Cluster__Secret", Cluster.Secrets.ControlSecret),
            ("Cluster__ReplicationSecret", Cluster.Secrets.ReplicationSecret),
            ("Storage__ConnectionString", Cluster.StorageConnectionString),
            ("Replicas__Folder", Path.Combine(Folder, "replicas", id)));
        var (process, _) = await _node!.StartAsync("node", settings, Keep);
        lock (_nodes)
        {
            _nodes[id] = process;
        }
    }

    private Task BeatAsync(params string[] nodes) => ClusterClient.UntilAsync(
        $"{string.Join(" and ", nodes)} beat",
        async () =>
        {
            var live = (await Client.TopologyAsync(CancellationToken.None)).Nodes.Where(n => !n.Failed && n.LastHeartbeat is not null);
            return nodes.Except(live.Select(n => n.NodeId)).FirstOrDefault() is null;
        },
        Patience,
        CancellationToken.None);

    // What both programs are given. They know no queues.
    private Dictionary<string, string> OwnSettings(params (string Name, string Value)[] own) => new(Settings(own), StringComparer.Ordinal)
    {
        ["Cluster__ClientSecret"] = Cluster.Secrets.ClientSecret,
        ["ControlPlane__Url"] = Cluster.ControlPlane.ToString(),
        ["ControlPlane__Key"] = Cluster.Secrets.FunctionKey,
        ["ExitWhenStdinCloses"] = "true",
    };

    private async Task<string> TimelineAsync()
    {
        try
        {
            return string.Join('\n', (await Client.TimelineAsync(20, CancellationToken.None)).Select(e => $"{e.At:HH:mm:ss} {e.Summary}"));
        }
        catch (Exception e) when (e is ApiAnswerException or HttpRequestException or TaskCanceledException)
        {
            return $"unavailable ({e.Message})";
        }
    }

    private void Keep(string line)
    {
        lock (_output)
        {
            _output.AppendLine(CultureInfo.InvariantCulture, $"{DateTimeOffset.UtcNow:HH:mm:ss.fff} {line}");
        }
    }

    private string Output()
    {
        lock (_output)
        {
            return _output.ToString();
        }
    }
}
