using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Retries;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Leadership;
using Baton.Node.Restore;

namespace Baton.Node.Metadata;

/// <summary>
/// Keeps the catalogue true, on the metadata's leader: what the cluster's state says of nodes and of the channels that carry partitions is written into the log where the catalogue says otherwise
/// (<see cref="CatalogueDifference"/>), topics without leaders get them, and channels of deleted topics are taken out of the cluster. The state is the verdict, the catalogue follows: nothing here
/// decides who leads. A former leader can do no harm: the log takes nothing of it, and the control plane looks at the term.
/// </summary>
internal sealed partial class CatalogueKeeper(
    ICluster cluster,
    MetadataCopy copy,
    ChannelTable channels,
    TopicInitializer initializer,
    DeletedTopics deletedTopics,
    DeletedChannels deletedChannels,
    TimeProvider time,
    Random random,
    ILogger<CatalogueKeeper> log) : BackgroundService
{
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 200, MaxMs: 5_000);

    /// <summary>Between two looks at the state.</summary>
    private static readonly TimeSpan LookPause = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        while (!stoppingToken.IsCancellationRequested)
        {
            var opened = channels.Opened;
            if (channels.Find(MetadataChannel.Name) is { } led)
            {
                await KeepAsync(led, stoppingToken);
            }
            else
            {
                await opened.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task KeepAsync(LedChannel led, CancellationToken ct)
    {
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var ended = EndWithAsync(led, leading);
        var retries = 0;
        var seen = (Version: 0L, Lsn: -1L);
        while (!leading.IsCancellationRequested)
        {
            try
            {
                var topology = await cluster.TopologyAsync(leading.Token);
                var now = (topology.Version, Lsn: copy.State.LastLsn);
                if (now != seen)
                {
                    seen = await AlignAsync(led, topology, leading.Token) ? now : seen;
                }

                foreach (var expired in MetadataBatches.Of(deletedTopics.Expired()))
                {
                    await led.CommandAsync(expired, producer: null);
                }

                retries = 0;
                await Task.Delay(LookPause, time, leading.Token);
            }
            catch (Exception e) when (e is ControlPlaneException or ApiException)
            {
                LogNotAligned(log, led.Term, e.Message);
                await Task.Delay(Backoff.Delay(retries++, random), time, leading.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (leading.IsCancellationRequested)
            {
                break;
            }
            catch (Exception e)
            {
                // Without this loop the catalogue would say for ever what was true once.
                LogBroken(log, e);
                await Task.Delay(Backoff.Delay(retries++, random), time, leading.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        await ended;
    }

    /// <summary>One look. Answers whether there was nothing to do: only then is it over until something changes.</summary>
    private async Task<bool> AlignAsync(LedChannel led, TopologyView topology, CancellationToken ct)
    {
        // Behind the back of all else: a control plane that takes long for one topic must not keep the catalogue from following the others.
        var unassigned = copy.State.UnassignedTopics;
        if (unassigned.Count > 0)
        {
            initializer.Begin(led);
        }

        var (commands, retired) = CatalogueDifference.Between(copy.State, topology);
        foreach (var some in commands.Chunk(MetadataLimits.MaxCommandsPerRequest))
        {
            await WriteAsync(led, some);
        }

        if (await deletedChannels.RemoveAsync(led, topology, retired, ct) is { } problem)
        {
            LogNotRemoved(log, problem);
            return false;
        }

        return commands.Count + unassigned.Count == 0;
    }

    // All or none is right for a client's commands. Of these each stands for itself: one that is refused, because somebody has put something else there by hand, must not hold up the others.
    private async Task WriteAsync(LedChannel led, MetadataCommand[] commands)
    {
        try
        {
            await led.CommandAsync(commands, producer: null);
        }
        catch (ApiException e) when (IsRefusal(e))
        {
            // They are queued in order, and share a write.
            await Task.WhenAll(commands.Select(WriteAloneAsync));
        }

        async Task WriteAloneAsync(MetadataCommand command)
        {
            try
            {
                await led.CommandAsync([command], producer: null);
            }
            catch (ApiException alone) when (IsRefusal(alone))
            {
                LogRefused(log, command.ToString(), alone.Message);
            }
        }
    }

    private static bool IsRefusal(ApiException e) => e.Error.Code is ApiErrorCode.Conflict or ApiErrorCode.NotFound or ApiErrorCode.InvalidArgument;

    private static async Task EndWithAsync(LedChannel led, CancellationTokenSource leading)
    {
        Task end = led.WaitEndAsync();
        await end.WaitAsync(leading.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await leading.CancelAsync();
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Failed to sync the metadata with the cluster state at term {Term}, retrying: {Reason}")]
    private static partial void LogNotAligned(ILogger log, long term, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Some channels of deleted topics are not removed yet, retrying: {Reason}")]
    private static partial void LogNotRemoved(ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The metadata rejected {Command} while syncing with the cluster state: {Reason}")]
    private static partial void LogRefused(ILogger log, string command, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Unexpected error while syncing the metadata with the cluster state; retrying")]
    private static partial void LogBroken(ILogger log, Exception exception);
}
