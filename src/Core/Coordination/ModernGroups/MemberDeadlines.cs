namespace Baton.Core.Coordination.ModernGroups;

/// <summary>
/// The session and rebalance timeouts of one group's members. They are in the coordinator's memory only, so a steady heartbeat writes
/// nothing, and a new coordinator starts them again. Thread-safe.
/// </summary>
/// <param name="sessionTimeout">How long a member may be silent before its first heartbeat to this coordinator.</param>
public sealed class MemberDeadlines(TimeSpan sessionTimeout)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (TimeSpan At, TimeSpan Timeout)> _heard = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (int Epoch, TimeSpan Since)> _revoking = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> _askedToRejoin = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (int Requests, TimeSpan Since)> _paused = new(StringComparer.Ordinal);

    /// <summary>
    /// A member's heartbeat was accepted. A changed <paramref name="timeout"/> applies from here on and not before, since only the response
    /// tells the member its new interval. A classic member has its own timeout, and its rebalance timeout to join again
    /// once it is told that it <paramref name="mustRejoin"/>.
    /// </summary>
    public void Heard(string memberId, TimeSpan now, TimeSpan? timeout = null, bool mustRejoin = false)
    {
        lock (_gate)
        {
            _heard[memberId] = (now, timeout ?? sessionTimeout);
            if (mustRejoin)
            {
                _askedToRejoin.TryAdd(memberId, now);
            }
            else
            {
                _askedToRejoin.Remove(memberId);
            }
        }
    }

    /// <summary>
    /// Stops a member's session clock until <see cref="Resume"/>. Its next heartbeat waits for a request that the coordinator has.
    /// </summary>
    public void Pause(string memberId, TimeSpan now)
    {
        lock (_gate)
        {
            var (requests, since) = _paused.GetValueOrDefault(memberId, (0, now));
            _paused[memberId] = (requests + 1, since);
        }
    }

    /// <summary>The request of one <see cref="Pause"/> has ended.</summary>
    public void Resume(string memberId, TimeSpan now)
    {
        lock (_gate)
        {
            _paused.Remove(memberId, out var pause);
            if (pause.Requests > 1)
            {
                _paused[memberId] = (pause.Requests - 1, pause.Since);
            }
            else if (_heard.TryGetValue(memberId, out var heard))
            {
                _heard[memberId] = (heard.At < pause.Since ? heard.At + (now - pause.Since) : now, heard.Timeout);
            }
        }
    }

    /// <summary>The members to remove, with the reason. Call it often: it also starts the timeouts that it has not seen before.</summary>
    public IReadOnlyList<(string MemberId, string Reason)> Expired(ModernGroup group, TimeSpan now)
    {
        var expired = new List<(string, string)>();
        lock (_gate)
        {
            foreach (var gone in _heard.Keys.Where(id => !group.Members.ContainsKey(id)).ToList())
            {
                _heard.Remove(gone);
                _revoking.Remove(gone);
                _askedToRejoin.Remove(gone);
            }

            foreach (var (id, member) in group.Members)
            {
                _heard.TryAdd(id, (now, sessionTimeout));

                // A member revokes at most once in an epoch.
                if (member.Revoking.Count > 0 && (!_revoking.TryGetValue(id, out var known) || known.Epoch != member.Epoch))
                {
                    _revoking[id] = (member.Epoch, now);
                }

                var timeout = member.Classic is { } classic ? TimeSpan.FromMilliseconds(classic.SessionTimeoutMs) : _heard[id].Timeout;
                var silentUntil = _paused.TryGetValue(id, out var pause) ? pause.Since : now;
                if (silentUntil - _heard[id].At >= timeout)
                {
                    expired.Add((id, $"it sent no heartbeat for {(long)timeout.TotalMilliseconds} ms"));
                }
                else if (member.Revoking.Count > 0 && (now - _revoking[id].Since).TotalMilliseconds >= member.RebalanceTimeoutMs)
                {
                    expired.Add((id, $"it did not revoke its partitions within {member.RebalanceTimeoutMs} ms"));
                }
                else if (_askedToRejoin.TryGetValue(id, out var askedAt) && (now - askedAt).TotalMilliseconds >= member.RebalanceTimeoutMs)
                {
                    expired.Add((id, $"it did not join again within {member.RebalanceTimeoutMs} ms"));
                }
            }
        }

        return expired;
    }
}
