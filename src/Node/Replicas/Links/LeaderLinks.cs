using System.Net.WebSockets;
using Baton.Core.Retries;
using Baton.Core.Wal;
using Baton.Node.Replicas.Feed;

namespace Baton.Node.Replicas.Links;

/// <summary>The result of an attempt to connect to a leader node.</summary>
/// <param name="Link">The link; null if the attempt failed.</param>
/// <param name="IsUnsupported">The node responded, but is of a version without links.</param>
internal sealed record LinkAttempt(LinkClient? Link, bool IsUnsupported = false);

/// <summary>This node's links, one to each leader node. All replicas of a leader share each attempt to connect, and the backoff.</summary>
/// <remarks>
/// <code>
/// a leader's entry   a caller gets                                 next
/// none               a new attempt, at once                        connecting
/// connecting         that attempt                                  up, or down
/// up                 the link                                      down, when the connection ends
/// down               a new attempt, after the rest of the backoff  connecting; or none, when another leader is first asked for
/// </code>
/// Nothing connects unless a replica asks, so a leader that no assignment names any more is not retried.
/// </remarks>
internal sealed partial class LeaderLinks(FeedClient client, FollowSettings settings, TimeProvider time, ILogger log) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Uri, Entry> _entries = [];
    private readonly CancellationTokenSource _stop = new();

    /// <summary>The link to a node if it is up, or else the result of the next attempt. Never fails.</summary>
    public Task<LinkAttempt> ConnectAsync(Uri endpoint)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(endpoint, out var entry))
            {
                foreach (var (down, _) in _entries.Where(e => e.Value.IsDown).ToArray())
                {
                    _entries.Remove(down);
                }

                _entries.Add(endpoint, entry = new Entry());
            }

            return entry.IsDown ? entry.Attempt = AttemptAsync(endpoint, entry, _stop.Token) : entry.Attempt;
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    // One at a time for an entry, so it may change the entry without the lock.
    private async Task<LinkAttempt> AttemptAsync(Uri endpoint, Entry entry, CancellationToken ct)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var isUnsupported = false;
        try
        {
            if (entry.Backoff - time.GetElapsedTime(entry.FailedAt) is { Ticks: > 0 } rest)
            {
                await Task.Delay(rest, time, ct);
            }

            if (await client.ConnectAsync(endpoint, ct) is { } socket)
            {
                (entry.Failures, entry.Backoff) = (0, TimeSpan.Zero);
                var link = new LinkClient(new LinkSocket(socket, WalBatchCodec.MaxSizeBytes, settings, time));
                _ = RunAsync(endpoint, socket, link, ct);
                return new LinkAttempt(link);
            }

            (isUnsupported, entry.Failures) = (true, 0);
        }
        catch (Exception e) when (e is FeedException or OperationCanceledException)
        {
            LogNotConnected(log, endpoint, e.Message);
        }
        catch (Exception e)
        {
            LogUnexpected(log, e, endpoint);
        }

        entry.Backoff = new ExponentialBackoff(settings.RetryDelayMs, settings.RetryMaxDelayMs).Delay(entry.Failures++, Random.Shared);
        entry.FailedAt = time.GetTimestamp();
        return new LinkAttempt(null, isUnsupported);
    }

    // Never fails. It owns the socket, and the link's calls see its end.
    private async Task RunAsync(Uri endpoint, WebSocket socket, LinkClient link, CancellationToken ct)
    {
        using var owned = socket;
        try
        {
            LogEnded(log, endpoint, await link.RunAsync(ct));
        }
        catch (Exception e)
        {
            LogUnexpected(log, e, endpoint);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Failed to connect to leader {Leader}; retrying while it is assigned: {Reason}")]
    private static partial void LogNotConnected(ILogger log, Uri leader, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The link to leader {Leader} has ended: {Reason}")]
    private static partial void LogEnded(ILogger log, Uri leader, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Unexpected error on the link to leader {Leader}; retrying while it is assigned")]
    private static partial void LogUnexpected(ILogger log, Exception exception, Uri leader);

    private sealed class Entry
    {
        public Task<LinkAttempt> Attempt { get; set; } = Task.FromResult(new LinkAttempt(null));

        public int Failures { get; set; }

        public long FailedAt { get; set; }

        public TimeSpan Backoff { get; set; }

        public bool IsDown => Attempt is { IsCompleted: true, Result.Link: null or { IsUp: false } };
    }
}
