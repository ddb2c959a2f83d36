using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Repair;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Peers;
using Baton.Node.Cluster;

namespace Baton.Node.Repair;

/// <summary>A node or cluster that may have records of a channel.</summary>
/// <param name="Name">For the operator.</param>
/// <param name="IsReplica">Its terms are this log's.</param>
/// <param name="ReadAsync">The first records that it has from an LSN through an end. Throws <see cref="PeerException"/>.</param>
internal sealed record RecordSource(string Name, bool IsReplica, Func<long, LogEnd, CancellationToken, Task<CopiedRecord[]>> ReadAsync)
{
    /// <summary>All records of a transaction have the time tick of its commit.</summary>
    public bool HasCommitTicks { get; init; }
}

/// <summary>Finds the places from which a channel's records can be restored.</summary>
/// <remarks>
/// A primary's repair fails with <see cref="InvalidDataException"/> where a secondary cannot be asked. The operator can waive that only for
/// channels without a topic: the secondary keeps its copy of those, while it drops whatever else the repair has given up.
/// </remarks>
internal sealed class RecordSources(ICluster cluster, OwnNodes nodes, PeerClusters peers, MirrorRole role, CatchUpAsync catchUp)
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(20);

    private bool IsPrimary => role.Mirror is PairRole.Primary or PairRole.HandingOver;

    /// <summary>Whether the channel gets its records from a primary, which decides its LSNs.</summary>
    public bool IsMirrorOfPrimary(string channel) =>
        role.Mirror is PairRole.Secondary && role.PlaceOf(channel).Kind == ChannelKind.Mirrored;

    /// <summary>Every node, since the leader and former replicas keep their files too; then the other clusters.</summary>
    public async Task<List<RecordSource>> OfAsync(string channel, bool withoutSecondary, CancellationToken ct)
    {
        List<RecordSource> sources =
        [
            .. (await cluster.TopologyAsync(ct)).Nodes.Select(node => new RecordSource(
                $"node {node.NodeId}", IsReplica: true, (from, through, token) => ReadAsync(node, channel, new(from, through.Lsn), token))),
        ];
        if (role.PlaceOf(channel) is { Kind: ChannelKind.Mirrored or ChannelKind.Unknown } place && role.Mirror is { } mirror)
        {
            sources.AddRange(mirror.Peers.Select(peer => new RecordSource(
                $"cluster {peer.ClusterId}", IsReplica: false, (from, through, token) => ReadAsync(peer, place, from, through, token))));
        }

        return [.. sources, .. await ReplicatedCopiesAsync(channel, withoutSecondary, ct)];
    }

    /// <summary>Call it once before a scan. A follower takes a moment to load repaired metadata, which names a partition's topic.</summary>
    public async Task PrepareAsync(IReadOnlyList<string> channels, CancellationToken ct)
    {
        if (role.Mirror is null || channels.All(channel => role.PlaceOf(channel).Kind != ChannelKind.Unknown))
        {
            return;
        }

        try
        {
            await catchUp(ct);
        }
        catch (ApiException)
        {
            // The metadata is not repaired yet. Each partition's report says that the other cluster was not asked.
        }
    }

    /// <summary>The metadata of the secondary with the newest cut; null unless this cluster is a primary that has one.</summary>
    public async Task<SecondaryMetadata?> NewestMetadataAsync(CancellationToken ct)
    {
        var route = MirrorRoutes.MirrorMetadataCopy.Sending(new SecondaryMetadataRequest(role.ClusterId));
        List<SecondaryMetadata> copies = [];
        foreach (var peer in IsPrimary ? role.Mirror?.Secondaries ?? [] : [])
        {
            try
            {
                copies.Add(await peers.CallAsync(peer, await peers.MetadataLeaderAsync(peer, ct), route, PeerClusters.LongTimeout, ct));
            }
            catch (PeerException e)
            {
                throw await RefusalAsync(peer, e, ct);
            }
        }

        return copies.Where(secondary => secondary.Metadata is not null).MaxBy(secondary => secondary.Cut?.At);
    }

    private async Task<List<RecordSource>> ReplicatedCopiesAsync(string channel, bool withoutSecondary, CancellationToken ct)
    {
        if (role.Mirror is not { Secondaries: [_, ..] secondaries } || role.PlaceOf(channel).Kind is ChannelKind.Mirrored)
        {
            return [];
        }

        var configuration = await cluster.ReplicateConfigurationAsync(ct);
        return
        [
            .. from peer in secondaries
               let peerChannel = ChannelMapping.Target(configuration, role.ClusterId, peer.ClusterId, channel)
               where peerChannel is not null
               let copy = new ReplicatedCopy(peers, peer, peerChannel, role.ClusterId, channel)
               select SourceOf(peer, copy),
        ];

        RecordSource SourceOf(MirrorPeer peer, ReplicatedCopy copy) =>
            new($"cluster {peer.ClusterId}", IsReplica: false, (from, through, token) => AskAsync(peer, copy, from, through, token))
            {
                HasCommitTicks = true,
            };

        async Task<CopiedRecord[]> AskAsync(MirrorPeer peer, ReplicatedCopy copy, long fromLsn, LogEnd through, CancellationToken token)
        {
            try
            {
                return await copy.ReadAsync(fromLsn, through, token);
            }
            catch (PeerException e) when (IsPrimary && !withoutSecondary)
            {
                throw await RefusalAsync(peer, e, token);
            }
        }
    }

    // A detach travels on the configuration's channels, which the same damage may have closed.
    private async Task<InvalidDataException> RefusalAsync(MirrorPeer peer, PeerException cause, CancellationToken ct)
    {
        var channels = (await cluster.ReplicateConfigurationAsync(ct))?.Find(role.ClusterId)?.PChannels ?? [];
        var repairs = channels.Select(channel => $"`baton repair {channel} --without-secondary`");
        var commands = repairs.Append($"`baton detach {peer.ClusterId} --gone`");
        return new InvalidDataException(
            $"Cluster {peer.ClusterId} may have what is lost here, and cannot be asked: {cause.Message.TrimEnd('.')}. "
            + $"Start, upgrade or repair {peer.ClusterId}, and run this repair again. "
            + $"If it is lost for good, first run {string.Join(", then ", commands)}.",
            cause);
    }

    private async Task<CopiedRecord[]> ReadAsync(NodeView node, string channel, ReplicaRecordsRequest range, CancellationToken ct)
    {
        if (node.Failed)
        {
            throw new PeerException("it is down");
        }

        try
        {
            var request = PeerRequest.Of(ReplicaRoutes.ReplicaRecords.At(channel).Sending(range), ReadTimeout);
            return (await nodes.Node(node.NodeId, node.Endpoint).CallAsync(request, ct)).Read<CopiedRecord[]>();
        }
        catch (PeerCallException e)
        {
            throw new PeerException(e.Message, e);
        }
    }

    private async Task<CopiedRecord[]> ReadAsync(MirrorPeer peer, ChannelPlace place, long fromLsn, LogEnd through, CancellationToken ct)
    {
        var topic = place.Topic
            ?? throw new PeerException("that needs the metadata. Once it is repaired, the repair asks, and takes what that cluster has");
        var request = new MirrorRecordsRequest(topic.Name, topic.OriginIn(role.ClusterId), place.Partition, fromLsn, through);
        try
        {
            // The metadata leader knows for certain if its cluster lacks the partition.
            var leader = (await peers.RouteAsync(peer, look: false, ct)).LeaderOf(topic.Name, place.Partition)
                ?? await peers.MetadataLeaderAsync(peer, ct);
            return await peers.CallAsync(peer, leader, MirrorRoutes.MirrorRecords.Sending(request).As<CopiedRecord[]>(), ReadTimeout, ct);
        }
        catch (PeerException e) when (IsPrimary && (!e.IsPermanent || e.IsUnauthorized))
        {
            throw await RefusalAsync(peer, e, ct);
        }
    }
}
