using Azure;
using Baton.Core.Cluster;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Time;
using Baton.Storage.Cluster;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Status;

/// <summary>Gathers the input of a <see cref="ServiceCheck"/>: two table reads, two blob reads, and one call to each live node.</summary>
/// <param name="storage">The cluster's account.</param>
/// <param name="clusterId">The cluster.</param>
/// <param name="time">The clock.</param>
public sealed class ServiceReader(BatonStorage storage, string clusterId, TimeProvider time)
{
    private const int MaxAttempts = 3;

    /// <summary>For all attempts. A gateway holds the request for 5 s.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    /// <summary>The report. A failure of the storage is part of it.</summary>
    /// <param name="askAsync">Calls a node, given its id and address, with a timeout of its own.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<ServiceReport> ReadAsync(Func<string, Uri, Task<NodeProblems>> askAsync, CancellationToken cancellationToken)
    {
        // An idle node makes no blob call, and so would not notice.
        var probing = TryAsync(StorageProblem.Blobs, new AzureWalStorage(storage).FindContainerProblemAsync, cancellationToken);
        var (check, tables) = await TryAsync(StorageProblem.Tables, ReadTablesAsync, cancellationToken).ConfigureAwait(false);
        var calls = check?.State.Nodes.Where(n => n.Value.IsLive).OrderBy(n => n.Key, StringComparer.Ordinal)
            .Select(n => askAsync(n.Key, n.Value.Endpoint));
        var nodes = await Task.WhenAll(calls ?? []).ConfigureAwait(false);
        var (containers, failedProbe) = await probing.ConfigureAwait(false);
        var blobs = containers ?? failedProbe;
        if (check is null)
        {
            return new ServiceReport(blobs is null ? [tables!] : [tables!, blobs], IsStorageDown: true);
        }

        var report = (check with { Nodes = nodes, Storage = blobs }).Report();
        if (Releases.FindOldMembers(check.State) is not [var oldId, ..])
        {
            return report;
        }

        var cause = Releases.DescribeOld(oldId, check.State.Nodes[oldId].Level);
        var tooOld = new ServiceProblem(ServiceProblem.Node, oldId, cause, Releases.WaysUp);
        return report with { Problems = [tooOld, .. report.Problems] };
    }

    // In this order, so that no heartbeat is older than it need be for the state.
    private async Task<ServiceCheck> ReadTablesAsync(CancellationToken ct)
    {
        var tables = storage.SingleAttemptTables;
        var stored = await ClusterStateRow.ReadAsync(tables.GetTableClient(TableNames.ClusterState), clusterId, ct).ConfigureAwait(false);
        var heartbeats = await NodeRow.ReadAllAsync(tables.GetTableClient(TableNames.Nodes), ct).ConfigureAwait(false);
        return new ServiceCheck(time.GetUtcNow(), stored.State, heartbeats, [], null);
    }

    private async Task<(T? Value, ServiceProblem? Problem)> TryAsync<T>(
        string service, Func<CancellationToken, Task<T>> callAsync, CancellationToken ct)
        where T : class?
    {
        using var limit = new Deadline(Timeout, time, ct);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return (await callAsync(limit.Token).ConfigureAwait(false), null);
            }
            catch (Exception e) when (!ct.IsCancellationRequested
                && e is RequestFailedException or AggregateException or IOException or OperationCanceledException)
            {
                if (attempt == MaxAttempts || limit.IsCancellationRequested)
                {
                    return (null, StorageProblem.Of(service, e));
                }
            }

            await Task.Delay(Backoff, time, ct).ConfigureAwait(false);
        }
    }
}
