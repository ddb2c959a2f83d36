using System.Diagnostics.CodeAnalysis;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery.Feed;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Recovery;

/// <summary>This node's logs, for one <see cref="FeedHandler"/>.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore holds no handle.")]
internal sealed partial class LeaderLogs(ChannelTable channels, WalStore store, ILogger<LeaderLogs> log) : ILeaderLogs
{
    private const int MaxLogReads = 16;

    private readonly SemaphoreSlim _logReads = new(MaxLogReads);

    public IFeed Subscribe(FeedSession.Subscription subscription) =>
        channels.Led(subscription.Request.Channel).Replicas.Subscribe(subscription);

    public async Task<LogResult> QueryAsync(LogQuery query, CancellationToken ct)
    {
        if (query is not { Call: >= FeedCall.Position and <= FeedCall.Read, Term: > 0, Lsn: > 0 })
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"call {query.Call} at term {query.Term} and LSN {query.Lsn} is invalid");
        }

        // A read holds one of the follower's few slots, so it must not wait.
        var led = channels.Find(query.Channel, query.Term);
        if (led is null && query.Call == FeedCall.Read)
        {
            throw new ApiException(ApiErrorCode.NotLeader, $"the node does not lead it at term {query.Term}");
        }

        // A follower may hear of a new leader before that node has opened the channel. It waits here, so it need not poll.
        led ??= await channels.OpenedAsync(query.Channel, query.Term, ct);
        var bounds = led.History.Bounds;
        var throughLsn = Math.Min(query.ThroughLsn, bounds.CommittedLsn);
        return query.Call switch
        {
            FeedCall.Bounds => new(bounds.FirstLsn, bounds.CommittedLsn, new LogPosition(StartOf(led, query.Lsn, query.RoomBytes), 0, 0)),
            FeedCall.Read when query.Lsn > throughLsn => new(LastLsn: throughLsn),
            FeedCall.Position when query.Lsn > bounds.HeadLsn => new(),

            // The follower may have read it from storage before this node has seen its own write succeed.
            FeedCall.Position when query.Lsn > bounds.CommittedLsn =>
                throw new ApiException(ApiErrorCode.Unavailable, $"LSN {query.Lsn} is not durable yet"),
            FeedCall.Position when led.Replicas.KnownPosition(query.Lsn) is { } known => new(Position: known),
            _ => await ReadAsync(query with { ThroughLsn = throughLsn }, ct),
        };
    }

    private static long StartOf(LedChannel led, long nextLsn, long roomBytes)
    {
        var end = led.Mirror.DurableEnd;
        var lsn = led.Log.Index.Read(index => ReplicaStart.Find(index.Ranges, end, nextLsn, roomBytes));
        if (lsn == nextLsn || lsn <= led.History.Bounds.FirstLsn)
        {
            return nextLsn;
        }

        led.Log.Index.Seek(lsn);
        return lsn;
    }

    private async Task<LogResult> ReadAsync(LogQuery query, CancellationToken ct)
    {
        await _logReads.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return query.Call switch
            {
                FeedCall.Position => new(Position: await store.ReadPositionAsync(query.Channel, query.Lsn, ct) ?? default),
                FeedCall.Snapshot => new(LastLsn: await store.FindSnapshotAsync(query.Channel, ct) ?? 0),
                _ => await LogResult.ReadAsync(store.ReadBatchesAsync(query.Channel, query.Lsn, query.ThroughLsn, ct), query.ThroughLsn),
            };
        }
        catch (Exception e) when (e is not (WalTrimmedException or OperationCanceledException))
        {
            LogReadFailed(log, e, query.Channel);
            throw new ApiException(ApiErrorCode.Unavailable, "the leader cannot read its log; the leader's log has the details");
        }
        finally
        {
            _logReads.Release();
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failed to read channel {Channel} for a follower, which will retry")]
    private static partial void LogReadFailed(ILogger log, Exception exception, string channel);
}
