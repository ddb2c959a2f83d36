using Baton.Core.Pairs.Cdc;

namespace Baton.Node.Pairs.Cdc;

/// <content>
/// When a task must end without delivering the configuration that ended its direction. A task that waited instead would find the target
/// following again after a later switchover, and replay old configurations there. The last of them makes the target accept writes while
/// this cluster does too. The target cannot detect that: broadcast ids and time ticks of two clusters have no common order. This log has
/// one, so the check is made here.
/// </content>
internal sealed partial class CdcRunner
{
    /// <param name="hello">The target's response to a request without records.</param>
    /// <param name="ct">Gives up.</param>
    private async Task<bool> IsStaleAsync(TargetAnswer hello, CancellationToken ct) => hello switch
    {
        // The target does not follow this channel: it has the final configuration already, or never needed it.
        { Outcome: TargetOutcome.Refused, Kind: "refused" } =>
            _source.Configuration() is { } configuration && !CdcTaskRules.HasEdge(configuration, _source.ClusterId, _task.TargetCluster),
        { Outcome: TargetOutcome.Taken } => await TargetWasPrimarySinceAsync(ct),
        _ => false,
    };

    /// <summary>
    /// Whether this channel became the target's secondary after the task was created, and has received a record from it. Being secondary
    /// is not enough: in a switchover the task still has to deliver everything up to that configuration.
    /// </summary>
    private async Task<bool> TargetWasPrimarySinceAsync(CancellationToken ct)
    {
        if (Followed is not { } followed || followed.SinceLsn <= _task.ConfigLsn)
        {
            return false;
        }

        var (from, through) = (Math.Max(followed.SinceLsn, _source.FirstLsn()), Math.Min(followed.ThroughLsn, _source.LastDurableLsn()));
        return from <= through
            && await _source.Log(from, through, ct).AnyAsync(entry => entry.Record.Source?.ClusterId == _task.TargetCluster, ct);
    }
}
