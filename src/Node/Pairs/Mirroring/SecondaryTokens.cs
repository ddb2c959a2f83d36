using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Node.Cluster;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Tries a primary's tokens when its status is read. Secondaries fetch the topics, so the primary calls them only to send a configuration
/// or a record of a channel without a topic. Until then an idle link looks connected whatever its token.
/// <para>
/// A secondary that rejects the token could confirm no write to a channel without a topic, so the witness does not list it anew. If it is
/// already listed, it stays so until such a write waits.
/// </para>
/// </summary>
internal sealed class SecondaryTokens(PeerClusters peers, TimeProvider time, ILogger<SecondaryTokens> log)
{
    /// <summary>A slower call goes on, and the next status has its result.</summary>
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task _calls = Task.CompletedTask;

    /// <summary><paramref name="status"/>, in which the link to a secondary that rejects its token is not connected.</summary>
    public async Task<MirrorStatus> CheckAsync(MirrorStatus status, string clusterId, ReplicateStanding standing, CancellationToken ct)
    {
        // A switchover has checked before it paused the writes, and now polls the status.
        if (standing.Role is not PairRole.Primary { Basis.IsRedacted: false } mirror)
        {
            return status;
        }

        var connected = mirror.Secondaries.Where(s => status.Links.Any(l => l.ClusterId == s.ClusterId && l.IsConnected)).ToList();
        if (connected.Count == 0)
        {
            return status;
        }

        await Waits.ForAnyAsync([CallAllAsync(connected)], Wait, time, ct);
        var rejecting = connected.Where(peers.RejectsToken).Select(s => s.ClusterId).ToList();
        return status with
        {
            Links = [.. status.Links.Select(l => rejecting.Contains(l.ClusterId) ? l with { IsConnected = false, IsEqual = false } : l)],
            Problems = [.. status.Problems, .. rejecting.Select(secondary => ProblemOf(clusterId, secondary))],
        };
    }

    private static string ProblemOf(string primary, string secondary) =>
        $"Cluster {secondary} rejects its token in the configuration, so {primary} can neither send to it nor follow it after a promotion. "
        + $"Put its current replicationSecret into its secrets file, and run `baton attach {secondary} --cluster {primary} "
        + "--rotate-tokens`.";

    // Concurrent requests share the calls, so no caller's token ends them.
    private Task CallAllAsync(List<MirrorPeer> secondaries)
    {
        lock (_gate)
        {
            if (_calls.IsCompleted)
            {
                _calls = Task.WhenAll(secondaries.Select(CallAsync));
            }

            return _calls;
        }
    }

    private async Task CallAsync(MirrorPeer secondary)
    {
        try
        {
            await peers.AskAnyNodeAsync(secondary, MirrorRoutes.MirrorRole, CancellationToken.None);
        }
        catch (PeerException e)
        {
            log.LogDebug("Failed to call cluster {Secondary}; the next status tries again: {Reason}", secondary.ClusterId, e.Message);
        }
    }
}
