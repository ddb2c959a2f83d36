using Baton.Core.Cluster;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Node.Cluster;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// The <see cref="ReadLease.OfRole">leases</see> that this node of a secondary has given its primary. The primary asks the metadata leader,
/// which also begins a promotion's epoch, and no partition accepts a write before that. A dead primary holds no lease, so its promotion
/// does not wait.
/// </summary>
internal sealed class RoleLeases(MirrorRole role, TimeProvider time)
{
    private readonly Lock _gate = new();
    private long _grantedAt = long.MinValue;

    /// <summary>This node's view of the role. A secondary's has a lease.</summary>
    public MirrorRoleView Grant()
    {
        lock (_gate)
        {
            var view = role.View();
            if (role.Mirror is not PairRole.Secondary)
            {
                return view;
            }

            _grantedAt = time.GetTimestamp();
            return view with { LeaseMs = (int)ReadLease.OfRole.Duration.TotalMilliseconds };
        }
    }

    /// <summary>Waits until no lease is left. Call it after this node has heard of the promotion.</summary>
    /// <param name="leadsSince">When it became the metadata leader. Its predecessor may have given a lease until then.</param>
    public Task OutlastAsync(long leadsSince)
    {
        lock (_gate)
        {
            return Waits.UntilElapsedAsync(Math.Max(_grantedAt, leadsSince), ReadLease.OfRole.Wait, time);
        }
    }
}
