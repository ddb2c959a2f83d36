using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;

namespace Baton.Functions.Pairs;

/// <summary>Queries the nodes about mirroring. A query costs at most one call to each node.</summary>
internal sealed class MirrorNodes(ClusterStateStore states, ReplicateConfigurationStore configurations, NodeClient nodes, TimeProvider time)
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(50);

    /// <summary>The status, once every node has the current configuration. If it cannot be read, its one problem says why.</summary>
    public async Task<MirrorStatus> StatusAsync(bool withPartitions, CancellationToken cancellationToken)
    {
        var current = await configurations.ReadStandingAsync(cancellationToken);
        if (current.Role is not { Topics: { } topics } mirror)
        {
            return new MirrorStatus(null, 0, TakesWrites: true, 0, 0, 0, [], []);
        }

        var reason = "the metadata has no leader";
        if (MetadataChannel.LeaderIn((await states.ReadAsync(cancellationToken)).State) is { } leader)
        {
            try
            {
                var route = MirrorRoutes.MirrorStatus.With(InQuery.Version, current.Version).With(InQuery.Partitions, withPartitions);
                return await nodes.CallAsync(leader.Endpoint, route, cancellationToken);
            }
            catch (NodeCallException e)
            {
                reason = $"the metadata leader, node {leader.NodeId}, gave no status ({e.Problem?.Detail ?? e.Failure.ToString()})";
            }
        }

        return new MirrorStatus(topics, 0, TakesWrites: false, 0, 0, 0, [], [$"Mirroring could not be checked: {reason}."])
        {
            MaxLagMs = mirror.MaxLagMs,
            SupersededBy = current.Superseded?.By,
        };
    }

    /// <summary>The first status of which <paramref name="holds"/> is true, or the last one within <paramref name="timeout"/>.</summary>
    public async Task<MirrorStatus> WaitAsync(
        Func<MirrorStatus, bool> holds, bool withPartitions, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var status = await StatusAsync(withPartitions, cancellationToken);
            var elapsed = time.GetElapsedTime(began);
            if (holds(status) || elapsed >= timeout)
            {
                return status;
            }

            await Task.Delay(Backoff + (elapsed / 10), time, cancellationToken);
        }
    }

    /// <summary>
    /// What a promotion costs the topics, given the primary's bound on lag. The query makes every node read the configuration, so after a
    /// promotion it also opens the writes. Waits up to <paramref name="wait"/> for that, and for every partition's leader.
    /// </summary>
    public async Task<TopicLoss> LossAsync(long? maxLagMs, TimeSpan wait, CancellationToken cancellationToken)
    {
        var status = await WaitAsync(
            s => s is { TakesWrites: true, Partitions: { } all, Transactions: not { IsDone: false } }
                && all.All(p => p.NextOffset is not null),
            withPartitions: true,
            wait,
            cancellationToken);

        // A promoted cluster knows its mode only once it has begun its epoch.
        var isUnknown = status is { Partitions: null } or { Links: [], TakesWrites: false, Cut: null };
        return new TopicLoss(status.Partitions ?? [], maxLagMs, isUnknown ? status.Problems.ElementAtOrDefault(0) : null)
        {
            Patterns = status.Topics,
            Transactions = status.Transactions,
            Cut = status.Cut,
            Epoch = status.TakesWrites ? status.Epoch : null,
            Importing = status.Importing,
            SyncTopics = status.SyncTopics,
            PartialPartitions = status.Links.Sum(link => link.PartialPartitions),
        };
    }

    /// <summary>Tells the metadata leader that no secondary was promoted, and returns its role.</summary>
    /// <exception cref="ApiException">Unavailable.</exception>
    public async Task<MirrorRoleView> ConfirmPrimaryAsync(CancellationToken cancellationToken)
    {
        var leader = MetadataChannel.LeaderIn((await states.ReadAsync(cancellationToken)).State)
            ?? throw new ApiException(ApiErrorCode.Unavailable, "The metadata has no leader. `baton status` says why.");
        try
        {
            return await nodes.ConfirmPrimaryAsync(leader.Endpoint, cancellationToken);
        }
        catch (NodeCallException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"Node {leader.NodeId} did not take the confirmation, so retry: {e.Message}");
        }
    }

    /// <summary>The role as the metadata leader knows it; null if that does not respond.</summary>
    public async Task<MirrorRoleView?> RoleAsync(CancellationToken cancellationToken) =>
        MetadataChannel.LeaderIn((await states.ReadAsync(cancellationToken)).State) is { } leader
            ? await TryAsync(leader.Endpoint, MirrorRoutes.MirrorRole, cancellationToken)
            : null;

    /// <summary>The records that only this cluster has. A partition that no leader has checked is listed as unknown.</summary>
    public async Task<IReadOnlyList<ChannelSalvage>> SalvageAsync(string other, CancellationToken cancellationToken)
    {
        var state = (await states.ReadAsync(cancellationToken)).State;
        var partitions =
            state.Channels.Where(c => c.Value.TopicId is not null).ToLookup(c => c.Value.Leader, c => c.Key, StringComparer.Ordinal);
        var found = await Task.WhenAll(partitions.Select(async led =>
        {
            var salvage = led.Key is null
                ? null
                : await TryAsync(state.Nodes[led.Key].Endpoint, MirrorRoutes.MirrorSalvage, cancellationToken);
            var unknown = led.Except(salvage?.Checked ?? [], StringComparer.Ordinal).Select(c => new ChannelSalvage(c, other, null, null));
            return (salvage?.Channels ?? []).IntersectBy(led, c => c.Channel, StringComparer.Ordinal).Concat(unknown);
        }));
        return [.. found.SelectMany(f => f).OrderBy(c => c.Channel, StringComparer.Ordinal)];
    }

    private async Task<T?> TryAsync<T>(Uri endpoint, HttpRoute<T> route, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            return await nodes.CallAsync(endpoint, route, cancellationToken);
        }
        catch (NodeCallException)
        {
            return null;
        }
    }
}
