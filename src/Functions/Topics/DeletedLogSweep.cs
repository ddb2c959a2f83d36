using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Time;
using Baton.Functions.Hosting;
using Baton.Functions.Replication;
using Baton.Functions.Topology;
using Baton.Storage.Wal.Store;

namespace Baton.Functions.Topics;

/// <summary>
/// Deletes the logs of channels that the cluster's state has not had for <see cref="DeletedLogOptions.Retention"/>. A run that is lost,
/// and two at once, leave what the next run goes on with.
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

    /// <summary>One run.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // A state without metadata is that of a cluster which no node of this version has joined: it says nothing about logs.
        if (!(await states.ReadAsync(cancellationToken)).State.Channels.ContainsKey(MetadataChannel.Name))
        {
            return;
        }

        using var deadline = new Deadline(MaxDuration, time, cancellationToken);
        try
        {
            var gone = await logs.DiscardAsync(WantedAsync, options.Retention, deadline.Token);
            if (gone.Count > 0)
            {
                logger.LogInformation("Deleted the logs of {Count} deleted channels: {Channels}", gone.Count, string.Join(", ", gone));
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            logger.LogWarning("Deleting the logs of deleted channels did not finish in {Duration}. It continues in an hour", MaxDuration);
        }
    }

    // What the configuration names is replicated or promoted, and what a promoted cluster lacks is looked for in the log until this one is
    // attached again or kept. A task above the version in force is one of a configuration that is about to be.
    private async Task<IReadOnlySet<string>> WantedAsync(CancellationToken cancellationToken)
    {
        var rows = await tasks.ListAsync(cancellationToken);
        var inForce = (await configurations.ReadAsync(cancellationToken)).Meta;
        var state = (await states.ReadAsync(cancellationToken)).State;
        return state.Channels.Keys
            .Concat(inForce.Configuration?.Find(cluster.Id)?.PChannels?.OfType<string>() ?? [])
            .Concat(rows.Select(r => r.Task).Where(t => t.State == CdcTaskState.Superseded
                || t.Version > inForce.Version).Select(t => t.Channel))
            .ToHashSet(StringComparer.Ordinal);
    }
}
