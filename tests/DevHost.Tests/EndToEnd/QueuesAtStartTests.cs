using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>What the command prints of queues that cannot work.</summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class QueuesAtStartTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-queues-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_queue_whose_file_cannot_be_opened_fails_the_start_with_its_path()
    {
        var file = Directory.CreateDirectory(Path.Combine(new DataFolder(_folder).Queues("a"), $"{QueueNames.Routine}.queue")).FullName;

        await using var local = DevHostProcess.Start(
            "--data", _folder, "--nodes", "1", "--port", Port(), "--gateway-port", Port(), "--node-port", Port(), "--kafka-port", Port());
        await local.WaitForExitAsync(CancellationToken.None).WaitAsync(OneCluster.Patience);

        Assert.Equal(1, local.ExitCode);
        Assert.Contains($"Baton did not start. Queue {QueueNames.Routine} cannot open", local.LastLines(), StringComparison.Ordinal);
        Assert.Contains(file, local.LastLines(), StringComparison.Ordinal);

        static string Port() => FormattableString.Invariant($"{HeldPort.Bind()}");
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_function_that_the_user_has_disabled_is_named_and_the_cluster_starts()
    {
        const string setting = "AzureWebJobs.UrgentFailover.Disabled";
        await using var local = DevHostProcess.StartWith(new(StringComparer.Ordinal) { [setting] = "true" }, "--throwaway", "--nodes", "1");

        await local.WaitForLineAsync(line => line.StartsWith('{'), OneCluster.Patience, CancellationToken.None);
        await local.StopAsync();
        await local.WaitForExitAsync(CancellationToken.None);

        Assert.Contains($"{QueueNames.Urgent} of cluster a is not consumed: {setting}", local.LastLines(), StringComparison.Ordinal);
    }
}
