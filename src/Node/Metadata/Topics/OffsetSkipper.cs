using System.Collections.Concurrent;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Promotion;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Peers;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Makes a restored topic's partitions skip the <see cref="UsedOffsets"/> of its name. They have channels, and reject producers.
/// <code>
/// step                                             a crash behind it leaves
/// 1 the other topics' channels leave the cluster   logs whose ends are final
/// 2 each leader appends a gap up to those ends     unassigned partitions; a repeated step appends nothing
/// 3 TopicInitializer assigns the partitions        nothing to do
/// </code>
/// The next metadata leader begins again at step 1. No barrier and no switchover passes such a partition, so a secondary either has the
/// gap, or is promoted with the large gap of an epoch.
/// </summary>
internal sealed partial class OffsetSkipper(
    MetadataStore store,
    DeletedChannels deletedChannels,
    WalStore logs,
    ICluster cluster,
    OwnNodes peers,
    ILogger<OffsetSkipper> log)
{
    private const int PartitionsAtOnce = 32;

    /// <summary>New topics wait for the attempt. A node completes a call that takes longer, and the next attempt finds it done.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    /// <summary>One attempt at steps 1 and 2. Returns the channels that must not be assigned yet, each with the reason.</summary>
    /// <exception cref="ControlPlaneException">The cluster state cannot be read.</exception>
    public async Task<IReadOnlyDictionary<string, string>> TrySkipAsync(IEnumerable<ChannelView> channels)
    {
        var (state, problems) = (store.Cached, new ConcurrentDictionary<string, string>(StringComparer.Ordinal));
        var waiting = channels.Where(channel => state.AwaitsSkip(channel.Name));
        foreach (var ofTopic in waiting.GroupBy(channel => state.FindPartition(channel.Name)!.Value.Topic.Name, StringComparer.Ordinal))
        {
            var topic = state.Topics[ofTopic.Key];
            if (UsedOffsets.Predecessors(state, topic) is not [_, ..] predecessors)
            {
                continue;
            }

            var notClosed = await deletedChannels.TryRemovePredecessorsAsync(
                store.Term, [with(StringComparer.Ordinal), topic.Name], CancellationToken.None);
            var unskipped = notClosed is null
                ? await TrySkipAsync(topic, ofTopic, predecessors, await cluster.TopologyAsync(CancellationToken.None))
                : ofTopic.ToDictionary(channel => channel.Name, _ => notClosed, StringComparer.Ordinal);
            foreach (var (channel, problem) in unskipped)
            {
                problems[channel] = problem;
            }
        }

        return problems;
    }

    /// <summary>Step 1 for the topics of a restore, which stay closed instead of unassigned.</summary>
    /// <exception cref="ApiException">Unavailable: retry.</exception>
    public Task ClosePredecessorsAsync(IEnumerable<string> topics, CancellationToken ct) =>
        deletedChannels.RemovePredecessorsAsync(store.Term, topics, ct);

    /// <summary>Step 2 for such a topic.</summary>
    /// <exception cref="ApiException">Unavailable: retry.</exception>
    /// <exception cref="ControlPlaneException">The cluster state cannot be read.</exception>
    public async Task SkipAsync(TopicState topic, IReadOnlyList<RestoreLogs> predecessors)
    {
        var topology = await cluster.TopologyAsync(CancellationToken.None);
        var channels = topology.Channels.Where(channel => channel.TopicId == topic.TopicId).ToList();
        var problem = channels.Count < topic.PartitionCount
            ? $"topic {topic.Name} has no channels yet"
            : (await TrySkipAsync(topic, channels, predecessors, topology)).Values.FirstOrDefault();
        if (problem is not null)
        {
            throw new ApiException(ApiErrorCode.Unavailable, problem);
        }
    }

    private async Task<IReadOnlyDictionary<string, string>> TrySkipAsync(
        TopicState topic, IEnumerable<ChannelView> channels, IReadOnlyList<RestoreLogs> predecessors, TopologyView topology)
    {
        var partitions = Enumerable.Range(0, topic.PartitionCount).ToDictionary(topic.ChannelOf, StringComparer.Ordinal);
        var led = topology.Channels.ToDictionary(channel => channel.Name, StringComparer.Ordinal);
        var problems = new ConcurrentDictionary<string, string>(StringComparer.Ordinal);
        var silent = new ConcurrentDictionary<string, string>(StringComparer.Ordinal);
        await Parallel.ForEachAsync(channels, new ParallelOptions { MaxDegreeOfParallelism = PartitionsAtOnce }, async (channel, ct) =>
        {
            try
            {
                var offset = await FindEndAsync(partitions[channel.Name], ct);
                var step = new RestoreSkipStep(channel.Name, topic.TopicId, offset);
                await CallAsync(channel, RestoreStepRoutes.RestoreSkip.Sending(step), ct);
            }
            catch (Exception e) when (e is ApiException or PeerCallException or WalFaultedException)
            {
                problems[channel.Name] = e.Message;
            }
        });
        return problems;

        // The first offset that no predecessor has used. The source of a copy may be in service, and then only its leader knows that.
        async Task<long> FindEndAsync(int partition, CancellationToken ct)
        {
            var end = 0L;
            foreach (var earlier in predecessors.Where(t => partition < t.Partitions).Select(t => t.Logs.ChannelOf(partition)))
            {
                var used = led.TryGetValue(earlier, out var live) && store.Cached.FindPartition(earlier) is not null
                    ? await CallAsync(live, RestoreStepRoutes.RestoreEnd.Sending(new RestoreEndStep(earlier)), ct)
                    : await ReadEndAsync(earlier, ct);
                end = Math.Max(end, used);
            }

            return end;
        }

        async Task<long> CallAsync(ChannelView channel, HttpRoute<long> route, CancellationToken ct)
        {
            if (topology.Nodes.FirstOrDefault(node => node.NodeId == channel.Leader) is not { } leader || silent.ContainsKey(leader.NodeId))
            {
                throw new ApiException(ApiErrorCode.Unavailable, $"no leader of channel {channel.Name} responds");
            }

            try
            {
                var response = await peers.Node(leader.NodeId, leader.Endpoint).CallAsync(PeerRequest.Of(route, CallTimeout), ct);
                return response.IsSuccess
                    ? response.Read<long>()
                    : throw new ApiException(
                        ApiErrorCode.Unavailable, response.ReadProblem()?.Detail ?? $"node {leader.NodeId} rejected the skip");
            }
            catch (PeerCallException e)
            {
                silent[leader.NodeId] = e.Message;
                throw;
            }
        }
    }

    private async Task<long> ReadEndAsync(string channel, CancellationToken ct)
    {
        try
        {
            return (await logs.ReadHistoryAsync(channel, ct))?.HeadLsn ?? 0;
        }
        catch (WalDamagedException e)
        {
            // Damage is a reason to replace a topic, so it must not block that. The unreadable tail counts as lost in a promotion.
            LogDamaged(log, channel, e.Message);
            return ((await logs.ReadManifestAsync(channel, ct))?.FirstLsnAfterSealed ?? 0) + LogGap.LsnsPerEpoch;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "Failed to read the end of channel {Channel}, so its successor skips 2^31 offsets: {Reason}")]
    private static partial void LogDamaged(ILogger log, string channel, string reason);
}
