using Baton.Core.Cluster;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Time;
using Baton.Functions.Cluster;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;
using Baton.Storage.Wal.Store;

namespace Baton.Functions.Metadata;

/// <summary>
/// Deletes the logs of channels that have been absent from the cluster state for <see cref="DeletedLogOptions.Retention"/>. It is safe to
/// interrupt, and to run twice at once.
/// <para>
/// Each hourly run continues with what is left, but must be able to list one partition's blobs in its time. With 32 deletions at once and
/// an assumed 10 ms a call, a run deletes over 100 TiB of full segments.
/// </para>
/// </summary>
internal sealed class DeletedLogSweep(
    WalStore logs,
    ClusterStateStore states,
    ReplicateConfigurationStore configurations,
    CdcTaskStore tasks,
    ClusterOptions cluster,
    DeletedLogOptions options,
    TimeProvider time,
    ILogger<DeletedLogSweep> logger)
{
    /// <summary>With the timer's other parts, a run stays below the function's timeout of ten minutes.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(3);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // Without a metadata channel no node of this version has joined, and the state says nothing about logs.
        if (!(await states.ReadAsync(cancellationToken)).State.Channels.ContainsKey(MetadataChannel.Name))
        {
            return;
        }

        using var deadline = new Deadline(MaxDuration, time, cancellationToken);
        try
        {
            var deleted = await logs.DiscardAsync(RetainedAsync, options.Retention, deadline.Token);
            if (deleted.Count > 0)
            {
                logger.LogInformation(
                    "Deleted the logs of {Count} deleted channels: {Channels}", deleted.Count, string.Join(", ", deleted));
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            logger.LogWarning("Deleting the logs of deleted channels did not finish in {Duration}. It continues in an hour", MaxDuration);
        }
    }

    // A channel in the configuration is replicated or promoted. A superseded task's log holds what the promoted cluster lacks, until this
    // cluster is attached again or kept. A task above the current version belongs to a pending configuration.
    private async Task<IReadOnlySet<string>> RetainedAsync(CancellationToken cancellationToken)
    {
        var rows = await tasks.ListAsync(cancellationToken);
        var current = (await configurations.ReadAsync(cancellationToken)).Meta;
        var state = (await states.ReadAsync(cancellationToken)).State;
        return state.Channels.Keys
            .Concat(current.Configuration?.Find(cluster.Id)?.PChannels?.OfType<string>() ?? [])
            .Concat(rows.Select(r => r.Task).Where(t => t.State == CdcTaskState.Superseded
                || t.Version > current.Version).Select(t => t.Channel))
            .ToHashSet(StringComparer.Ordinal);
    }
}
