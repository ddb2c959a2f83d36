namespace Baton.Node.Replicas;

/// <summary>Applies the replicas' disk budget at startup, and again every second because other programs fill the same disk.</summary>
internal sealed partial class DiskWatch(ReplicaTable replicas, TimeProvider time, ILogger<DiskWatch> log) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var isFailing = false;
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await replicas.Disk.EnforceAsync(stoppingToken);
                isFailing = false;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                if (!isFailing)
                {
                    LogNotMeasured(log, e);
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

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to measure the disk of the replicas; retrying every second")]
    private static partial void LogNotMeasured(ILogger log, Exception exception);
}
