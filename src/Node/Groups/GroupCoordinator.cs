using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Core.Groups;
using Baton.Core.Metadata;
using Baton.Node.Channels;
using Baton.Node.Metadata;
using Baton.Node.Mirror;
using Microsoft.Extensions.Options;

namespace Baton.Node.Groups;

/// <summary>
/// Coordinates all groups of Kafka's clients where the catalogue is led. What members did last is in memory; how they last shared is in
/// the catalogue, so that the next leader goes on with it. Of each leadership there is one set of sessions.
/// </summary>
internal sealed class GroupCoordinator(
    MetadataWriter writer, MetadataCopy copy, MirrorRole role, IOptions<MetadataSettings> settings, TimeProvider time)
{
    /// <summary>
    /// After a forced promotion many mirrored members are gone, or rejoin under a new id, and would hold their partitions for a whole
    /// session. Those that live send a heartbeat every 3 s by default.
    /// </summary>
    private static readonly TimeSpan SessionAfterPromotion = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private Leadership? _present;

    /// <summary>The group; made where a member wants to join one that is not there. Null where there is none, and never was.</summary>
    /// <exception cref="ApiException">NotLeader where the leadership has ended; Overloaded with too many groups in use.</exception>
    public GroupSession? Find(LedChannel led, string name, bool create)
    {
        if (role.IsCopy)
        {
            return create ? throw Core.Mirror.MirrorAccess.Changing.ToException() : null;
        }

        var present = Of(led);
        var groupId = KafkaNames.GroupOf(name);
        if (present.Sessions.TryGetValue(groupId, out var known))
        {
            return known;
        }

        var kept = copy.State.Groups.GetValueOrDefault(groupId)?.Membership;
        if (kept is null && !create)
        {
            return null;
        }

        present.MakeRoom();
        var limits = new GroupLimits(TimeSpan.FromMilliseconds(settings.Value.GroupDelayMs));
        var session = present.Sessions.GetOrAdd(groupId, _ => new GroupSession(
            GroupCoordination.Restore(name, limits, kept, time.GetElapsedTime(0), present.FirstSession),
            time,
            membership =>
                writer.WriteAsync(led, [new SetGroupMembership(groupId, name, membership)], producer: null, CancellationToken.None)));

        // It may have ended while this one was made.
        if (led.Ended)
        {
            present.End();
        }

        return session;
    }

    /// <summary>The cluster has become a secondary. When it is primary again, its groups go on from the mirrored metadata.</summary>
    public void EndAll()
    {
        lock (_gate)
        {
            _present?.End();
            _present = null;
        }
    }

    /// <summary>The cluster is about to become primary without a switchover, under this leadership.</summary>
    public void Promoting(LedChannel led) => Of(led).FirstSession = SessionAfterPromotion;

    private Leadership Of(LedChannel led)
    {
        lock (_gate)
        {
            if (_present?.Led != led)
            {
                _present?.End();
                _present = new Leadership(led);
                _ = EndWithAsync(_present);
            }

            return _present;
        }
    }

    private static async Task EndWithAsync(Leadership leadership)
    {
        await leadership.Led.WaitEndAsync().ConfigureAwait(false);
        leadership.End();
    }

    private sealed record Leadership(LedChannel Led)
    {
        public ConcurrentDictionary<string, GroupSession> Sessions { get; } = new(StringComparer.Ordinal);

        public TimeSpan? FirstSession { get; set; }

        /// <summary>Where there are as many sessions as may be, those go that the catalogue can bring back.</summary>
        public void MakeRoom()
        {
            if (Sessions.Count < MetadataLimits.MaxGroups)
            {
                return;
            }

            var again = new ApiException(ApiErrorCode.Unavailable, "the idle group was just unloaded: retry");
            foreach (var idle in Sessions.Where(s => s.Value.EndIfIdle(again)))
            {
                Sessions.TryRemove(idle);
            }

            if (Sessions.Count >= MetadataLimits.MaxGroups)
            {
                throw new ApiException(ApiErrorCode.Overloaded, $"the limit of {MetadataLimits.MaxGroups} groups with members is reached");
            }
        }

        public void End()
        {
            foreach (var session in Sessions.Values)
            {
                session.End(new ApiException(ApiErrorCode.NotLeader, "this node is no longer the metadata leader"));
            }
        }
    }
}
