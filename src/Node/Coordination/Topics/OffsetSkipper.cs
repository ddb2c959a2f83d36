using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Restore;
using Baton.Edge.Peers;
using Baton.Node.Cluster;
using Baton.Node.Coordination.Store;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Coordination.Topics;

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

            var notClosed = await deletedChannels.TryRemovePredecessorsAsync(store.Term, [topic.Name], CancellationToken.None);
            var nodes = (await cluster.TopologyAsync(CancellationToken.None)).Nodes;
            var silent = new ConcurrentDictionary<string, string>(StringComparer.Ordinal);
            await Parallel.ForEachAsync(ofTopic, new ParallelOptions { MaxDegreeOfParallelism = PartitionsAtOnce }, async (channel, ct) =>
            {
                if ((notClosed ?? await SkipAsync(channel, ct)) is { } problem)
                {
                    problems[channel.Name] = problem;
                }
            });

            async Task<string?> SkipAsync(ChannelView channel, CancellationToken ct)
            {
                if (nodes.FirstOrDefault(node => node.NodeId == channel.Leader) is not { } leader || silent.ContainsKey(leader.NodeId))
                {
                    return $"no leader of channel {channel.Name} responds";
                }

                try
                {
                    var offset = await FindEndAsync(predecessors, state.FindPartition(channel.Name)!.Value.Partition, ct);
                    var request = PeerRequest.Post("restore/skip", new RestoreSkipStep(channel.Name, topic.TopicId, offset), CallTimeout);
                    var response = await peers.Node(leader.NodeId, leader.Endpoint).CallAsync(request, ct);
                    return response.IsSuccess ? null : response.ReadProblem()?.Detail ?? $"node {leader.NodeId} rejected the skip";
                }
                catch (PeerCallException e)
                {
                    return silent[leader.NodeId] = e.Message;
                }
                catch (WalFaultedException e)
                {
                    return e.Message;
                }
            }
        }

        return problems;
    }

    /// <summary>The first offset that none of these topics has used in a partition.</summary>
    private async Task<long> FindEndAsync(IReadOnlyList<RestoreLogs> topics, int partition, CancellationToken ct)
    {
        var end = 0L;
        foreach (var channel in topics.Where(t => partition < t.Partitions).Select(t => t.Logs.ChannelOf(partition)))
        {
            try
            {
                end = Math.Max(end, (await logs.ReadHistoryAsync(channel, ct))?.HeadLsn ?? 0);
            }
            catch (WalDamagedException e)
            {
                // Damage is a reason to replace a topic, so it must not block that. The unreadable tail counts as lost in a promotion.
                LogDamaged(log, channel, e.Message);
                end = Math.Max(end, ((await logs.ReadManifestAsync(channel, ct))?.FirstLsnAfterSealed ?? 0) + LogGap.LsnsPerEpoch);
            }
        }

        return end;
    }

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "Failed to read the end of channel {Channel}, so its successor skips 2^31 offsets: {Reason}")]
    private static partial void LogDamaged(ILogger log, string channel, string reason);
}
