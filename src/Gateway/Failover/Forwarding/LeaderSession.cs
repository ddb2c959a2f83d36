using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Reports;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>A channel's ends, as its leader read them when the session had had <paramref name="Changes"/>.</summary>
internal sealed record KnownEnds(FetchedChannel Found, bool IsWatched, Destination Route, LeaderSession.Watch Watch, long Changes)
{
    /// <summary>This gateway has heard of no later change.</summary>
    public bool IsCurrent => Watch.ChangedAt <= Changes && !Route.Left.IsCancellationRequested;
}

/// <summary>
/// This gateway's fetch session with one node, which all consumers share. Every response brings the changes since the last. One poll is in
/// flight while any fetch waits.
/// <code>
/// event                                  ends that are out of date    fetches that wake and read again
/// a channel changes                      that channel's               those that wait for it
/// changes are missing, or a new session  all of the node's            all
/// a call fails                           all of the node's            all, once the node responds to a poll
/// a call is cancelled, or is too slow    none                         none: the next response repeats its changes
/// </code>
/// </summary>
internal sealed class LeaderSession(
    Destination node, ILinks links, RouteTable routes, Attempts attempts, NodeMonitor monitor, TimeProvider time)
{
    public static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(50);

    private const int PollMs = 500;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Watch> _watches = new(StringComparer.Ordinal);
    private SessionPosition _position;
    private long _completeFrom;
    private long _confirmedAt;
    private int _waiting;
    private bool _isPolling;
    private bool _wasAsked;
    private volatile Setback? _failure;

    /// <summary>Whether this gateway knows all changes before <paramref name="timestamp"/>.</summary>
    public bool IsConfirmed(long timestamp) => Volatile.Read(ref _confirmedAt) >= timestamp;

    /// <summary>Whether a fetch leaves the node to the poll. Its last attempt does so only if the node is silent.</summary>
    public bool IsDown(bool isLastAttempt)
    {
        lock (_gate)
        {
            _wasAsked = true;
            return _failure is not null && (!isLastAttempt || _failure.Reason is RetryReason.AttemptTimeout or RetryReason.ConnectTimeout);
        }
    }

    /// <summary>One call. Null if it fails, or if either token is cancelled.</summary>
    /// <exception cref="ApiException">The node rejects a read for good.</exception>
    public async Task<SessionResponse?> SendAsync(FetchRequest fetch, int roomBytes, CancellationToken left, CancellationToken ct)
    {
        var (leader, sentAt) = (node.Leader!, time.GetTimestamp());
        var firstCheck = attempts.HoldTime + TimeSpan.FromMilliseconds(fetch.WaitMs);
        using var timer = attempts.StartTimer(leader.NodeId, firstCheck, ForwardedRequest.MaxTimeout);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, left, ct);
        using var tracked = monitor.Track(leader.NodeId);
        SessionRequest request;
        lock (_gate)
        {
            request = new SessionRequest(_position, fetch, roomBytes);
        }

        try
        {
            var link = links.To(NodeConnections.PeerOf(leader));
            var response = FetchMessages.ReadResponse(await link.CallAsync(LinkApi.Fetch, FetchMessages.Write(request), end.Token));
            tracked.Responded();
            Apply(response, sentAt);
            return response;
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Overloaded)
        {
            tracked.Responded();
        }
        catch (ApiException e) when (e.Error.Code.Status() >= StatusCodes.Status500InternalServerError || fetch.Channels!.Count == 0)
        {
            tracked.Responded();
            Fail(new Setback(RetryReason.Unavailable, e.Message, null));
        }
        catch (Exception e) when (e is not ApiException)
        {
            if (!left.IsCancellationRequested && !ct.IsCancellationRequested && !timer.IsSlow)
            {
                Fail(timer.Token.IsCancellationRequested
                    ? new Setback(RetryReason.AttemptTimeout, $"the request to node {leader.NodeId} timed out", null)
                    : AttemptFault.Of(e, leader.NodeId).Setback!);
            }
        }

        return null;
    }

    /// <summary>The ends in a response. They are out of date from the start if a later response has overtaken it with a change.</summary>
    public KnownEnds EndsOf(string channel, Destination route, ChannelRead read, SessionPosition at)
    {
        lock (_gate)
        {
            return new KnownEnds(read.Found, read.IsWatched, route, WatchOf(channel), at.Session == _position.Session ? at.Changes : -1);
        }
    }

    /// <summary>Completes <paramref name="wake"/> when the ends are out of date. The caller then calls <see cref="EndWait"/>.</summary>
    public void BeginWait(KnownEnds ends, TaskCompletionSource wake)
    {
        lock (_gate)
        {
            _waiting++;
            if (ends.IsCurrent)
            {
                ends.Watch.Waiting.Add(wake);
            }
            else
            {
                wake.TrySetResult();
            }

            if (!_isPolling)
            {
                _ = PollAsync();
            }
        }
    }

    public void EndWait(KnownEnds ends, TaskCompletionSource wake)
    {
        lock (_gate)
        {
            _waiting--;
            ends.Watch.Waiting.Remove(wake);
        }
    }

    private Watch WatchOf(string channel) => _watches.GetValueOrDefault(channel) ?? (_watches[channel] = new Watch(this, _completeFrom));

    private void Apply(SessionResponse response, long sentAt)
    {
        lock (_gate)
        {
            var (position, changes) = (response.Position, response.Position.Changes - response.Changed.Count);

            // Nothing else drops the watches of deleted channels.
            if (position.Session != _position.Session || changes > _position.Changes || _watches.Count > 2 * routes.Channels)
            {
                Resync(position);
            }

            foreach (var channel in response.Changed)
            {
                if (++changes > _position.Changes)
                {
                    WatchOf(channel).Change(changes);
                    _position = position with { Changes = changes };
                }
            }

            _failure = null;
            Volatile.Write(ref _confirmedAt, Math.Max(_confirmedAt, sentAt));
        }
    }

    private void Fail(Setback failure)
    {
        attempts.Record(failure, node.Leader!, node);
        lock (_gate)
        {
            (_failure, _wasAsked) = (failure, _wasAsked || !_isPolling);
            Resync(default);
            if (!_isPolling)
            {
                _ = PollAsync();
            }
        }
    }

    private void Resync(SessionPosition position)
    {
        _watches.Values.ToList().ForEach(watch => watch.Change(long.MaxValue));
        _watches.Clear();
        (_position, _completeFrom) = (position, position.Changes);
    }

    // Starts under the lock. A call without channels does not throw.
    private async Task PollAsync()
    {
        _isPolling = true;
        await Task.Yield();

        // A node at its limit of waiting reads still serves the call without a wait that follows.
        for (var hasResponded = _failure is null; KeepsPolling();)
        {
            hasResponded = await SendAsync(new FetchRequest([], hasResponded ? PollMs : 0), 0, default, default) is not null;
            await Task.Delay(hasResponded ? TimeSpan.Zero : Backoff, time);
        }
    }

    private bool KeepsPolling()
    {
        lock (_gate)
        {
            _isPolling = _waiting > 0 || (_failure is not null && _wasAsked);
            (_failure, _wasAsked) = (_isPolling ? _failure : null, false);
            return _isPolling;
        }
    }

    /// <summary>A channel's last change, and the fetches that wait for its next. It changes under the session's lock.</summary>
    internal sealed class Watch(LeaderSession session, long changedAt)
    {
        private long _changedAt = changedAt;

        public LeaderSession Session => session;

        public long ChangedAt => Volatile.Read(ref _changedAt);

        public HashSet<TaskCompletionSource> Waiting { get; } = [];

        public void Change(long at)
        {
            Volatile.Write(ref _changedAt, at);
            foreach (var wake in Waiting)
            {
                wake.TrySetResult();
            }
        }
    }
}
