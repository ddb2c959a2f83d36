using System.Globalization;
using System.Net;
using System.Text.Json;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Commands;
using Baton.DevHost.FunctionsHost;
using Baton.DevHost.Processes;
using Baton.DevHost.ServiceBus;
using Baton.DevHost.Surroundings;

namespace Baton.DevHost.Clusters;

/// <summary>
/// One cluster of real processes: the Functions host with the function app as its child, the nodes, and the gateway. All of them end when this process ends.
/// <code>
/// Windows or macOS                                           so
/// Windows checks an open against the first one's share mode  a file has one writer, and a queue's file is read before it is opened
/// Windows does not rename or delete an open file             FileInUse retries for five seconds
/// names differ only by case, or name a device                no file is named after a topic, group or user; see also WindowsNames
/// Windows takes 2 s to refuse a loopback connection          LoopbackRefusal turns the retransmissions off
/// both let a bind succeed beside a server on all addresses   Ports first connects to the port
/// Windows has no signals                                     a child stops when its input closes; the demo kills instead of freezing
/// Windows reads a child's pipes only synchronously           each pipe has a thread
/// Windows encodes output in the console's code page          Utf8Console makes all programs write UTF-8
/// Windows serves intermediate certificates from its store    .NET copies a server's intermediates there, and they stay
/// macOS reports a breach of Apple's rules as a wrong name    HostName compares the name itself
/// </code>
/// <para>
/// On Windows, the files with secrets have the access rights of their folder. Elsewhere only their owner can read them.
/// </para>
/// </summary>
public sealed class LocalCluster : IAsyncDisposable
{
    /// <summary>Creations under way at once: each is a conditional write of the one row of the cluster's state, so more only repeat each other's.</summary>
    private const int CreatedAtOnce = 4;

    private readonly Dictionary<string, LogFile> _logs = new(StringComparer.Ordinal);
    private readonly ChildProcess?[] _nodes;
    private readonly Uri?[] _nodeAddresses;
    private LocalClusterOptions _options;
    private ChildProcess? _host;
    private ChildProcess? _gateway;
    private Uri? _gatewayAddress;
    private IPEndPoint? _kafka;

    private LocalCluster(LocalClusterOptions options)
    {
        _options = options;
        _nodes = new ChildProcess?[options.Nodes];
        _nodeAddresses = new Uri?[options.Nodes];
    }

    /// <summary>Its id.</summary>
    public string ClusterId => _options.ClusterId;

    /// <summary>The names of its channels, in order.</summary>
    public IReadOnlyList<string> Channels => [.. Enumerable.Range(0, _options.Channels).Select(i => $"{ClusterId}-ch{i}")];

    /// <summary>Address of the control plane.</summary>
    public Uri ControlPlane { get; private set; } = null!;

    /// <summary>Address of the gateway, the one that clients are given.</summary>
    /// <exception cref="InvalidOperationException">The cluster has none.</exception>
    public Uri Gateway => _gatewayAddress ?? throw new InvalidOperationException($"Cluster {ClusterId} was started without a gateway.");

    /// <summary>Address for Kafka's clients.</summary>
    /// <exception cref="InvalidOperationException">The cluster has none.</exception>
    public IPEndPoint Kafka =>
        _kafka ?? throw new InvalidOperationException($"Cluster {ClusterId} was started without a Kafka port.");

    /// <inheritdoc cref="LocalClusterOptions.PairName"/>
    public IPEndPoint? PairName => _options.PairName;

    /// <summary>Where the gateway listens for the clients of <see cref="PairName"/>, since its last start.</summary>
    public IPEndPoint? PairListener { get; private set; }

    /// <summary>Talks to the cluster as an operator and a client would.</summary>
    public ClusterClient Client { get; private set; } = null!;

    /// <summary>Its secrets.</summary>
    public ClusterSecrets Secrets => _options.Secrets;

    /// <summary>Its entry in a replicate configuration: its control plane as the address, its replication secret as the token.</summary>
    public ReplicateCluster Entry =>
        new(ClusterId, (PeerAddress ?? ControlPlane).GetLeftPart(UriPartial.Authority), [.. Channels], Secrets.ReplicationSecret);

    /// <summary>A relay through which other clusters reach the control plane; null if they reach it directly.</summary>
    public Uri? PeerAddress { get; set; }

    /// <summary>Connection string of its storage account. It holds the account's key.</summary>
    public string StorageConnectionString => _options.StorageConnectionString;

    /// <summary>Its certificates; null without TLS.</summary>
    public LocalCertificates? Tls => _options.Tls;

    /// <summary>Its queues.</summary>
    public ServiceBusBroker ServiceBus => _options.ServiceBus;

    /// <summary>Process ids of all that runs, the handler under the host not counted.</summary>
    public IReadOnlyList<int> ProcessIds => [.. new[] { _host, _gateway }.Concat(_nodes).OfType<ChildProcess>().Where(p => !p.HasExited).Select(p => p.Id)];

    /// <summary>The file with the output of its control plane.</summary>
    internal string ControlPlaneLog => LogOf(ControlPlaneName);

    private string ControlPlaneName => $"{ClusterId}-control-plane";

    /// <summary>Starts the control plane, the nodes and the gateway, waits until all nodes have joined, creates the channels that are not there, and waits until each has a serving leader.</summary>
    public static async Task<LocalCluster> StartAsync(LocalClusterOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        var cluster = new LocalCluster(options);
        try
        {
            await cluster.StartControlPlaneAsync(null, cancellationToken);
            cluster.Client = new ClusterClient(cluster.ControlPlane, options.Secrets, options.Tls?.LoadTrust());
            var gateway = options.Gateway ? cluster.StartGatewayAsync(cancellationToken) : Task.CompletedTask;
            var atFirst = options.NodesAtFirst ?? options.Nodes;
            await Task.WhenAll(Enumerable.Range(0, atFirst).Select(i => cluster.StartNodeAsync(i, cancellationToken)).Append(gateway));
            await cluster.Client.WaitForNodesAsync(atFirst, options.StartTimeout, cancellationToken);
            await Parallel.ForEachAsync(
                cluster.Channels,
                new ParallelOptions { MaxDegreeOfParallelism = CreatedAtOnce, CancellationToken = cancellationToken },
                async (channel, ct) => await cluster.Client.CreateChannelAsync(channel, options.ReplicationFactor, ct));

            await cluster.Client.WaitUntilServingAsync(cluster.Channels, options.StartTimeout, cancellationToken);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Gives <see cref="Client"/>, and the processes that start from now on, other secrets.</summary>
    public void ReplaceSecrets(ClusterSecrets secrets)
    {
        _options = _options with { Secrets = secrets };
        Client.Dispose();
        Client = new ClusterClient(ControlPlane, secrets, Tls?.LoadTrust());
    }

    /// <summary>Starts the control plane, again after it was killed: at the port it had.</summary>
    /// <param name="crashAt">Where it shall die, for tests of exactly that.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task StartControlPlaneAsync(CrashPoint? crashAt, CancellationToken cancellationToken)
    {
        var port = ControlPlane?.Port ?? _options.ControlPlanePort;
        var settings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Cluster__Id"] = ClusterId,
            ["Cluster__Secret"] = Secrets.ControlSecret,
            ["Cluster__ReplicationSecret"] = Secrets.ReplicationSecret,
            ["Cluster__GatewaySecret"] = Secrets.GatewaySecret,
            ["Storage__ConnectionString"] = _options.StorageConnectionString,

            // Only one instance writes: what it wrote, those who wait learn at once.
            ["Route__LookMs"] = "1000",
            ["ServiceBusConnection"] = ServiceBus.ConnectionString,
        };
        SetUnlessInherited(settings, "Placement__LeaderPolicy", _options.LeaderPolicy.ToString());
        SetUnlessInherited(settings, "Cluster__Paired", _options.IsPaired ? "true" : null);
        _options.Tls?.ConfigureServer(settings);
        foreach (var (key, value) in _options.AppSettings)
        {
            settings[key] = value;
        }

        var host = new HostCommandOptions(
            _options.ProgramOf(BuiltApps.FunctionApp), port, _options.StorageConnectionString, ServiceBus.ConnectionString,
            settings, Secrets.FunctionKey, Secrets.AdminKey, Secrets.SystemKey, crashAt);
        var log = Log(ControlPlaneName);
        _host = ChildProcess.Start(_options.StartOf(new ChildProcessStart(
            $"control plane of cluster {ClusterId}",
            BuiltApps.Dotnet,
            [BuiltApps.DevHost, HostCommand.Name],
            Environment: ServerEnvironment.Current.With(new Dictionary<string, string>(StringComparer.Ordinal)
            {
                [HostCommand.OptionsVariable] = JsonSerializer.Serialize(host, BatonJson.Options),
            }),
            OnLine: log.Write,
            InheritsEnvironment: false)));
        var line = await _host.WaitForLineAsync(l => l.StartsWith(HostCommand.ReadyMark, StringComparison.Ordinal), _options.StartTimeout, cancellationToken);
        ControlPlane = new Uri(line[HostCommand.ReadyMark.Length..].Trim());
    }

    /// <summary>Tells the running control plane where it shall die, for tests of exactly that: what a start with that crash point does, without the start.</summary>
    /// <param name="crashAt">Its calls count from now on.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task CrashControlPlaneAsync(CrashPoint crashAt, CancellationToken cancellationToken)
    {
        var host = _host ?? throw new InvalidOperationException("The control plane was never started.");
        await host.SayAsync(HostCommand.CrashMark + crashAt, cancellationToken);
        await host.WaitForLineAsync(l => l == HostCommand.CrashMark + crashAt, _options.StartTimeout, cancellationToken);
    }

    /// <summary>The process id of the function app, which is a child of the control plane's host.</summary>
    public async Task<int> FunctionAppProcessIdAsync(CancellationToken cancellationToken)
    {
        var host = _host ?? throw new InvalidOperationException("The control plane was never started.");
        await host.SayAsync(HostCommand.WorkerMark, cancellationToken);
        var line = await host.WaitForLineAsync(
            l => l.StartsWith(HostCommand.WorkerMark, StringComparison.Ordinal), _options.StartTimeout, cancellationToken);
        return int.Parse(line[HostCommand.WorkerMark.Length..], CultureInfo.InvariantCulture);
    }

    /// <summary>Starts node <paramref name="index"/>, again after it was killed.</summary>
    public async Task StartNodeAsync(int index, CancellationToken cancellationToken)
    {
        var node = ChildProcess.Start(NodeStart(index, NodeId(index)));
        _nodes[index] = node;
        var address = await ListeningAsync(node, "node", cancellationToken);
        _nodeAddresses[index] = address;
        _options.NodeStarted?.Invoke(index, address);
    }

    /// <summary>
    /// Starts a second process with the id and the settings of node <paramref name="index"/>, but for the port, as a machine does that was
    /// cloned. It is the caller's to end.
    /// </summary>
    /// <returns>The process and its address.</returns>
    public async Task<(ChildProcess Process, Uri Address)> StartTwinAsync(int index, CancellationToken cancellationToken)
    {
        var start = NodeStart(index, $"{NodeId(index)}-twin");
        var settings = new Dictionary<string, string>(start.Environment!, StringComparer.Ordinal) { ["Node__ListenPort"] = "0" };
        var twin = ChildProcess.Start(start with { Environment = settings });
        return (twin, await ListeningAsync(twin, "node", cancellationToken));
    }

    /// <summary>Starts the gateway, again after it was killed: at the port it had.</summary>
    public async Task StartGatewayAsync(CancellationToken cancellationToken)
    {
        var (port, kafkaPort) = (_gatewayAddress?.Port ?? _options.GatewayPort, _kafka?.Port ?? _options.KafkaPort);
        _gateway = ChildProcess.Start(GatewayStart($"{ClusterId}-gateway", port, kafkaPort));
        if (kafkaPort is not null)
        {
            _kafka = await KafkaOfAsync(_gateway, cancellationToken);
            PairListener = PairName is null ? null : await ListenerOfAsync(_gateway, "Kafka pair listener on ", cancellationToken);
        }

        _gatewayAddress = await ListeningAsync(_gateway, "gateway", cancellationToken);
    }

    /// <summary>Starts one more gateway, at a free port. It is the caller's to end.</summary>
    /// <param name="number">Of all its gateways: from 2 on.</param>
    /// <returns>The process. It may not listen yet.</returns>
    public ChildProcess StartFurtherGateway(int number) => ChildProcess.Start(GatewayStart(
        string.Create(CultureInfo.InvariantCulture, $"{ClusterId}-gateway{number}"), port: 0, _options.KafkaPort is null ? null : 0));

    /// <summary>Waits for a gateway's Kafka listener, and returns its address.</summary>
    public Task<IPEndPoint> KafkaOfAsync(ChildProcess gateway, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(gateway);
        return ListenerOfAsync(gateway, "Kafka listener on ", cancellationToken);
    }

    /// <summary>SIGKILL to the gateway.</summary>
    public Task KillGatewayAsync() => _gateway?.KillAsync() ?? Task.CompletedTask;

    /// <summary>Id of a node.</summary>
    public string NodeId(int index) => $"{ClusterId}-node{index + 1}";

    /// <summary>Where a node listens, since its last start: not what others are told where <c>Node:Endpoint</c> says something else.</summary>
    /// <exception cref="InvalidOperationException">It was never started.</exception>
    public Uri NodeAddress(int index) => _nodeAddresses[index] ?? throw new InvalidOperationException($"Node {NodeId(index)} was never started.");

    /// <summary>Which of the nodes has this id.</summary>
    public int NodeIndex(string nodeId) => Enumerable.Range(0, _nodes.Length).Single(i => NodeId(i) == nodeId);

    /// <summary>The process id of a node, since its last start.</summary>
    public int NodeProcessId(int index) => Started(index).Id;

    /// <summary>The gateway's process.</summary>
    public int GatewayProcessId => _gateway?.Id ?? throw new InvalidOperationException("The gateway has not been started.");

    /// <summary>The file with the output of a node, or of another process of this cluster.</summary>
    public string LogOf(string process) => Path.Combine(_options.LogFolder, process + ".log");

    /// <summary>How many nodes it may have.</summary>
    public int NodeCount => _nodes.Length;

    /// <summary>The nodes that were started and have not ended.</summary>
    public IReadOnlyList<int> RunningNodes => [.. Enumerable.Range(0, _nodes.Length).Where(IsNodeRunning)];

    /// <summary>A node was started and has not ended.</summary>
    public bool IsNodeRunning(int index) => _nodes[index] is { HasExited: false };

    /// <summary>SIGKILL to the control plane: host and function app.</summary>
    public Task KillControlPlaneAsync() => _host?.KillAsync() ?? Task.CompletedTask;

    /// <summary>Completes when the control plane's host has ended, by whatever means.</summary>
    public Task WaitForControlPlaneExitAsync(CancellationToken cancellationToken) => _host?.WaitForExitAsync(cancellationToken) ?? Task.CompletedTask;

    /// <summary>SIGKILL to a node, which has started nothing itself.</summary>
    public Task KillNodeAsync(int index) => _nodes[index]?.KillAloneAsync() ?? Task.CompletedTask;

    /// <summary>SIGSTOP to a node: it keeps its connections and answers nothing, as a host does that hangs.</summary>
    public Task FreezeNodeAsync(int index, CancellationToken cancellationToken) => Task.Run(Started(index).Freeze, cancellationToken);

    /// <summary>SIGCONT to a node, which goes on as if nothing had been.</summary>
    public Task ThawNodeAsync(int index, CancellationToken cancellationToken) => Task.Run(Started(index).Thaw, cancellationToken);

    /// <summary>SIGTERM to a node, which leaves its cluster in order. Completes with its exit code when it has ended.</summary>
    public async Task<int> StopNodeAsync(int index, CancellationToken cancellationToken)
    {
        Started(index).Terminate();
        return await WaitForNodeExitAsync(index, cancellationToken);
    }

    /// <summary>Completes with a node's exit code when it has ended, by whatever means.</summary>
    public async Task<int> WaitForNodeExitAsync(int index, CancellationToken cancellationToken)
    {
        var node = Started(index);
        await node.WaitForExitAsync(cancellationToken);
        return node.ExitCode;
    }

    /// <summary>SIGKILL to everything of this cluster.</summary>
    public Task KillEverythingAsync() => Task.WhenAll([.. Enumerable.Range(0, _nodes.Length).Select(KillNodeAsync), KillControlPlaneAsync(), KillGatewayAsync()]);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Client?.Dispose();
        if (_options.IsThrowaway)
        {
            await KillEverythingAsync();
        }

        if (_gateway is not null)
        {
            await _gateway.DisposeAsync();
        }

        // Nodes before the control plane: they then say goodbye to one that still answers.
        await Task.WhenAll(_nodes.OfType<ChildProcess>().Select(n => n.DisposeAsync().AsTask()));
        if (_host is not null)
        {
            await _host.DisposeAsync();
        }

        foreach (var log in _logs.Values)
        {
            log.Dispose();
        }
    }

    // What the user has set in the environment wins.
    private static void SetUnlessInherited(Dictionary<string, string> settings, string name, string? value)
    {
        if (value is not null && ServerEnvironment.Current.Find(name) is null)
        {
            settings[name] = value;
        }
    }

    private async Task<IPEndPoint> ListenerOfAsync(ChildProcess gateway, string mark, CancellationToken cancellationToken)
    {
        var line = await gateway.WaitForLineAsync(
            l => l.Contains(mark, StringComparison.Ordinal), _options.StartTimeout, cancellationToken);
        return IPEndPoint.Parse(line[(line.IndexOf(mark, StringComparison.Ordinal) + mark.Length)..].Split(',')[0]);
    }

    private async Task<Uri> ListeningAsync(ChildProcess process, string kind, CancellationToken cancellationToken)
    {
        var ready = $"Baton {kind} listening on ";
        var line = await process.WaitForLineAsync(
            l => l.Contains(ready, StringComparison.Ordinal), _options.StartTimeout, cancellationToken);

        // In a JSON log, a quote ends the message.
        return new Uri(line[(line.IndexOf(ready, StringComparison.Ordinal) + ready.Length)..].Split('"')[0].Trim());
    }

    private ChildProcessStart NodeStart(int index, string log)
    {
        var id = NodeId(index);
        var port = _options.FirstNodePort == 0 ? 0 : _options.FirstNodePort + index;
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Node__Id"] = id,
            ["Node__ListenPort"] = port.ToString(CultureInfo.InvariantCulture),
            ["Cluster__Id"] = ClusterId,
            ["Cluster__Secret"] = Secrets.ControlSecret,
            ["Cluster__ClientSecret"] = Secrets.ClientSecret,
            ["Cluster__GatewaySecret"] = Secrets.GatewaySecret,
            ["Cluster__ReplicationSecret"] = Secrets.ReplicationSecret,
            ["ControlPlane__Url"] = ControlPlane.ToString(),
            ["ControlPlane__Key"] = Secrets.FunctionKey,
            ["ServiceBusConnection"] = ServiceBus.ConnectionString,
            ["Storage__ConnectionString"] = _options.StorageConnectionString,
            ["Replicas__Folder"] = Path.Combine(_options.ReplicaFolder, id),
            ["ExitWhenStdinCloses"] = "true",
        };

        // All nodes are stopped together, perhaps without a control plane: none must wait for long to be taken over from.
        SetUnlessInherited(environment, "Node__DrainTimeoutMs", "3000");
        SetUnlessInherited(environment, "Node__RehearseOpening", _options.WarmsUp ? null : "false");

        // As in the node's Dockerfile. Requests that await a block survive a smaller young heap, and collections take a third of the CPU.
        SetUnlessInherited(environment, "DOTNET_GCgen0size", _options.WarmsUp ? "4000000" : null);
        SetUnlessInherited(environment, "Wal__PaceMs", _options.PaceMs?.ToString(CultureInfo.InvariantCulture));
        SetUnlessInherited(environment, "Wal__WritesPerSecond", _options.WritesPerSecond?.ToString(CultureInfo.InvariantCulture));
        SetUnlessInherited(environment, "Wal__LowLatency", _options.UsesTableJournal ? "true" : null);
        SetUnlessInherited(environment, "Wal__MaxTableBytes", _options.MaxTableBytes?.ToString(CultureInfo.InvariantCulture));
        _options.Tls?.ConfigureNode(environment);
        var own = _options.NodeSettingsOf?.Invoke(index) ?? new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in _options.NodeSettings.Concat(own))
        {
            environment[key] = value;
        }

        return ServerStart("node", log, BuiltApps.Node, environment);
    }

    private ChildProcessStart GatewayStart(string id, int port, int? kafkaPort)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Gateway__Id"] = id,
            ["Gateway__ListenPort"] = port.ToString(CultureInfo.InvariantCulture),
            ["Cluster__ClientSecret"] = Secrets.ClientSecret,
            ["Cluster__GatewaySecret"] = Secrets.GatewaySecret,
            ["ControlPlane__Url"] = ControlPlane.ToString(),
            ["ServiceBusConnection"] = ServiceBus.ConnectionString,
            ["ExitWhenStdinCloses"] = "true",
        };
        if (kafkaPort is { } kafka)
        {
            environment["Kafka__Port"] = kafka.ToString(CultureInfo.InvariantCulture);
            SetUnlessInherited(environment, "Kafka__MaxIdleMs", _options.KafkaMaxIdleMs?.ToString(CultureInfo.InvariantCulture));
        }

        if (kafkaPort is not null && PairName is { } name)
        {
            environment["Kafka__PairPort"] = "0";
            environment["Kafka__PairAdvertisedHost"] = name.Address.ToString();
            environment["Kafka__PairAdvertisedPort"] = name.Port.ToString(CultureInfo.InvariantCulture);
        }

        const string anonymousMetrics = "Gateway__AnonymousMetrics";
        var inFile = _options.FileSettings is { } file ? new ServerEnvironment(file).Find(anonymousMetrics) : null;
        SetUnlessInherited(environment, anonymousMetrics, inFile ?? "true");
        SetUnlessInherited(environment, "Cluster__Paired", _options.IsPaired ? "true" : null);
        _options.Tls?.ConfigureGateway(environment);
        foreach (var (key, value) in _options.GatewaySettings)
        {
            environment[key] = value;
        }

        return ServerStart("gateway", id, BuiltApps.Gateway, environment);
    }

    // It runs in the user's folder, for relative paths in settings. The content root keeps it from reading that folder's files.
    private ChildProcessStart ServerStart(string kind, string name, string built, Dictionary<string, string> settings)
    {
        var program = _options.ProgramOf(built);
        settings["ASPNETCORE_CONTENTROOT"] = Path.GetDirectoryName(program)!;
        return _options.StartOf(new ChildProcessStart(
            $"{kind} {name}",
            BuiltApps.Dotnet,
            [program],
            Environment: ServerEnvironment.Current.With(settings, _options.FileSettings),
            OnLine: Log(name).Write,
            InheritsEnvironment: false));
    }

    private ChildProcess Started(int index) => _nodes[index] ?? throw new InvalidOperationException($"Node {NodeId(index)} was never started.");

    // A restarted program continues its log. Windows would refuse a second writer.
    private LogFile Log(string name)
    {
        lock (_logs)
        {
            if (!_logs.TryGetValue(name, out var log))
            {
                _logs.Add(name, log = new LogFile(LogOf(name)));
            }

            return log;
        }
    }
}
