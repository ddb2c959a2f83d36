using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Protection;

/// <summary>
/// Shows by the secondaries' metadata fetches that none of them has been promoted. It costs one round trip at most.
/// <para>
/// OffsetFetch needs a new round trip for stable offsets, and otherwise one within the last 2 s.
/// </para>
/// </summary>
internal sealed class RoundTripCheck(SecondaryProgress secondaries, MirrorRole role, TimeProvider time)
{
    /// <summary>The handler of those fetches records them here.</summary>
    public RoundTrips Trips { get; } = new();

    /// <summary>Is pulsed when a fetch that waits should return.</summary>
    public Signal Wanted { get; } = new();

    /// <summary>
    /// Under RPO 0, waits until every secondary is known not to have been promoted up to <paramref name="maxAge"/> before the call. It also
    /// returns when the role changes, so check the role afterwards.
    /// </summary>
    /// <exception cref="ApiException">Unavailable: a secondary has not fetched in time.</exception>
    public Task ConfirmPrimaryAsync(TimeSpan maxAge)
    {
        var since = time.GetElapsedTime(0) - maxAge;
        if (FindSilent(role.Snapshot()) is null)
        {
            return Task.CompletedTask;
        }

        Trips.Want(since);
        Wanted.Pulse();
        return secondaries.WaitAsync(FindSilent, "has not confirmed that this cluster is still the primary");

        MirrorPeer? FindSilent(RoleSnapshot now) =>
            now.IsSynchronous ? now.Mirror!.Secondaries.FirstOrDefault(s => !Trips.HasFollowed(s.ClusterId, since)) : null;
    }
}
