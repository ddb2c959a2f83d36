using System.Runtime.InteropServices;
using System.Text.Json;
using Baton.Core.Cluster;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Commands;

/// <summary><c>--throwaway</c>: a cluster for an application's tests. Standard output gets one line of JSON, and nothing else.</summary>
internal static class ThrowawayCommand
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromMinutes(1);

    public static async Task<int> RunAsync(
        string clusterId, Func<LocalClusterOptions, LocalClusterOptions> configure, Conditions conditions, CancellationToken interrupted)
    {
        var pipeClosed = ParentProcess.WatchPipe();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupted, pipeClosed);
        var parentWatch = ParentProcess.CancelAtExitAsync(stop);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            stop.Cancel();
        });

        // For the children: a .NET process that is killed leaves its diagnostic socket and pipes in the temporary folder.
        Environment.SetEnvironmentVariable("DOTNET_EnableDiagnostics", "0");
        try
        {
            using var folder = ThrowawayFolder.Create();
            var root = folder.Data.Root;
            await using var machine = await LocalMachine.StartAsync(root, [clusterId], keepData: false, conditions.Storage, stop.Token);
            var cluster = await machine.StartClusterAsync(
                clusterId, o => conditions.Apply(machine, configure(o)) with { IsThrowaway = true }, stop.Token);
            await WaitForMetadataAsync(cluster, stop.Token);
            Console.WriteLine(ReadyLine(cluster, folder.Data));
            return await ServeAsync(cluster, machine.Azurite.Process, stop.Token);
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
        }
    }

    private static async Task WaitForMetadataAsync(LocalCluster cluster, CancellationToken ct)
    {
        await cluster.Client.WaitUntilServingAsync([MetadataChannel.Name], ReadyTimeout, ct);

        // 401: the environment has turned the client secret off.
        await ClusterClient.UntilAsync(
            "the gateway lists topics",
            async () => await cluster.Client.NodeAsync<object>(
                cluster.Gateway, HttpMethod.Get, "metadata/topics", null, asControlPlane: false, ct) is { Status: 200 or 401 },
            ReadyTimeout,
            ct);
    }

    // The default encoder writes only ASCII, which reads the same in every code page.
    private static string ReadyLine(LocalCluster cluster, DataFolder data) => JsonSerializer.Serialize(new
    {
        bootstrapServers = cluster.Kafka.ToString(),
        gateway = cluster.Gateway.GetLeftPart(UriPartial.Authority),
        controlPlane = cluster.ControlPlane.GetLeftPart(UriPartial.Authority),
        nodes = Enumerable.Range(0, cluster.NodeCount)
            .ToDictionary(cluster.NodeId, i => new { pid = cluster.NodeProcessId(i) }, StringComparer.Ordinal),
        secretsFile = data.SecretsFile(cluster.ClusterId),
        caFile = cluster.Tls?.CaFile,
        logs = data.Logs,
    });

    // Tests kill nodes, so the end of a node is no failure.
    private static async Task<int> ServeAsync(LocalCluster cluster, ChildProcess emulator, CancellationToken stop)
    {
        await Task.WhenAny(cluster.WaitForControlPlaneExitAsync(stop), emulator.WaitForExitAsync(stop));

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
