using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Node.Recovery.Feed;
using Baton.Node.Runtime.Settings;
using Baton.Storage;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Recovery;

/// <summary>Opens sessions at leaders.</summary>
internal sealed class FeedConnector(ILinks links, IOptions<NodeSettings> node, IOptions<FollowSettings> settings)
{
    /// <summary>Replaces this node's session of an API at a leader. The caller cancels <paramref name="ct"/> when it is done.</summary>
    /// <exception cref="FeedException">The leader cannot be reached.</exception>
    public Task<FeedClient> OpenAsync(Uri leader, LinkApi api, CancellationToken ct)
    {
        // An assignment does not name the leader's id. Any node of the cluster serves only the channels that it leads.
        return new FeedClient(links.To(new LinkPeer(NodeId: "", leader)), api, settings.Value).OpenAsync(node.Value.Id, ct);
    }
}

/// <summary>
/// A follower's calls to its <see cref="FeedSession"/> at one leader. They fail with <see cref="FeedException"/>, or with
/// <see cref="WalTrimmedException"/> if they need a record that the log no longer retains.
/// </summary>
internal sealed class FeedClient(ILink link, LinkApi api, FollowSettings settings)
{
    private long _sessionId;

    public async Task<FeedClient> OpenAsync(string nodeId, CancellationToken ct)
    {
        using var response = await CallAsync(FeedCall.Open, writer => writer.Write(nodeId), default, ct);
        _sessionId = response.Number();
        return this;
    }

    /// <inheritdoc cref="ILeaderLogs.QueryAsync"/>
    public async Task<LogResult> QueryAsync(LogQuery query, CancellationToken ct)
    {
        using var response = await CallAsync(query.Call, Write, (query.Channel, query.Lsn), ct);
        return new(response.Number(), response.Number(), new LogPosition(response.Number(), response.Number(), (uint)response.Number()))
        {
            Batches = response.Rest(response.Batch),
        };

        void Write(FeedWriter writer)
        {
            writer.Write(query.Channel);
            writer.Numbers(query.Term, query.Lsn, query.ThroughLsn);
        }
    }

    /// <inheritdoc cref="FeedSession.SubscribeAsync"/>
    /// <remarks>All subscriptions end with their leader, just when this node may have to take over. So nothing is thrown here.</remarks>
    public Task SubscribeAsync(FeedRequest request, CancellationToken ct)
    {
        return link.CallAsync(api, Encode(FeedCall.Subscribe, Write), ct).ContinueWith(Translated, TaskScheduler.Default).Unwrap();

        Task Translated(Task call) => call.Exception?.InnerException is (ApiException or LinkException) and var failure
            ? Task.FromException(Translate(failure, (request.Channel, request.LastLsn + 1)))
            : call;

        void Write(FeedWriter writer)
        {
            writer.Write(request.Channel);
            writer.Write(request.Mode == ReplicaMode.Async);
            writer.Numbers(request.Id, request.Term, request.LastLsn);
        }
    }

    /// <summary>Reports progress, and waits for entries. A failed poll may lose some: open a new session.</summary>
    public async Task<List<FeedEntry>> PollAsync(IEnumerable<(long Id, long Lsn)> progress, CancellationToken ct)
    {
        using var response = await CallAsync(FeedCall.Poll, Write, default, ct);
        return response.Rest(() =>
        {
            var entry = new FeedEntry(response.Number(), (FeedEvent)response.Number(), response.Number());
            return entry.Event == FeedEvent.Batch ? entry with { Batch = response.Batch() } : entry;
        });

        void Write(FeedWriter writer)
        {
            writer.Numbers(settings.HeldBytes);
            foreach (var (id, lsn) in progress)
            {
                writer.Numbers(id, lsn);
            }
        }
    }

    private async Task<FeedReader> CallAsync(FeedCall call, Action<FeedWriter> write, (string Channel, long Lsn) from, CancellationToken ct)
    {
        try
        {
            return new FeedReader(await link.CallAsync(api, Encode(call, write), ct));
        }
        catch (Exception e) when (e is ApiException or LinkException)
        {
            throw Translate(e, from);
        }
    }

    private List<ReadOnlyMemory<byte>> Encode(FeedCall call, Action<FeedWriter> write)
    {
        using var request = new FeedWriter();
        request.Numbers((long)call, _sessionId);
        write(request);
        return request.Pieces();
    }

    private static Exception Translate(Exception failure, (string Channel, long Lsn) from) =>
        failure is ApiException { FirstAvailable: { } firstLsn }
            ? new WalTrimmedException(from.Channel, from.Lsn, firstLsn)
            : new FeedException(failure.Message, failure);
}
