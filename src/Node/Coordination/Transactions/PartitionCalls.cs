using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Edge.Peers;
using Baton.Node.Cluster;
using Baton.Node.Failover;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal.Takeover;

namespace Baton.Node.Coordination.Transactions;

/// <summary>The coordinator's calls to partitions: one to each of their leaders, in parallel, and again for those that failed.</summary>
internal sealed class PartitionCalls(
    ChannelTable channels,
    MetadataCopy copy,
    ICluster cluster,
    NodeJournal journal,
    ILinks links,
    OwnNodes peers,
    PeerMonitor monitor,
    TimeProvider time)
{
    /// <summary>Channels of one call.</summary>
    public const int MaxChannels = 1_000;

    /// <summary>A marker that takes longer is still written, and the next attempt finds it.</summary>
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How often a call without a response checks that its node still leads.</summary>
    private static readonly TimeSpan RouteCheckInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private Task<RouteView>? _reading;
    private volatile RouteView? _route;

    /// <summary>The response of each partition. Those of deleted topics are left out.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="request">The request, without channels.</param>
    /// <param name="retryFor">No attempt after the second begins later than this.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="ApiException">Unavailable: one has not responded.</exception>
    public async Task<Dictionary<PartitionKey, PartitionTransactions>> CallAsync(
        IEnumerable<PartitionKey> partitions, PartitionsRequest request, TimeSpan retryFor, CancellationToken ct)
    {
        var (began, left, found) = (time.GetTimestamp(), partitions.ToList(), new Dictionary<PartitionKey, PartitionTransactions>());
        for (var attempt = 0; ; attempt++)
        {
            // A replaced leader would tell a promotion too little.
            var route = attempt > 0 || request.SinceTxnId is not null ? await ReadRouteAsync() : _route;
            var topics = copy.State.Topics;
            var wanted = left.Where(p => p.Partition < topics.GetValueOrDefault(p.Topic)?.PartitionCount)
                .ToDictionary(p => topics[p.Topic].ChannelOf(p.Partition), StringComparer.Ordinal);
            var responses = await Task.WhenAll(
                from node in wanted.Keys.Select(c => (Channel: c, Leader: RemoteLeaderOf(route, c)))
                    .GroupBy(c => c.Leader?.NodeId, StringComparer.Ordinal)
                from some in node.Chunk(MaxChannels)
                let call = request with { Channels = [.. some.Select(c => c.Channel)] }
                select some[0].Leader is { } to ? SendAsync(new(to.NodeId, to.Endpoint, to.Term), call, ct) : ServeAsync(call, ct));
            foreach (var (channel, partition) in responses.SelectMany(r => r.Partitions).Where(p => wanted.ContainsKey(p.Key)))
            {
                found[wanted[channel]] = partition;
            }

            left = [.. wanted.Values.Where(p => !found.ContainsKey(p))];
            if (left.Count == 0)
            {
                return found;
            }

            // The first attempt may have used up the time at a dead node of an old route.
            if (attempt > 0 && time.GetElapsedTime(began) >= retryFor)
            {
                var (channel, why) = responses.SelectMany(r => r.Errors).FirstOrDefault();
                throw new ApiException(ApiErrorCode.Unavailable, $"{left.Count} partitions have not responded, such as {channel}: {why}");
            }

            await Task.Delay(Backoff * Math.Min(attempt, 10), time, ct);
        }
    }

    /// <summary>Serves a request at this node.</summary>
    public Task<PartitionsResponse> ServeAsync(PartitionsRequest request, CancellationToken ct) =>
        request is { Commit: null, SinceTxnId: null } ? ServeAllAsync(request, ct) : journal.Together(() => ServeAllAsync(request, ct));

    private async Task<PartitionsResponse> ServeAllAsync(PartitionsRequest request, CancellationToken ct)
    {
        // All are begun before any is awaited, so that their markers or gaps share a write.
        var calls = request.Channels.Distinct(StringComparer.Ordinal).Select(c => (Channel: c, Call: ServeOneAsync(c))).ToList();
        var partitions = new Dictionary<string, PartitionTransactions>(StringComparer.Ordinal);
        var errors = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (channel, call) in calls)
        {
            try
            {
                partitions[channel] = await call.WaitAsync(ct);
            }
            catch (ApiException e)
            {
                errors[channel] = e.Message;
            }
        }

        return new PartitionsResponse(partitions, errors);

        async Task<PartitionTransactions> ServeOneAsync(string channel) =>
            await channels.Partition(channel).Transactions.ServeAsync(request);
    }

    private RouteEntry? RemoteLeaderOf(RouteView? route, string channel) =>
        route?.Channels.GetValueOrDefault(channel) is { } entry && !(channels.Find(channel)?.Term >= entry.Term) ? entry : null;

    private async Task<PartitionsResponse> SendAsync(LeaderHint to, PartitionsRequest request, CancellationToken ct)
    {
        var call = PeerRequest.Of(TransactionRoutes.CallTransactionPartitions.Sending(request), AttemptTimeout) with
        {
            // Without an id, it shares the link of the replicas. Any node of the cluster serves only the channels that it leads.
            OverLink = (message, end) => HttpCalls.SendAsync(links, new(NodeId: "", to.Endpoint), message, end),
        };
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var response = peers.Node(to.NodeId, to.Endpoint).CallAsync(call, attempt.Token);
        try
        {
            return await WaitWhileLeaderAsync(response, to, request.Channels, ct)
                ? (await response).Read<PartitionsResponse>()
                : Failed($"node {to.NodeId} is no longer the leader");
        }
        catch (PeerCallException e)
        {
            monitor.CallFailed(request.Channels[0], to, e);
            return Failed(e.Message);
        }
        finally
        {
            await attempt.CancelAsync();
            await ((Task)response).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        PartitionsResponse Failed(string reason) => new(
            new Dictionary<string, PartitionTransactions>(StringComparer.Ordinal),
            new Dictionary<string, string>(StringComparer.Ordinal) { [request.Channels[0]] = reason });
    }

    /// <summary>Waits for a call to end. False if one of its channels gets another leader first: a slow one keeps the call.</summary>
    private async Task<bool> WaitWhileLeaderAsync(Task call, LeaderHint to, IReadOnlyList<string> called, CancellationToken ct)
    {
        while (true)
        {
            await call.WaitAsync(RouteCheckInterval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
            if (call.IsCompleted)
            {
                return true;
            }

            // The term is that of the first channel. It also rises if the node has restarted.
            var leaders = (await ReadRouteAsync()).Channels;
            if (called.Any(c => leaders.GetValueOrDefault(c)?.NodeId != to.NodeId) || leaders[called[0]].Term != to.Term)
            {
                return call.IsCompleted;
            }
        }
    }

    // Transactions that wait for the same failover share one read.
    private async Task<RouteView> ReadRouteAsync()
    {
        Task<RouteView> reading;
        lock (_gate)
        {
            if (_reading is not { IsCompleted: false })
            {
                _reading = cluster.RouteAsync(CancellationToken.None);
            }

            reading = _reading;
        }

        try
        {
            return _route = await reading;
        }
        catch (ControlPlaneException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"the route cannot be read: {e.Message}");
        }
    }
}
