using System.Collections.Concurrent;
using Baton.Edge.Links;
using Baton.Node.Hosting.Compat;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Baton.Node.Tests.Replicas;

/// <summary>
/// Hides the routes of a real leader that the first releases lack, so that replicas use its HTTP feed. It may change that feed's frames.
/// </summary>
internal sealed class HttpFeedTap : IStartupFilter
{
    private readonly ConcurrentQueue<Feed> _opened = new();
    private int _rejected;

    /// <summary>Gets each whole frame, and returns the bytes to send instead.</summary>
    public Func<FeedFrameKind, byte[], byte[]> Rewrite { get; set; } = (_, frame) => frame;

    /// <summary>While true, subscriptions get 409.</summary>
    public bool Rejects { get; set; }

    public int Rejected => Volatile.Read(ref _rejected);

    /// <summary>The next feed that has sent its first frame.</summary>
    public async Task<Feed> NextAsync()
    {
        Feed? feed = null;
        await Eventually.HoldsAsync(() => _opened.TryDequeue(out feed), "the follower subscribes");
        return feed!;
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(ServeAsync));

    private async Task ServeAsync(HttpContext http, RequestDelegate node)
    {
        var path = http.Request.Path.Value!;
        if (path is LinkPool.Path or "/feeds")
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
        }
        else if (!path.EndsWith("/feed", StringComparison.Ordinal))
        {
            await node(http);
        }
        else if (Rejects)
        {
            Interlocked.Increment(ref _rejected);
            http.Response.StatusCode = StatusCodes.Status409Conflict;
        }
        else
        {
            await using var feed = new Feed(this, http);
            http.Response.Body = feed;
            await node(http);
        }
    }

    /// <summary>The response to one subscription.</summary>
    internal sealed class Feed(HttpFeedTap tap, HttpContext http) : MemoryStream
    {
        private readonly Stream _body = http.Response.Body;
        private volatile bool _hasEnded;

        public string Query { get; } = $"{http.Request.QueryString}";

        /// <summary>The node ends a feed when its follower hangs up or subscribes again.</summary>
        public Task ClosedAsync() => Eventually.HoldsAsync(() => _hasEnded, "the follower has left the feed");

        public void Abort() => http.Abort();

        // The node writes whole frames.
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            while (http.Response.ContentType == FeedFrame.MediaType && !buffer.IsEmpty)
            {
                var (kind, length) = FeedFrame.ReadHeader(buffer.Span);
                var frame = buffer[..(FeedFrame.HeaderSizeBytes + length)].ToArray();
                buffer = buffer[frame.Length..];
                await _body.WriteAsync(tap.Rewrite(kind, frame), cancellationToken);
                if (kind == FeedFrameKind.Start)
                {
                    tap._opened.Enqueue(this);
                }
            }

            await _body.WriteAsync(buffer, cancellationToken);
        }

        protected override void Dispose(bool disposing)
        {
            _hasEnded = true;
            base.Dispose(disposing);
        }
    }
}
