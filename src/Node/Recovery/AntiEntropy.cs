using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Edge.Peers;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Recovery;

/// <summary>
/// Periodically compares this node's metadata with the leader's, by a hash at one LSN. Both apply the same records by the same rules, so a
/// difference is a fault of this program or of this machine's memory. It is counted and logged, and the replica is rebuilt from the log.
/// </summary>
internal sealed partial class AntiEntropy(
    OwnNodes nodes,
    ICluster cluster,
    MetadataCopy copy,
    MetadataLeader leader,
    MetadataFollower follower,
    ChannelTable channels,
    MetadataMetrics metrics,
    IOptions<NodeSettings> node,
    IOptions<MetadataSettings> settings,
    ILogger<AntiEntropy> log) : IJobSource
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long the copy may take to come to where the leader was when it answered.</summary>
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(5);

    public IEnumerable<Job> Jobs() =>
    [
        new("metadata-comparison", "Restart the node: nothing checks its metadata against the leader's.", RunAsync)
        {
            Interval = TimeSpan.FromSeconds(settings.Value.AntiEntropySeconds),
            DelaysFirstRun = true,
        },
    ];

    /// <summary>One comparison. Null during an upgrade, without a response, or if the two were never at one LSN.</summary>
    public async Task<bool?> CompareAsync(LeaderHint known, CancellationToken ct)
    {
        if (Releases.IsMixed(cluster.Known) || await AskAsync(known, ct) is not { Hash: { } hash } theirs)
        {
            return null;
        }

        await copy.WaitAsync(s => s.LastLsn >= theirs.Lsn, CatchUpTimeout, ct);
        if (copy.At(theirs.Lsn) is not { } mine)
        {
            metrics.Compared(null);
            return null;
        }

        var equal = copy.HashOf(mine) == hash;
        metrics.Compared(equal);
        if (!equal)
        {
            LogDiffers(log, theirs.Lsn, known.NodeId);
            follower.Rebuild();
        }

        return equal;
    }

    private async Task RunAsync(JobRun run)
    {
        if (channels.Find(MetadataChannel.Name) is null && leader.Known is { } known && known.NodeId != node.Value.Id)
        {
            await CompareAsync(known, run.Token);
        }
    }

    private async Task<MetadataStatus?> AskAsync(LeaderHint known, CancellationToken ct)
    {
        try
        {
            var request = PeerRequest.Of(MetadataRoutes.ReadCatalogueStatus.WithFlag(InQuery.Hash), CallTimeout);
            var response = await nodes.Node(known.NodeId, known.Endpoint).CallAsync(request, ct);
            return response.IsSuccess ? response.Read<MetadataStatus>() : null;
        }
        catch (PeerCallException e)
        {
            LogNotCompared(log, known.NodeId, e.Message);
            return null;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The metadata at LSN {Lsn} differs from that of its leader, node {NodeId}; rebuilding it from the log")]
    private static partial void LogDiffers(ILogger log, long lsn, string nodeId);

    [LoggerMessage(Level = LogLevel.Information, Message = "Failed to compare the metadata with that of node {NodeId}: {Reason}")]
    private static partial void LogNotCompared(ILogger log, string nodeId, string reason);
}
