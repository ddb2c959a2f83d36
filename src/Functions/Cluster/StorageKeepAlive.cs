namespace Baton.Functions.Cluster;

/// <summary>
/// Keeps the connection and the access token of the failover's table client ready, and the state decoded.
/// It runs in the worker process and is no function, so it is not billed as an execution and keeps no instance from being scaled in.
/// </summary>
internal sealed class StorageKeepAlive(ClusterStateStore states, TimeProvider time, ILogger<StorageKeepAlive> logger) : BackgroundService
{
    /// <summary>
    /// Half the time after which an idle connection is closed. The SDK renews a token in the background when a request comes in its last
    /// five minutes.
    /// </summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await Task.Delay(Interval, time, stoppingToken);
            try
            {
                await states.RefreshAsync(stoppingToken);
            }
            catch (Exception e) when (!stoppingToken.IsCancellationRequested)
            {
                // Any exception that left this loop would end the worker.
                logger.LogWarning(
                    "The keep-alive read of the cluster state failed; the next is in {Interval}: {Reason}", Interval, e.Message);
            }
        }
    }
}
