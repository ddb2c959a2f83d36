using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Pairs.Protection;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Applies <see cref="AttachRules"/> on a secondary, before it copies any metadata of a source. It writes nothing, so a crash or a new
/// metadata leader only repeats the check. No partition is changed meanwhile: they fetch by the copied metadata.
/// </summary>
internal sealed class SourceGuard(HistoryReader histories, MirrorRole role, TimeProvider time)
{
    /// <summary>Each attempt fetches all metadata and reads every partition. A new configuration cancels the wait.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(30);

    /// <summary>Returns if this secondary may copy a source that is in state <paramref name="source"/>.</summary>
    /// <exception cref="ApiException">It may not, or that could not be checked.</exception>
    public async Task CheckAsync(CopyProgress progress, PairRole.Secondary secondary, MirrorState source, CancellationToken ct)
    {
        var own = role.Metadata.Mirror;
        if (!AttachRules.NeedsCheck(secondary, own, source))
        {
            return;
        }

        var target = await histories.OfClusterAsync(new ClusterHistoryRequest(Peer: null, FindsMessages: true), ct);
        var primary = new ClusterHistory(secondary.Source.ClusterId) { State = source };
        if (AttachRules.Check(target.WithRole(secondary) with { State = own }, primary, secondary.Topics!) is { } refusal)
        {
            progress.Failed(refusal.Detail);
            await Task.Delay(refusal.Code == ApiErrorCode.Conflict ? Backoff : TimeSpan.Zero, time, ct);
            throw refusal.ToException();
        }
    }
}
