using System.Collections.Concurrent;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Edge.Connections;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>Reads the <see cref="ClusterHistory"/> of this cluster or another, with one call to each of its nodes.</summary>
internal sealed class HistoryReader(
    ChannelTable channels,
    MirrorRole role,
    MirrorMetadataHandler metadata,
    PeerVersions versions,
    Connector connector,
    IOptions<ClusterSettings> cluster,
    TimeProvider time)
{
    private const int ReadsInFlight = 32;

    /// <summary>Less than the control plane waits for a node.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(500);

    /// <summary>This node's part, once it has heard configuration <paramref name="version"/>.</summary>
    /// <exception cref="ApiException">Unavailable: it has not, or a log cannot be read.</exception>
    public async Task<ClusterHistory> OfThisNodeAsync(long version, bool findsMessages, CancellationToken ct)
    {
        var standing = await role.HeardAsync(version, ct);
        if (standing.Version < version)
        {
            throw MirrorAccess.Changing.ToException();
        }

        var state = role.Metadata;
        var mirrored = state.Topics.Values.Where(t => state.Mirror?.Topics.Matches(t) == true)
            .SelectMany(t => Enumerable.Range(0, t.PartitionCount).Select(p => (Topic: t, Index: p))).ToList();
        var partitions = new ConcurrentQueue<PartitionHistory>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ReadsInFlight, CancellationToken = ct };
        await Parallel.ForEachAsync(mirrored, options, async (partition, token) =>
        {
            var (topic, index) = partition;
            if (channels.FindPartition(topic.ChannelOf(index)) is { } led)
            {
                var last = findsMessages ? await led.Kafka.LastMessageLsnAsync(token) : led.Log.LastDurableLsn;
                var name = topic.KafkaName;
                partitions.Enqueue(new(name, topic.OriginIn(role.ClusterId), topic.BaseEpoch, index, led.Mirror.DurableEnd, last));
            }
        });
        return new ClusterHistory(role.ClusterId)
        {
            State = state.Mirror,
            PartitionCount = mirrored.Count,
            Partitions = [.. partitions],
            Contents = ContentsIn(state),
        }.WithRole(standing);
    }

    /// <summary>The history of a whole cluster, or why it could not be read.</summary>
    public async Task<ClusterHistory> OfClusterAsync(ClusterHistoryRequest request, CancellationToken ct)
    {
        // A client of its own: the address is not configured yet, and must not replace the one that mirroring uses.
        using var client = new PeerClusters(time, connector);
        using var limit = new Deadline(ReadTimeout, time, ct);
        var peer = request.Peer ?? new MirrorPeer(role.ClusterId, "", cluster.Value.Secret, null);
        var version = request.Peer is null ? role.Standing?.Version ?? 0 : 0;
        var read = MirrorRoutes.MirrorHistory.With(InQuery.Version, version).With(InQuery.Messages, request.FindsMessages);
        var history = new ClusterHistory(peer.ClusterId) { Problem = "its nodes did not respond in time" };
        try
        {
            while (true)
            {
                var routing = request.Peer is null
                    ? metadata.RouteAsync(look: true, limit.Token)
                    : client.RouteAsync(peer, look: true, limit.Token);
                var route = await routing;

                // A refusal is retried too: a node names no version until it has joined.
                history = request.Peer is not null && versions.Check(peer.ClusterId, route.ProgramVersion) is { } refusal
                    ? new ClusterHistory(peer.ClusterId) { Problem = refusal, IsOutdated = true }
                    : await CollectAsync(client, peer, route, read, limit.Token);
                if (history.Problem is null)
                {
                    return history;
                }

                await Task.Delay(Backoff, time, limit.Token);
            }
        }
        catch (Exception e) when (e is PeerException or ControlPlaneException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return e is OperationCanceledException ? history : history with { Problem = e.Message };
        }
    }

    private ClusterContents ContentsIn(MetadataState state)
    {
        var partitions = (
            from topic in state.Topics.Values
            from index in Enumerable.Range(0, topic.PartitionCount)
            select (Topic: topic, Led: channels.FindPartition(topic.ChannelOf(index)))).ToList();
        var withRecords = partitions.Where(p => p.Led is { } led && led.Log.LastDurableLsn >= led.Log.StartLsn)
            .Select(p => p.Topic.KafkaName);
        return new([.. withRecords.Distinct(StringComparer.Ordinal)], partitions.Count, partitions.Count(p => p.Led is not null));
    }

    private static async Task<ClusterHistory> CollectAsync(
        PeerClusters client, MirrorPeer peer, MirrorRoute route, HttpRoute<ClusterHistory> read, CancellationToken ct)
    {
        try
        {
            var parts = await Task.WhenAll(route.Nodes.Select(n => client.CallAsync(peer, n, read, ReadTimeout, ct)));
            List<PartitionHistory> partitions = [.. parts.SelectMany(p => p.Partitions)];
            var contents = parts.Select(p => p.Contents);
            return parts.ElementAtOrDefault(route.MetadataLeader) is { } ofLeader
                && partitions.DistinctBy(p => (p.Origin, p.Partition)).Count() == ofLeader.PartitionCount
                ? ofLeader with { Partitions = partitions, Contents = ClusterContents.Sum(ofLeader.Contents, contents) }
                : new ClusterHistory(peer.ClusterId) { Problem = "a partition or the metadata has no leader" };
        }
        catch (PeerException e)
        {
            return new ClusterHistory(peer.ClusterId) { Problem = e.Message };
        }
    }
}
