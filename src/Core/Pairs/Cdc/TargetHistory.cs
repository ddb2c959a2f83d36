using Baton.Core.Log.Wal;

namespace Baton.Core.Pairs.Cdc;

/// <summary>
/// What a target has of the records that this log holds from other clusters: those that came from the target itself, and those that it
/// took from the same source as this cluster once did. Sent again, they would be there twice, since a target knows repeats only of the
/// cluster that it follows.
/// </summary>
/// <param name="TargetCluster">The target.</param>
/// <param name="HasOwnLog">Its log still is the one that this cluster once followed. Not so when it was lost and begun anew.</param>
/// <param name="Taken">What it has of other clusters.</param>
/// <param name="Here">What this log has of other clusters.</param>
public sealed record TargetHistory(
    string TargetCluster, bool HasOwnLog, IReadOnlyList<TakenHistory> Taken, IReadOnlyList<TakenHistory> Here)
{
    /// <summary>Whether it has the record that came from <paramref name="source"/>.</summary>
    public bool Has(SourcePosition source)
    {
        ArgumentNullException.ThrowIfNull(source);
        return IsItself(source.ClusterId) ? HasOwnLog : Of(source.ClusterId, source.Channel)?.Has(source.Lsn, source.TimeTick) == true;
    }

    /// <summary>
    /// The last LSN of a stretch of this log, from <paramref name="lsn"/> on, of which it has everything; null where there is no such
    /// stretch.
    /// </summary>
    /// <param name="lsn">Where to look.</param>
    public long? PassThrough(long lsn) =>
        Here.FirstOrDefault(o => o.SinceLsn > 0 && o.SinceLsn <= lsn && lsn <= o.ThroughLsn && HasAll(o))?.ThroughLsn;

    /// <summary>LSN of the next such stretch behind <paramref name="lsn"/>, or null.</summary>
    public long? NextPassed(long lsn) =>
        Here.Where(o => o.SinceLsn > lsn && o.ThroughLsn >= o.SinceLsn && HasAll(o)).Min(o => (long?)o.SinceLsn);

    /// <summary>
    /// What this log has of other clusters before <paramref name="lsn"/>, as far as that is known. Whoever has this log up to there has
    /// that too.
    /// </summary>
    public IReadOnlyList<TakenHistory> HereBefore(long lsn) =>
    [
        .. Here.Where(h => h.ThroughLsn > 0 && h.ThroughLsn < lsn)
            .Select(h => new TakenHistory(h.ClusterId, h.Channel, h.Lsn, h.TimeTick) { Missing = h.Missing }),
    ];

    private bool HasAll(TakenHistory here) =>
        IsItself(here.ClusterId)
            ? HasOwnLog
            : Of(here.ClusterId, here.Channel) is { Missing: null } taken && taken.TimeTick >= here.TimeTick;

    private bool IsItself(string clusterId) => string.Equals(clusterId, TargetCluster, StringComparison.Ordinal);

    private TakenHistory? Of(string clusterId, string channel) => Taken.FirstOrDefault(t => t.IsOf(clusterId, channel));
}
