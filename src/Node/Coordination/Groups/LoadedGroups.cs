using System.Collections.Concurrent;
using System.Collections.Immutable;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Node.Coordination.Groups;

/// <summary>The groups in memory during one term and role.</summary>
/// <param name="beganAt">A timestamp of the clock.</param>
/// <param name="roleChanged">The cluster has been a secondary during this term.</param>
internal sealed class LoadedGroups(long beganAt, bool roleChanged)
{
    /// <summary>A scan of all groups must not compete with the failover.</summary>
    private static readonly TimeSpan StartModernAfter = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private bool _hasStartedModern;
    private TimeSpan? _takenOverAt;

    /// <summary>The groups of the takeover that have not been loaded since.</summary>
    private ImmutableSortedDictionary<string, ConsumerGroup>? _inherited;

    public long BeganAt => beganAt;

    /// <summary>Members have yet to find this cluster, so a group's sessions start with its first request.</summary>
    public bool RoleChanged => roleChanged;

    public ConcurrentDictionary<string, GroupSession> Classic { get; } = new(StringComparer.Ordinal);

    public ConcurrentDictionary<string, ModernSession> Modern { get; } = new(StringComparer.Ordinal);

    /// <summary>When a forced promotion made this cluster the primary, by the monotonic clock; null if none did.</summary>
    public TimeSpan? PromotedAt { get; set; }

    private bool IsFull => Classic.Count >= GroupCaps.Groups.Max;

    /// <summary>Notes that the coordinator serves groups. The first call is its takeover. It costs nothing for each stored group.</summary>
    public void Serves(MetadataState state, TimeSpan now)
    {
        lock (_gate)
        {
            if (!roleChanged && _takenOverAt is null)
            {
                (_takenOverAt, _inherited) = (now, state.Groups.RemoveRange(Classic.Keys));
            }
        }
    }

    /// <summary>When the sessions of a classic group began that is being loaded: at the takeover, if this is its first load.</summary>
    public TimeSpan SessionsBegan(string groupId, TimeSpan now)
    {
        lock (_gate)
        {
            var isInherited = _inherited?.GetValueOrDefault(groupId) is { Membership.Members.Count: > 0 };
            _inherited = _inherited?.Remove(groupId);
            return isInherited ? _takenOverAt!.Value : now;
        }
    }

    /// <summary>True once, shortly after the takeover: the time to start the sessions of all groups of the consumer protocol.</summary>
    public bool ShouldStartModern(TimeSpan now)
    {
        lock (_gate)
        {
            var isDue = !_hasStartedModern && now - _takenOverAt >= StartModernAfter;
            _hasStartedModern |= isDue;
            return isDue;
        }
    }

    /// <summary>Every group with members is loaded, so the metadata of the takeover can be freed.</summary>
    public void LoadedAll()
    {
        lock (_gate)
        {
            _inherited = null;
        }
    }

    /// <exception cref="ApiException">The table is full of groups with members.</exception>
    public void MakeRoom()
    {
        if (IsFull)
        {
            Unload(_ => true);
        }

        if (IsFull)
        {
            throw new ApiException(ApiError.InvalidArgument("every group has members") with { Limit = GroupCaps.Groups });
        }
    }

    /// <summary>Drops idle sessions. The metadata can bring them back.</summary>
    public void Unload(Func<GroupSession, bool> filter)
    {
        var again = new ApiException(ApiErrorCode.Unavailable, "the idle group was just unloaded: retry");
        foreach (var idle in Classic.Where(s => filter(s.Value) && s.Value.EndIfIdle(again)))
        {
            Classic.TryRemove(idle);
        }
    }

    /// <summary>Fails the requests that wait, and all later ones.</summary>
    public void End()
    {
        foreach (var session in Classic.Values)
        {
            session.End(new ApiException(ApiErrorCode.NotLeader, "this node is no longer the metadata leader"));
        }
    }
}
