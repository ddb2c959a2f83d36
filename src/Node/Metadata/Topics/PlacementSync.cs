using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Copies nodes and partition leaders from the cluster state to the metadata (<see cref="CatalogueDifference"/>), gives leaders to topics
/// that lack them, and removes the channels of deleted topics. It never decides who leads. A replaced coordinator does no harm: its log is
/// fenced, and the control plane checks its term.
/// </summary>
internal sealed partial class PlacementSync(
    MetadataStore store,
    TopicInitializer initializer,
    TopicNamer namer,
    ICluster cluster,
    DeletedTopics deletedTopics,
    DeletedChannels deletedChannels,
    ILogger<PlacementSync> log)
{
    /// <summary>Between two reads of the cluster state.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The last cluster state and metadata that were found to agree.</summary>
    private (long Version, long Lsn)? _aligned;

    public async Task RunAsync(JobRun run)
    {
        var topology = await cluster.TopologyAsync(run.Token);
        var now = (topology.Version, store.Cached.LastLsn);
        if (now != _aligned && await AlignAsync(topology, run))
        {
            _aligned = now;
        }

        foreach (var expired in MetadataBatches.Of(deletedTopics.Expired()))
        {
            await WriteAsync(expired);
        }

        await namer.SendMissingAsync(topology, run.Token);
    }

    private static bool IsRejection(ApiException e) =>
        e.Error.Code is ApiErrorCode.Conflict or ApiErrorCode.NotFound or ApiErrorCode.InvalidArgument;

    /// <summary>Returns whether there was nothing to do.</summary>
    private async Task<bool> AlignAsync(TopologyView topology, JobRun run)
    {
        // In the background: a control plane that takes long for one topic must not hold up the leaders of the others.
        var unassigned = store.Cached.UnassignedTopics;
        if (unassigned.Count > 0)
        {
            initializer.Begin();
        }

        var (commands, retired) = CatalogueDifference.Between(store.Cached, topology);
        foreach (var some in commands.Chunk(MetadataLimits.MaxCommandsPerRequest))
        {
            await WriteEachAsync(some);
        }

        if (retired.Count > 0)
        {
            await store.CopyDefinitionsAsync();
        }

        if (await deletedChannels.RemoveAsync(store.Term, topology, retired, run.Token) is { } problem)
        {
            run.Fail($"channels of deleted topics are not removed yet: {problem}");
            run.NextAfter = Interval;
            return false;
        }

        return commands.Count + unassigned.Count == 0;
    }

    // A command that is rejected, because an operator has written something else, must not hold up the others.
    private async Task WriteEachAsync(MetadataCommand[] commands)
    {
        try
        {
            await WriteAsync(commands);
        }
        catch (ApiException e) when (IsRejection(e))
        {
            // They are queued in order, and share a storage write.
            await Task.WhenAll(commands.Select(WriteAloneAsync));
        }
    }

    private async Task WriteAloneAsync(MetadataCommand command)
    {
        try
        {
            await WriteAsync([command]);
        }
        catch (ApiException e) when (IsRejection(e))
        {
            LogRefused(log, command.ToString(), e.Message);
        }
    }

    private Task<MetadataAppend> WriteAsync(IReadOnlyList<MetadataCommand> commands) =>
        store.WriteAsync(MetadataWrite.Of(commands) with { Level = WriteLevel.Durable }, CancellationToken.None);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The metadata rejected {Command} while syncing with the cluster state: {Reason}")]
    private static partial void LogRefused(ILogger log, string command, string reason);
}
