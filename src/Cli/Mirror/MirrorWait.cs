using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Mirror;

namespace Baton.Cli.Mirror;

/// <summary>Waits for mirroring to begin after a change of the configuration.</summary>
internal static class MirrorWait
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(5);

    /// <summary>The status once <paramref name="secondary"/> fetches every partition, or the last one where that takes longer.</summary>
    public static async Task<MirrorStatus> UntilConnectedAsync(Asked asked, string secondary, CancellationToken cancellationToken)
    {
        var (began, saidAt) = (TimeProvider.System.GetTimestamp(), TimeSpan.Zero);
        while (true)
        {
            var status = await asked.Cluster.GetAsync<MirrorStatus>("api/mirror", cancellationToken);
            var (link, elapsed) = (status.Links.FirstOrDefault(l => l.ClusterId == secondary), TimeProvider.System.GetElapsedTime(began));
            if (link is { IsConnected: true } || elapsed >= Longest)
            {
                return status;
            }

            if (!asked.Json && elapsed - saidAt >= ProgressEvery)
            {
                saidAt = elapsed;
                var behind = link?.PartitionsBehind ?? status.PartitionCount;
                asked.Output.Line(Printable.Plain($"Waiting for {secondary}: {behind} of {status.PartitionCount} partitions are behind."));
            }

            await Task.Delay(250, cancellationToken);
        }
    }
}
