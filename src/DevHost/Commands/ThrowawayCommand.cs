using System.Runtime.InteropServices;
using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Processes;
using Baton.DevHost.Throwaway;

namespace Baton.DevHost.Commands;

/// <summary><c>--throwaway</c>: a cluster for an application's tests. Standard output gets one line of JSON, and nothing else.</summary>
internal static class ThrowawayCommand
{
    /// <summary>For each step of the start. Parallel tests may start several clusters on a small CI machine.</summary>
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromMinutes(3);

    public static async Task<int> RunAsync(
        string clusterId,
        Func<LocalClusterOptions, LocalClusterOptions> configure,
        int? pairPort,
        Conditions conditions,
        ThrowawayOptions options,
        CancellationToken interrupted)
    {
        var pipeClosed = ParentProcess.WatchPipe();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupted, pipeClosed);
        var parentWatch = ParentProcess.CancelAtExitAsync(stop);
        var stopped = new TaskCompletionSource();
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            stop.Cancel();

            // When its console closes, Windows ends a process as soon as this handler returns, and after five seconds at the latest.
            if (OperatingSystem.IsWindows())
            {
                stopped.Task.Wait(CancellationToken.None);
            }
        });

        // For the children: a .NET process that is killed leaves its diagnostic socket and pipes in the temporary folder.
        Environment.SetEnvironmentVariable("DOTNET_EnableDiagnostics", "0");
        try
        {
            return await StartAndServeAsync(clusterId, configure, pairPort, conditions, options, stop.Token);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return await FailAsync(pipeClosed.IsCancellationRequested
                ? "Baton did not start: standard input was closed. Keep it open for as long as the cluster is needed."
                : "Baton was stopped before it was ready.");
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException or IOException or UnauthorizedAccessException
            or ApiAnswerException)
        {
            return await FailAsync($"The throwaway cluster failed. {e.Message}");
        }
        finally
        {
            await stop.CancelAsync();
            await parentWatch;
            stopped.SetResult();
        }
    }

    private static async Task<int> StartAndServeAsync(
        string clusterId,
        Func<LocalClusterOptions, LocalClusterOptions> configure,
        int? pairPort,
        Conditions conditions,
        ThrowawayOptions options,
        CancellationToken stop)
    {
        var secondaryId = clusterId == "b" ? "a" : "b";
        string[] ids = options.IsPair ? [clusterId, secondaryId] : [clusterId];
        using var folder = ThrowawayFolder.Create();
        await using var link = new RegionLink();
        await using var machine = await LocalMachine.StartAsync(folder.Data.Root, ids, keepData: false, conditions.Storage, stop);
        await using var pairName = options.IsPair ? LocalPairName.Own(pairPort ?? 0)
            : pairPort is { } port ? LocalPairName.Shared(port, Console.Error.WriteLine)
            : null;
        var clusters = await Task.WhenAll(ids.Select(id => machine.StartClusterAsync(id, Configure, stop)));
        await Task.WhenAll(clusters.Select(cluster => WaitForMetadataAsync(cluster, stop)));
        await Task.WhenAll(clusters.Select(cluster => QueueCheck.RunAsync(cluster, ReadyTimeout, Console.Error.WriteLine, stop)));

        pairName?.Follow(clusters);
        ThrowawayPair? pair = null;
        if (options.IsPair)
        {
            pair = new ThrowawayPair(clusters[0], clusters[1], link);
            await pair.AttachAsync(options.IsRpoZero, stop);
        }

        await using var control = options.HasControl ? new ControlServer(clusters[0], pair) : null;
        var controlAddress = control is null ? null : await control.StartAsync(stop);
        Console.WriteLine(ReadyLine.Of(clusters[0], pair?.Secondary, controlAddress, folder.Data));
        var controlPlaneExit = pair?.WaitForControlPlaneExitAsync(stop) ?? clusters[0].WaitForControlPlaneExitAsync(stop);
        return await ServeAsync(controlPlaneExit, machine.Azurite.Process, stop);

        LocalClusterOptions Configure(LocalClusterOptions defaults)
        {
            var cluster = conditions.Apply(machine, configure(defaults)) with
            {
                IsThrowaway = true,
                StartTimeout = ReadyTimeout,
                PairName = pairName?.Address,
            };
            if (cluster.ClusterId == secondaryId)
            {
                // The ports on the command line are the primary's.
                cluster = cluster with { ControlPlanePort = 0, FirstNodePort = 0, GatewayPort = 0, KafkaPort = 0 };
            }

            // A pair's configuration travels on a channel.
            return options.IsPair ? link.RelayNodes(cluster with { Channels = Math.Max(cluster.Channels, 1) }) : cluster;
        }
    }

    private static async Task WaitForMetadataAsync(LocalCluster cluster, CancellationToken ct)
    {
        await cluster.Client.WaitUntilServingAsync([MetadataChannel.Name], ReadyTimeout, ct);

        // 401: the environment has turned the client secret off.
        await ClusterClient.UntilAsync(
            "the gateway lists topics",
            async () =>
            {
                var response = await cluster.Client.NodeAsync(cluster.Gateway, MetadataRoutes.ListTopics, asControlPlane: false, ct);
                return response.Status is 200 or 401;
            },
            ReadyTimeout,
            ct);
    }

    // Tests kill nodes, so the end of a node is no failure.
    private static async Task<int> ServeAsync(Task controlPlaneExit, ChildProcess emulator, CancellationToken stop)
    {
        await Task.WhenAny(controlPlaneExit, emulator.WaitForExitAsync(stop));

        // Ctrl-C may reach the emulator first, which then exits with 0.
        return stop.IsCancellationRequested || emulator is { HasExited: true, ExitCode: 0 }
            ? 0
            : await FailAsync($"The {(emulator.HasExited ? "storage emulator" : "control plane")} has exited, so the cluster stops.");
    }

    private static async Task<int> FailAsync(string message)
    {
        await Console.Error.WriteLineAsync(message);
        return 1;
    }
}
