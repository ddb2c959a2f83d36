using Baton.Core.Time;
using Baton.Node.Channels;
using Baton.Node.Metadata;
using Baton.Node.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.WarmUp;

/// <summary>
/// Runs failovers on a <see cref="ScratchNode"/>, once, when this node has joined and leads nothing. A follower has run none of a leader's
/// code, and ReadyToRun leaves generic code across assemblies to the JIT compiler. Without this, clients wait for that in a failover.
/// </summary>
internal sealed partial class LeaderWarmUp(
    MetadataLeader metadata, ChannelTable channels, IOptions<NodeSettings> settings, TimeProvider time, ILogger<LeaderWarmUp> log)
    : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!settings.Value.RehearseOpening)
        {
            return;
        }

        try
        {
            await metadata.Heard.WaitAsync(stoppingToken);

            // The warm-up can keep the thread pool busy for long enough that a leader misses a gateway's ping.
            do
            {
                await Task.Delay(PollInterval, time, stoppingToken);
            }
            while (channels.OwnsAny);

            var began = time.GetTimestamp();
            using var limit = new Deadline(Timeout, time, stoppingToken);
            await using var node = new ScratchNode(log);
            await new WarmUpLoad(node, limit.Token).RunAsync();
            LogDone(log, (long)time.GetElapsedTime(began).TotalMilliseconds);
        }
        catch (Exception e)
        {
            // An exception that left this method would stop the node.
            LogFailed(log, stoppingToken.IsCancellationRequested ? LogLevel.Debug : LogLevel.Warning, e);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Warmed up for a failover in {ElapsedMs} ms")]
    private static partial void LogDone(ILogger log, long elapsedMs);

    [LoggerMessage(Message = "The warm-up did not finish, so this node's first takeover may be slower")]
    private static partial void LogFailed(ILogger log, LogLevel level, Exception exception);
}
