using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Time;
using Baton.Edge.Peers;
using Baton.Node.Log.Feed;
using Baton.Storage.Wal.Store;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Baton.Node.Hosting.Compat;

/// <summary>The logs of a released leader that has only a feed for each channel. It has no journal, so queries go to storage.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore holds no handle.")]
internal sealed class HttpLeader(Peer leader, WalStore store, FollowSettings settings, TimeProvider time) : ILeaderLogs
{
    private readonly SemaphoreSlim _storageReads = new(4);
    private readonly TaskCompletionSource _unreachable = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a connection fails. The node may return as another version.</summary>
    public Task Unreachable => _unreachable.Task;

    public async Task<LogResult> QueryAsync(LogQuery query, CancellationToken ct)
    {
        await _storageReads.WaitAsync(ct);
        try
        {
            return await ReadStorageAsync(query, ct);
        }
        finally
        {
            _storageReads.Release();
        }
    }

    private async Task<LogResult> ReadStorageAsync(LogQuery query, CancellationToken ct) => query.Call switch
    {
        FeedCall.Position => new(Position: await store.ReadPositionAsync(query.Channel, query.Lsn, ct) ?? default),
        FeedCall.Snapshot => new(LastLsn: await store.FindSnapshotAsync(query.Channel, ct) ?? 0),
        _ => await store.ReadHistoryAsync(query.Channel, ct) switch
        {
            null => new LogResult(FirstLsn: 1),
            var log when query.Call == FeedCall.Bounds => new LogResult(log.FirstLsn, log.CommittedLsn),
            var log => await LogResult.ReadAsync(
                store.ReadBatchesAsync(query.Channel, query.Lsn, query.ThroughLsn, ct), Math.Min(query.ThroughLsn, log.CommittedLsn)),
        },
    };

    public Task<IFeed> SubscribeAsync(FeedSession.Subscription subscription, CancellationToken ct)
    {
        var reports = Channel.CreateBounded<long>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        var feed = new ReleasedFeed(subscription, lsn => reports.Writer.TryWrite(lsn), () => reports.Writer.TryComplete());
        _ = RunAsync(subscription, feed, reports.Reader);
        return feed.StartedAsync(ct);
    }

    // Ends with the reports, when the feed is disposed of. Never fails: the feed gets the cause.
    private async Task RunAsync(FeedSession.Subscription subscription, ReleasedFeed feed, ChannelReader<long> reports)
    {
        using var stop = new Deadline(TimeSpan.FromMilliseconds(settings.SilenceMs), time, CancellationToken.None);
        Task[] loops = [ReadAsync(subscription, feed, stop), ReportAsync(subscription, reports, stop.Token)];
        var cause = (await Task.WhenAny(loops)).Exception?.InnerException;
        feed.OnEnd(new FeedException(cause?.Message ?? "the leader is silent", cause));
        if (cause is HttpRequestException { StatusCode: null })
        {
            _unreachable.TrySetResult();
        }

        await stop.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ReadAsync(FeedSession.Subscription subscription, ReleasedFeed feed, Deadline stop)
    {
        var (_, channel, term, mode, _) = subscription.Request;
        var path = $"{channel}/feed?term={term}&replica={subscription.NodeId}&mode={(mode == ReplicaMode.Async ? "async" : "sync")}";
        using var response = await SendAsync(HttpMethod.Get, path, content: null, stop.Token);
        var stream = await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(stop.Token);
        for (var header = new byte[FeedFrame.HeaderSizeBytes]; ; stop.Restart(TimeSpan.FromMilliseconds(settings.SilenceMs)))
        {
            await stream.ReadExactlyAsync(header, stop.Token);
            var (kind, length) = FeedFrame.ReadHeader(header);
            var payload = new byte[length];
            await stream.ReadExactlyAsync(payload, stop.Token);
            switch (kind)
            {
                case FeedFrameKind.Start when ReadInt64LittleEndian(payload) == term:
                    feed.OnStart(ReadInt64LittleEndian(payload.AsSpan(8)), ReadInt64LittleEndian(payload.AsSpan(16)));
                    break;
                case FeedFrameKind.Batch:
                    feed.OnBatch(payload);
                    break;
                case FeedFrameKind.Durable:
                    feed.OnDurable(ReadInt64LittleEndian(payload));
                    break;
                case not FeedFrameKind.Idle:
                    throw new IOException($"the leader sent an unexpected frame of kind {kind}");
            }
        }
    }

    private async Task ReportAsync(FeedSession.Subscription subscription, ChannelReader<long> reports, CancellationToken ct)
    {
        var (_, channel, term, _, _) = subscription.Request;
        await foreach (var lsn in reports.ReadAllAsync(ct))
        {
            var content = JsonContent.Create(new ReplicaProgressRequest(term, lsn), options: BatonJson.Options);
            await content.LoadIntoBufferAsync(ct);
            using var response = await SendAsync(HttpMethod.Post, $"{channel}/replicas/{subscription.NodeId}", content, ct);
            response.EnsureSuccessStatusCode();

            // Commands may wait for the metadata's reports.
            await Task.Delay(TimeSpan.FromMilliseconds(MetadataChannel.Is(channel) ? 0 : settings.ProgressIntervalMs), time, ct);
        }
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, HttpContent? content, CancellationToken ct)
    {
        using var request = leader.CreateRequest(method, $"channels/{path}");
        request.Content = content;
        return await leader.SendAsync(request, ct);
    }
}
