using Baton.Core.Runtime.Time;
using Baton.Edge.Hosting;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Failover.WarmUp;

/// <summary>
/// Runs failovers on a <see cref="ScratchNode"/>, once, when this node has joined and leads nothing. A follower has run none of a leader's
/// code, and ReadyToRun leaves generic code across assemblies to the JIT compiler. Without this, clients wait for that in a failover.
/// </summary>
internal sealed partial class LeaderWarmUp(
    MetadataLeader metadata,
    ChannelTable channels,
    IOptions<NodeSettings> settings,
    [FromKeyedServices(MachineTime.Key)] TimeProvider time,
    ILogger<LeaderWarmUp> log) : IJobSource
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public IEnumerable<Job> Jobs()
    {
        if (settings.Value.RehearseOpening)
        {
            yield return new("warm-up", "Restart the node, or turn Node:RehearseOpening off.", RunAsync)
            {
                Interval = PollInterval,
                DelaysFirstRun = true,
                Scope = () => JobScope.After(metadata.Heard),
            };
        }
    }

    private async Task RunAsync(JobRun run)
    {
        // The warm-up can keep the thread pool busy for long enough that a leader misses a gateway's ping.
        if (channels.OwnsAny)
        {
            return;
        }

        run.Finish();
        try
        {
            var began = time.GetTimestamp();
            using var limit = new Deadline(Timeout, time, run.Token);
            await using var node = new ScratchNode(log, time);
            await new WarmUpLoad(node, limit.Token).RunAsync();
            LogDone(log, (long)time.GetElapsedTime(began).TotalMilliseconds);
        }
        catch (Exception e) when (!run.Token.IsCancellationRequested)
        {
            // No problem for status: the node serves as well without it, and an operator can do nothing.
            LogFailed(log, e);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Warmed up for a failover in {ElapsedMs} ms")]
    private static partial void LogDone(ILogger log, long elapsedMs);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The warm-up did not finish, so this node's first takeover may be slower")]
    private static partial void LogFailed(ILogger log, Exception exception);
}
