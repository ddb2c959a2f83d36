using System.Runtime.CompilerServices;
using System.Text;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Node.Replicas.Feed;
using Baton.Node.Replicas.Links;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas.Sources;

/// <summary>A channel's log as its leader serves it on a link. It makes no storage call.</summary>
internal sealed class LeaderSource(Assignment assignment, LinkClient link, Func<FeedBuffer> newBuffer) : ILogSource
{
    /// <inheritdoc/>
    public Assignment Assignment { get; } = assignment;

    /// <inheritdoc/>
    public async Task<LogPosition?> PositionAsync(long lsn, CancellationToken ct) =>
        await AskAsync(LinkFrameKind.Position, lsn, ct) is { Lsn: > 0 } found
            ? new LogPosition(found.Lsn, found.Term, (uint)found.Value)
            : null;

    /// <inheritdoc/>
    public async Task<(long FirstLsn, long LastLsn)> BoundsAsync(CancellationToken ct)
    {
        var result = await AskAsync(LinkFrameKind.Bounds, 0, ct);
        return (result.Lsn, result.Value);
    }

    /// <inheritdoc/>
    public async Task<long?> SnapshotAsync(CancellationToken ct) =>
        await AskAsync(LinkFrameKind.Snapshot, 0, ct) is { Lsn: > 0 } found ? found.Lsn : null;

    /// <inheritdoc/>
    public async IAsyncEnumerable<WalRawBatch> ReadAsync(long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        while (fromLsn <= throughLsn)
        {
            await link.Reads.WaitAsync(ct);
            try
            {
                using var call = link.Start(Request(LinkFrameKind.Read, fromLsn, throughLsn));
                var response = await call.Response.WaitAsync(ct);
                var askedLsn = fromLsn;

                // The batches before a failure are good.
                foreach (var batch in call.Batches)
                {
                    fromLsn = batch.Value + 1;
                    yield return new WalRawBatch(batch.Term, batch.Lsn, batch.Value, batch.Body);
                }

                throughLsn = Math.Min(throughLsn, Checked(response, fromLsn).Lsn);
                if (fromLsn <= askedLsn)
                {
                    yield break;
                }
            }
            finally
            {
                link.Reads.Release();
            }
        }
    }

    /// <inheritdoc/>
    public async Task<IFeed> SubscribeAsync(CancellationToken ct)
    {
        var buffer = newBuffer();
        var mode = Assignment.Mode == ReplicaMode.Async ? LinkFrame.AsyncMode : 0;
        var call = link.Start(Request(LinkFrameKind.Subscribe, 0, mode), buffer);
        var feed = new LinkFeed(call, buffer);
        try
        {
            Checked(await call.Response.WaitAsync(ct), 0);
            return feed;
        }
        catch
        {
            await feed.DisposeAsync();
            throw;
        }
    }

    private async Task<LinkFrame> AskAsync(LinkFrameKind kind, long lsn, CancellationToken ct)
    {
        using var call = link.Start(Request(kind, lsn, 0));
        return Checked(await call.Response.WaitAsync(ct), lsn);
    }

    private LinkFrame Request(LinkFrameKind kind, long lsn, long value) =>
        new(kind, 0, Assignment.Term, lsn, value, Encoding.UTF8.GetBytes(Assignment.Channel));

    private LinkFrame Checked(LinkFrame response, long wantedLsn) => response.Kind switch
    {
        LinkFrameKind.Gone => throw new WalTrimmedException(Assignment.Channel, wantedLsn, response.Lsn),
        LinkFrameKind.Failed => throw new FeedException(response.Text),
        _ => response,
    };

    private sealed class LinkFeed(LinkClient.Call call, FeedBuffer buffer) : IFeed
    {
        public FeedBuffer Buffer { get; } = buffer;

        public Task ReportAsync(long flushedLsn, CancellationToken ct)
        {
            call.Report(flushedLsn);
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync()
        {
            call.Dispose();
            Buffer.Close();
            return ValueTask.CompletedTask;
        }
    }
}
