using Baton.Node.Channels;
using Baton.Storage.Replicas;

namespace Baton.Node.Replicas;

/// <summary>Maintains the replica store at startup and every second, and closes it when all its users have stopped.</summary>
internal sealed partial class ReplicaUpkeep(ReplicaStore store, ChannelTable channels, TimeProvider time, ILogger<ReplicaUpkeep> log)
    : BackgroundService, IHostedLifecycleService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => store.CloseAsync();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var isFailing = false;
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                // No feed tells the replica of a channel that this node now leads.
                foreach (var led in channels.Held())
                {
                    store.Find(led.Name)?.EraseBelow(led.History.ErasedBelowLsn);
                }

                await store.MaintainAsync(stoppingToken);
                isFailing = false;
            }
            catch (IOException e)
            {
                if (!isFailing)
                {
                    LogFailed(log, e);
                }

                isFailing = true;
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                break;
            }

            await Task.Delay(Interval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to maintain the files of the replicas; retrying every second")]
    private static partial void LogFailed(ILogger log, Exception exception);
}
