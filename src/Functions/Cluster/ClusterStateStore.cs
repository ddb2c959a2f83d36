using System.Globalization;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Edge.Naming;
using Baton.Edge.Telemetry;
using Baton.Functions.Runtime;
using Baton.Storage.Cluster;
using Baton.Storage.Tables;

namespace Baton.Functions.Cluster;

/// <summary>Table <c>ClusterState</c>: one row, changed by conditional writes. It alone decides who leads each channel.</summary>
internal sealed class ClusterStateStore(
    ControlPlaneTables tables, ClusterOptions cluster, ConditionalWrite conditional, KnownNames names, ILogger<ClusterStateStore> logger)
{
    private Action<ClusterState> _written = _ => { };

    // Saves only the decoding of an unchanged row: every read still goes to storage.
    private volatile StoredClusterState? _last;

    /// <summary>Calls <paramref name="listener"/> with every state that this process writes.</summary>
    public void WhenWritten(Action<ClusterState> listener) => _written += listener;

    /// <summary>The state; an empty one before the first node joins.</summary>
    public Task<StoredClusterState> ReadAsync(CancellationToken cancellationToken) => ReadAsync(tables.ClusterState, cancellationToken);

    /// <summary>Reads without retries, for a caller with its own backoff.</summary>
    public Task<StoredClusterState> ReadOnceAsync(CancellationToken cancellationToken) =>
        ReadAsync(tables.ClusterStateOnce, cancellationToken);

    /// <summary>Reads only the version, without retries.</summary>
    public Task<long> ReadVersionOnceAsync(CancellationToken cancellationToken) =>
        ClusterStateRow.ReadVersionAsync(tables.ClusterStateOnce, cluster.Id, cancellationToken);

    /// <summary>Reads the version, and the state if another instance has changed it, so that a failover finds it decoded.</summary>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        if (await ReadVersionOnceAsync(cancellationToken) != (_last?.State.Version ?? 0))
        {
            await ReadOnceAsync(cancellationToken);
        }
    }

    /// <summary>
    /// Writes <paramref name="next"/> if the row is unchanged since <paramref name="read"/>, without retries. After a
    /// <see cref="StorageFault"/> the write may have succeeded: read before deciding again.
    /// </summary>
    /// <exception cref="RequestFailedException">The row has changed: <see cref="ConditionalWrite.IsLostRace"/>.</exception>
    public Task WriteOnceAsync(StoredClusterState read, ClusterState next, CancellationToken cancellationToken) =>
        WriteAsync(tables.ClusterStateOnce, read, next, cancellationToken);

    /// <summary>Applies a pure rule, retrying on conflicts, and returns the current state. Null or no change writes nothing.</summary>
    public Task<ClusterState> UpdateAsync(Func<ClusterState, ClusterState?> rule, CancellationToken cancellationToken) =>
        UpdateAsync((state, _) => Task.FromResult(rule(state)), cancellationToken);

    /// <summary>The same for a rule that reads other data. It runs after each read, so that data is no older than the state.</summary>
    public Task<ClusterState> UpdateAsync(
        Func<ClusterState, CancellationToken, Task<ClusterState?>> rule, CancellationToken cancellationToken) =>
        conditional.RunAsync(
            "the cluster state",
            async ct =>
            {
                var read = await ReadAsync(ct);
                var next = await rule(read.State, ct);
                if (next is null || ReferenceEquals(next, read.State))
                {
                    return read.State;
                }

                await WriteAsync(tables.ClusterState, read, next, ct);
                return next;
            },
            cancellationToken);

    private async Task<StoredClusterState> ReadAsync(TableClient table, CancellationToken cancellationToken)
    {
        var read = _last = await ClusterStateRow.ReadAsync(table, cluster.Id, _last, cancellationToken);
        names.Learn(read.State);
        return read;
    }

    private async Task WriteAsync(TableClient table, StoredClusterState read, ClusterState next, CancellationToken cancellationToken)
    {
        if (next.Version <= read.State.Version)
        {
            throw new ArgumentException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The state version must increase with every write; it is {next.Version} after {read.State.Version}."),
                nameof(next));
        }

        if (FailoverTrace.Current is { Id: { } span })
        {
            next = next with { Trace = new FailoverMark(next.Version, span) };
        }

        try
        {
            _last = await ClusterStateRow.WriteAsync(table, cluster.Id, read, next, cancellationToken);
        }
        catch (LargeValueTooLongException) when (next.Channels.Values.Any(c => c.Declined is not null))
        {
            // StateSize reserves nothing for these lists, which can name every node for every channel. They only rank candidates.
            logger.LogWarning("The cluster state does not fit its row; dropping the lists of nodes that declined to lead a channel");
            var channels = next.Channels.ToDictionary(c => c.Key, c => c.Value with { Declined = null }, StringComparer.Ordinal);
            await WriteAsync(table, read, next with { Channels = channels }, cancellationToken);
            return;
        }
        catch (LargeValueTooLongException e)
        {
            throw e.ToApiException();
        }

        names.Learn(next);
        _written(next);
    }
}
