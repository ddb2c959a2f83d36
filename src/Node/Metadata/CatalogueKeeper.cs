using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Retries;
using Baton.Edge.Jobs;
using Baton.Node.Channels;
using Baton.Node.Cluster;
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
    ILogger<CatalogueKeeper> log) : IJobSource
{
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 200, MaxMs: 5_000);

    /// <summary>Between two looks at the state.</summary>
    private static readonly TimeSpan LookPause = TimeSpan.FromSeconds(1);

    /// <summary>The last term, state and metadata that were found to agree.</summary>
    private (long Term, long Version, long Lsn) _aligned;

    public IEnumerable<Job> Jobs() =>
    [
        new("metadata-sync", "Run `baton doctor`. Topics may lack leaders, and deleted ones keep their channels meanwhile.", RunAsync)
        {
            Interval = LookPause,
            Scope = () => MetadataTerm.Of(channels),
            Backoff = Backoff,
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        if (channels.Find(MetadataChannel.Name) is not { } led)
        {
            return;
        }

        var topology = await cluster.TopologyAsync(run.Token);
        var now = (led.Term, topology.Version, copy.State.LastLsn);
        if (now != _aligned && await AlignAsync(led, topology, run))
        {
            _aligned = now;
        }

        foreach (var expired in MetadataBatches.Of(deletedTopics.Expired()))
        {
            await led.CommandAsync(expired, producer: null);
        }
    }

    /// <summary>One look. Answers whether there was nothing to do: only then is it over until something changes.</summary>
    private async Task<bool> AlignAsync(LedChannel led, TopologyView topology, JobRun run)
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

        if (await deletedChannels.RemoveAsync(led, topology, retired, run.Token) is { } problem)
        {
            run.Fail($"channels of deleted topics are not removed yet: {problem}");
            run.NextAfter = LookPause;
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

    [LoggerMessage(Level = LogLevel.Warning, Message = "The metadata rejected {Command} while syncing with the cluster state: {Reason}")]
    private static partial void LogRefused(ILogger log, string command, string reason);
}
