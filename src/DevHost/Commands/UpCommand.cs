using System.CommandLine;
using System.CommandLine.Parsing;
using Baton.Core.Cluster;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Files;
using Baton.DevHost.Mirror;
using Baton.DevHost.Processes;
using Baton.DevHost.Surroundings;
using Spectre.Console;

namespace Baton.DevHost.Commands;

/// <summary>No command: one cluster that stays up until Ctrl-C, with its data kept unless it is a throwaway one.</summary>
internal static class UpCommand
{
    private const int MostNodes = 16;
    private const int MostChannels = 256;
    private const int MostCopies = PartitionInitializer.MaxReplicationFactor;
    private const int MostPorts = 65_535;
    private const int KafkaPortOfAll = 9092;

    private static readonly TimeSpan QueueTimeout = TimeSpan.FromMinutes(1);

    private static readonly Option<DirectoryInfo> Data = DataOption.Create(
        "Folder for storage, secrets and logs.", Path.Combine(".baton", "data"));

    private static readonly Option<string> ClusterId = new("--cluster")
    {
        Description = "Id of the cluster.",
        DefaultValueFactory = _ => "a",
        CustomParser = ParseClusterId,
    };

    private static readonly Option<int> Port = WholeNumber.Option("--port", "Port of the control plane.", 7071, 1, MostPorts);

    private static readonly Option<int> NodePort = WholeNumber.Option(
        "--node-port", "Port of the first node; the other nodes use the next ports.", 7301, 1, MostPorts - MostNodes);

    private static readonly Option<int> GatewayPort = WholeNumber.Option(
        "--gateway-port", "Port of the gateway, the one address that clients need.", 7200, 1, MostPorts);

    private static readonly Option<int?> KafkaPort = WholeNumber.Optional(
        "--kafka-port",
        $"The gateway's Kafka port. Default: {KafkaPortOfAll}, or a free port if that is in use.",
        1,
        MostPorts);

    private static readonly Option<bool> ForPair = new("--for-pair")
    {
        Description = "The cluster is one of a pair. While it is new, it takes no writes until `baton attach` has joined the two.",
    };

    private static readonly Option<int?> PairPort = WholeNumber.Optional(
        "--pair-port", "A Kafka port that follows the primary. Give both clusters of a pair the same one.", 1, MostPorts);

    private static readonly Option<int> Nodes = WholeNumber.Option("--nodes", $"Number of nodes, 1 to {MostNodes}.", 2, 1, MostNodes);

    private static readonly Option<int> Copies = WholeNumber.Option(
        "--copies",
        $"Replication factor of those logs, 1 to {MostCopies}; capped at the number of nodes.",
        byDefault: 2,
        least: 1,
        most: MostCopies);

    private static readonly Option<int> Channels = WholeNumber.Option(
        "--channels", $"Number of logs for the /channels routes, 1 to {MostChannels}.", 2, 1, MostChannels);

    private static readonly Option<bool> Tls = new("--tls")
    {
        Description = "Use TLS for the control plane, the nodes, the gateway and Kafka, with a CA that is generated in the data folder.",
    };

    private static readonly Option<bool> Throwaway = new("--throwaway")
    {
        Description = "For tests: use free ports, print one line of JSON when ready, and keep nothing. "
            + "Ends with its parent, or when a pipe on standard input closes.",
    };

    /// <summary>Of the subcommands too, before or after their name.</summary>
    public static Option<StorageProfile?> Profile { get; } = StorageProfileOption.Create();

    public static void AddTo(Command command)
    {
        Option[] all =
        [
            Throwaway, Data, ClusterId, Port, NodePort, GatewayPort, KafkaPort, ForPair, PairPort, Nodes, Channels, Copies, Tls, Profile,
            ConditionsOption.AsDeployed, .. ThrowawayOptions.All,
        ];
        foreach (var option in all)
        {
            command.Options.Add(option);
        }

        command.SetAction((parsed, cancellationToken) => WrongOptionException.ToldAsync(() => RunAsync(parsed, cancellationToken)));
    }

    private static Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var (id, isThrowaway, kafkaPort) = (parsed.GetValue(ClusterId)!, parsed.GetValue(Throwaway), parsed.GetValue(KafkaPort));
        if (isThrowaway && IsGiven(Data))
        {
            throw new WrongOptionException(Data.Name, $"{parsed.GetValue(Data)}", $"{Throwaway.Name} keeps no data. Give one of the two.");
        }

        var throwaway = ThrowawayOptions.Of(parsed, isThrowaway, ConditionsOf(parsed));
        List<WantedPort> ports =
        [
            new(ValueOf(Port), $"control plane of cluster {id}", Port.Name),
            new(ValueOf(GatewayPort), $"gateway of cluster {id}", GatewayPort.Name),
            .. Enumerable.Range(0, ValueOf(NodePort) == 0 ? 0 : parsed.GetValue(Nodes))
                .Select(i => new WantedPort(ValueOf(NodePort) + i, $"node {i + 1} of cluster {id}", NodePort.Name)),
            new(kafkaPort ?? 0, $"Kafka listener of cluster {id}", KafkaPort.Name),
        ];
        ports.RemoveAll(p => p.Number == 0);
        var pairPort = parsed.GetValue(PairPort);
        List<WantedPort> all = pairPort is null ? ports : [.. ports, new(pairPort.Value, "pair's name", PairPort.Name)];
        CheckDifferent(all);

        // The other cluster of a pair may hold the pair's port.
        EnsureFree(throwaway.IsPair ? all : ports, isThrowaway ? null : parsed.GetValue(Data));
        var fromFile = isThrowaway ? null : SettingsFile.Read(Environment.CurrentDirectory, Terminal.Warn);
        if (ServerEnvironment.Current.Misspellings(fromFile) is { Count: > 0 } misspellings)
        {
            Console.Error.WriteLine(string.Join(Environment.NewLine, misspellings));
            Console.Error.WriteLine("If such a name is your application's, start in another folder, or in a shell without that variable.");
            return Task.FromResult(Edge.Hosting.Startup.WrongSettings);
        }

        WarnOfIgnoredSettings(fromFile);
        return isThrowaway
            ? ThrowawayCommand.RunAsync(
                id, o => Configure(o) with { KafkaPort = kafkaPort ?? 0 }, pairPort, ConditionsOf(parsed), throwaway, cancellationToken)
            : RunAsync(parsed.GetValue(Data)!, id, Configure, all, kafkaPort, pairPort, ConditionsOf(parsed), cancellationToken);

        bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };

        // By default, a throwaway cluster has free ports and no channels.
        int ValueOf(Option<int> option) => isThrowaway && !IsGiven(option) ? 0 : parsed.GetValue(option);

        LocalClusterOptions Configure(LocalClusterOptions options) => options with
        {
            ControlPlanePort = ValueOf(Port),
            FirstNodePort = ValueOf(NodePort),
            GatewayPort = ValueOf(GatewayPort),
            Nodes = parsed.GetValue(Nodes),
            Channels = ValueOf(Channels),
            ReplicationFactor = parsed.GetValue(Copies),
            IsPaired = parsed.GetValue(ForPair) || throwaway.IsPair,
            FileSettings = fromFile,
        };
    }

    private static void EnsureFree(List<WantedPort> ports, DirectoryInfo? data)
    {
        try
        {
            WantedPort.EnsureFree(ports);
        }
        catch (PortInUseException) when (data is not null && DataFolder.HasLockFile(data.FullName))
        {
            // If this folder's own cluster has the ports, other ports would not help. Then this throws with the advice that does.
            new DataFolder(data.FullName).Hold().Dispose();
            throw;
        }
    }

    private static void WarnOfIgnoredSettings(Dictionary<string, string>? fromFile)
    {
        if (ServerEnvironment.Current.ApplicationVariables() is { Count: > 0 } names)
        {
            Console.Error.WriteLine($"Ignoring these variables, which are not Baton's settings: {string.Join(", ", names)}.");
        }

        if (ServerEnvironment.Current.OidcProblem(fromFile) is { } problem)
        {
            Console.Error.WriteLine($"Ignoring the Oidc settings, so access tokens are off. If they are meant for Baton: {problem}");
        }
    }

    private static Conditions ConditionsOf(ParseResult parsed)
    {
        var conditions = ConditionsOption.Of(parsed);
        return parsed.GetResult(Tls) is { Implicit: false } ? conditions with { UsesTls = parsed.GetValue(Tls) } : conditions;
    }

    // Its channels, its nodes and its gateway are named after it, and these names have limits.
    private static string? ParseClusterId(ArgumentResult given)
    {
        const string longestEnd = "-gateway";
        var id = given.Tokens.Single().Value;
        if (OperatingSystem.IsWindows() && WindowsNames.IsReserved(id))
        {
            given.AddError(SettingText.Line(ClusterId.Name, id, "Windows cannot give a folder that name. Choose another id."));
            return null;
        }

        if (Names.IsValidId(id + longestEnd) && VChannels.IsValidChannel(id))
        {
            return id;
        }

        given.AddError(SettingText.Line(
            ClusterId.Name,
            id,
            $"give 1 to {Names.MaxLength - longestEnd.Length} of a-z, 0-9, '.', '_' and '-', "
                + "beginning with a letter or digit, and without \"_v\"."));
        return null;
    }

    private static void CheckDifferent(IEnumerable<WantedPort> ports)
    {
        if (ports.GroupBy(p => p.Number).FirstOrDefault(p => p.Skip(1).Any()) is { } shared)
        {
            var (first, second) = (shared.First(), shared.ElementAt(1));
            throw new WrongOptionException(
                second.Option, $"{second.Number}", $"the {first.Purpose} already uses that port. Choose a different one.");
        }
    }

    private static async Task<int> RunAsync(
        DirectoryInfo folder,
        string clusterId,
        Func<LocalClusterOptions, LocalClusterOptions> configure,
        List<WantedPort> ports,
        int? kafkaPort,
        int? pairPort,
        Conditions conditions,
        CancellationToken cancellationToken)
    {
        // Beside a Kafka broker or a second cluster on this machine, the gateway takes any free port.
        using var reserved = kafkaPort == KafkaPortOfAll || (kafkaPort is null && ports.TrueForAll(p => p.Number != KafkaPortOfAll))
            ? WantedPort.TryReserve(KafkaPortOfAll)
            : null;
        kafkaPort ??= reserved is null ? 0 : KafkaPortOfAll;
        var data = DataOption.Prepare(folder);
        try
        {
            Terminal.Console.MarkupLine($"[grey]Starting cluster {clusterId}; data in {Markup.Escape(data)}[/]");
            if (conditions.Storage is { } profile)
            {
                Terminal.Console.MarkupLine($"[grey]Storage profile: {profile.Name}[/]");
            }

            await using var machine = await LocalMachine.StartAsync(
                data, [clusterId], keepData: true, conditions.Storage, cancellationToken);
            machine.PublishAddresses(clusterId, started: null);
            await using var pairName = pairPort is { } port ? LocalPairName.Shared(port, Terminal.Console.WriteLine) : null;
            var cluster = await machine.StartClusterAsync(
                clusterId,
                o => conditions.Apply(machine, configure(o)) with { KafkaPort = kafkaPort, PairName = pairName?.Address },
                cancellationToken);
            machine.PublishAddresses(clusterId, cluster);
            await QueueCheck.RunAsync(cluster, QueueTimeout, Terminal.Warn, cancellationToken);
            await ClusterSummary.PrintAsync(cluster, new DataFolder(data), cancellationToken);
            pairName?.Follow(cluster);
            try
            {
                await WaitAsync(cluster, machine.Azurite.Process, cancellationToken);
                Terminal.Console.MarkupLine(
                    $"[red]The control plane has exited.[/] Its log is in {Markup.Escape(Path.Combine(data, "logs"))}.");
                return 1;
            }
            catch (OperationCanceledException)
            {
                Terminal.Console.MarkupLine("[grey]Stopping…[/]");
                return 0;
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return 0;
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException or IOException or UnauthorizedAccessException
            or ApiAnswerException or OperationCanceledException)
        {
            Terminal.Console.MarkupLine($"[red]Baton did not start.[/] {Markup.Escape(e.Message)}");
            return 1;
        }
    }

    // Ctrl-C reaches the emulator too, which then exits with 0.
    private static async Task WaitAsync(LocalCluster cluster, ChildProcess emulator, CancellationToken cancellationToken)
    {
        var controlPlaneExit = cluster.WaitForControlPlaneExitAsync(cancellationToken);
        await Task.WhenAny(controlPlaneExit, emulator.WaitForExitAsync(cancellationToken));
        if (emulator is { HasExited: true, ExitCode: not 0 })
        {
            Terminal.Warn(
                $"The storage emulator has died with exit code {emulator.ExitCode}. Press Ctrl-C, and start the cluster again. "
                    + $"Its last output:\n{emulator.LastLines()}");
        }

        await controlPlaneExit;
    }
}
