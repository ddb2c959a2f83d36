using System.Collections.Concurrent;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Time;
using Baton.Edge.Peers;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// Moves the positions of groups that have missed nothing over offsets that cannot be read. Sarama resets a group that is below the start
/// without a fetch, and tools take a gap for lag. Nothing is stored or cached, because retention moves the start at any time.
/// </summary>
/// <remarks>
/// <code>
/// source                     is asked                                moves a position
/// the partition's leader     once for each 1,000 of its partitions   to the start, and over gaps
/// the partition's manifest   if no leader has responded in time      to the start
/// </code>
/// </remarks>
internal sealed partial class ResumePositions(
    LedPositions led, OwnNodes nodes, WalStore logs, IOptions<NodeSettings> self, TimeProvider time, ILogger<ResumePositions> log)
{
    private const int ReadsInFlight = 32;

    /// <summary>What a silent leader adds to an OffsetFetch.</summary>
    public static readonly TimeSpan LeaderTimeout = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan TableTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The LSN at which each position resumes. One that neither source has given in time is left out.</summary>
    public async Task<IReadOnlyDictionary<GroupPosition, long>> FindAsync(
        IEnumerable<(GroupPosition Position, MetadataNode? Leader)> positions, CancellationToken ct)
    {
        var wanted = positions.Distinct().ToList();
        var found = new ConcurrentDictionary<GroupPosition, long>();
        foreach (var (asked, response) in await AskLeadersAsync(wanted, ct))
        {
            foreach (var (position, lsn) in asked.Zip(response.Lsns).Where(pair => pair.Second > 0))
            {
                found[position] = lsn;
            }
        }

        // A position at the start comes first: it has no other value.
        var rest = wanted.Select(p => p.Position).Where(p => !found.ContainsKey(p)).OrderBy(p => p.Lsn).ToList();
        if (rest.Count > 0)
        {
            await ReadManifestsAsync(rest, found, ct);
        }

        return found;
    }

    /// <summary>For positions at the start: where their partitions start, if their leaders say so in time.</summary>
    public async Task<IEnumerable<(GroupPosition Position, long Lsn, bool IsEmpty)>> FindStartsAsync(
        IEnumerable<(GroupPosition Position, MetadataNode? Leader)> positions, CancellationToken ct) =>
        from call in await AskLeadersAsync(positions, ct)
        let empty = call.Response.Empty.ToHashSet()
        from found in call.Response.Lsns.Index()
        where found.Item > 0
        select (call.Asked[found.Index], found.Item, empty.Contains(found.Index));

    private Task<(GroupPosition[] Asked, ResumeResponse Response)[]> AskLeadersAsync(
        IEnumerable<(GroupPosition Position, MetadataNode? Leader)> positions, CancellationToken ct) => Task.WhenAll(
            from ofLeader in positions.Where(p => p.Leader is not null).GroupBy(p => p.Leader!, p => p.Position)
            from some in ofLeader.Chunk(FetchRequest.MaxChannels)
            select AskLeaderAsync(ofLeader.Key, some, ct));

    private async Task<(GroupPosition[] Asked, ResumeResponse Response)> AskLeaderAsync(
        MetadataNode leader, GroupPosition[] positions, CancellationToken ct)
    {
        try
        {
            return (positions, leader.NodeId == self.Value.Id ? await led.ResumeAsync(positions, ct) : await CallAsync());
        }
        catch (PeerCallException e)
        {
            LogLeaderFailed(log, leader.NodeId, e.Message);
            return (positions, new ResumeResponse(Lsns: [], Empty: []));
        }

        async Task<ResumeResponse> CallAsync()
        {
            var request = PeerRequest.Of(GroupRoutes.ResumeGroups.Sending(new ResumeRequest(positions)), LeaderTimeout);
            return (await nodes.Node(leader.NodeId, leader.Endpoint).CallAsync(request, ct)).Read<ResumeResponse>();
        }
    }

    private async Task ReadManifestsAsync(
        List<GroupPosition> positions, ConcurrentDictionary<GroupPosition, long> found, CancellationToken ct)
    {
        using var limit = new Deadline(TableTimeout, time, ct);
        var options = new ParallelOptions { MaxDegreeOfParallelism = ReadsInFlight, CancellationToken = limit.Token };
        try
        {
            await Parallel.ForEachAsync(positions.GroupBy(p => p.Channel, StringComparer.Ordinal), options, async (ofChannel, token) =>
            {
                // A new partition has no manifest until it is opened.
                var start = (await logs.ReadManifestAsync(ofChannel.Key, token))?.Start ?? LogStart.At(1);
                foreach (var position in ofChannel)
                {
                    found[position] = start.Resume(position.Lsn);
                }
            });
        }
        catch (Exception e)
            when (!ct.IsCancellationRequested && e is WalFaultedException or WalDamagedException or OperationCanceledException)
        {
            LogTableFailed(log, positions.Count(p => !found.ContainsKey(p)), e.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Failed to ask node {NodeId} where groups resume, so manifests are read: {Reason}")]
    private static partial void LogLeaderFailed(ILogger log, string nodeId, string reason);

    [LoggerMessage(
        Level = LogLevel.Information, Message = "Failed to read the start for {Count} committed offsets, so they are not moved: {Reason}")]
    private static partial void LogTableFailed(ILogger log, int count, string reason);
}
