using System.Collections.Concurrent;
using System.Net;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Peers;
using Baton.Node.Cluster;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Takes the channels of deleted topics out of the cluster, on the metadata leader. A channel leaves the cluster state only when no node
/// can acknowledge a write to it any more, however stale that node's metadata is.
/// </summary>
/// <remarks>
/// <code>
/// step                                           ensures that                     a crash or a failover behind it
/// 1 its leader opens it, unless it has           earlier leaders are fenced       leaves it in the state, to begin again
/// 2 its leader closes it                         this term accepts no write       the same
/// 3 the control plane removes it at that term    there is no later term           leaves nothing to do
/// </code>
/// Every step may be repeated, also concurrently. A leader that does not respond is waited for until it is failed over.
/// </remarks>
internal sealed partial class DeletedChannels(
    ControlPlaneClient controlPlane,
    ICluster cluster,
    MetadataCopy copy,
    OwnNodes peers,
    IOptions<ClusterSettings> settings,
    IOptions<MetadataSettings> metadata,
    TimeProvider time,
    ILogger<DeletedChannels> log)
{
    private const int CallsPerNode = 32;

    /// <summary>A node completes a call that takes longer, and the next attempt finds it done.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns when the channels of the deleted topics that had these names are removed.</summary>
    /// <exception cref="ApiException">Unavailable: not within <c>Metadata:ForwardTimeoutMs</c>.</exception>
    public async Task RemovePredecessorsAsync(long term, IEnumerable<string> topics, CancellationToken ct)
    {
        var reused = topics.Where(copy.State.WasDeleted).ToHashSet(StringComparer.Ordinal);
        var limit = new TimeLimit(TimeSpan.FromMilliseconds(metadata.Value.ForwardTimeoutMs), time);
        while (reused.Count > 0 && await TryRemovePredecessorsAsync(term, reused, ct) is { } problem)
        {
            if (limit.Left == TimeSpan.Zero)
            {
                throw new ApiException(
                    ApiErrorCode.Unavailable, $"the deleted topic {reused.First()} may still accept writes ({problem}): retry")
                {
                    RetryAfterSeconds = 1,
                };
            }

            await Task.Delay(Backoff, time, ct);
        }
    }

    /// <summary>One attempt. Returns why a channel is left, or null. Those that the replicate configuration names stay open.</summary>
    /// <exception cref="ControlPlaneException">The control plane or its tables did not respond.</exception>
    public async Task<string?> RemoveAsync(
        long term, TopologyView topology, IReadOnlyList<ChannelOfTopic> channels, CancellationToken ct)
    {
        if (channels.Count == 0)
        {
            return null;
        }

        var replicated = (await cluster.ReplicateConfigurationAsync(ct))?.Find(settings.Value.Id)?.PChannels ?? [];
        var names = channels.Select(c => c.Name).Except(replicated.OfType<string>(), StringComparer.Ordinal)
            .ToHashSet(StringComparer.Ordinal);
        var wanted = topology.Channels.Where(c => names.Contains(c.Name)).ToList();
        var closed = new ConcurrentQueue<ChannelView>(wanted.Where(c => c.Leader is null));
        var problems = await Task.WhenAll(
            topology.Nodes.Select(node => CloseAsync(node, wanted.FindAll(c => c.Leader == node.NodeId), closed, ct)));

        var removed = 0;
        foreach (var some in closed.Chunk(CreateTopicChannelsRequest.MaxChannels))
        {
            removed += (await DeleteAsync(term, some, ct)).Deleted.Count;
        }

        if (removed > 0)
        {
            LogRemoved(log, removed);
        }

        return removed == wanted.Count ? null : Array.Find(problems, p => p is not null) ?? "a channel has changed meanwhile";
    }

    /// <summary>One attempt of <see cref="RemovePredecessorsAsync"/>. Returns why a channel is left, or null.</summary>
    public async Task<string?> TryRemovePredecessorsAsync(long term, HashSet<string> topics, CancellationToken ct)
    {
        try
        {
            var topology = await cluster.TopologyAsync(ct);
            return await RemoveAsync(term, topology, CatalogueDifference.PredecessorsOf(topics, copy.State, topology), ct);
        }
        catch (ControlPlaneException e)
        {
            return e.Message;
        }
    }

    /// <summary>Steps 1 and 2 at one node. Returns why a channel is not in <paramref name="closed"/>, or null.</summary>
    private async Task<string?> CloseAsync(
        NodeView node, List<ChannelView> channels, ConcurrentQueue<ChannelView> closed, CancellationToken ct)
    {
        string? problem = null;
        try
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = CallsPerNode, CancellationToken = ct };
            await Parallel.ForEachAsync(channels, options, async (channel, end) =>
            {
                // 409: it has opened this term before, or there is a later one. 500: the log is damaged, and no node opens it.
                var status = await SendAsync(node, PeerRoutes.OpenChannel.At(channel.Name).Sending(new(channel.Term)), end);
                if (status is HttpStatusCode.OK or HttpStatusCode.Conflict or HttpStatusCode.InternalServerError)
                {
                    status = await SendAsync(node, PeerRoutes.CloseChannel.At(channel.Name).Sending(new(channel.Term)), end);
                }

                if (status == HttpStatusCode.OK)
                {
                    closed.Enqueue(channel);
                }
                else
                {
                    problem = $"node {node.NodeId} responded {(int)status} for channel {channel.Name}";
                }
            });
            return problem;
        }
        catch (PeerCallException)
        {
            return $"node {node.NodeId}, which leads a partition, does not respond";
        }
    }

    private async Task<HttpStatusCode> SendAsync(NodeView node, HttpRoute<ChannelStatus> route, CancellationToken ct)
    {
        var request = PeerRequest.Of(route, CallTimeout);
        return (await peers.Node(node.NodeId, node.Endpoint).CallAsync(request, ct)).Status;
    }

    private Task<DeletedTopicChannels> DeleteAsync(long term, ChannelView[] channels, CancellationToken ct)
    {
        var request = new DeleteTopicChannelsRequest(
            term, [.. channels.Select(c => new ChannelOfTopic(c.Name, c.TopicId!.Value) { Term = c.Term })]);
        return controlPlane.DeleteTopicChannelsAsync(request, ct);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Removed {Count} channels of deleted topics from the cluster")]
    private static partial void LogRemoved(ILogger log, int count);
}
