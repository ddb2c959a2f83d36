using System.Text.Json.Serialization;
using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Pairs.Cdc;

/// <summary>A range of a log.</summary>
/// <param name="FirstLsn">Its first LSN.</param>
/// <param name="LastLsn">Its last.</param>
public sealed record LsnRange(long FirstLsn, long LastLsn);

/// <summary>
/// What a channel has replicated from a current or former source channel: everything that the source sends up to a position, except records
/// deleted before they could be sent. A source that connects or reconnects uses it to decide where to start and what to skip.
/// </summary>
/// <param name="ClusterId">The other cluster.</param>
/// <param name="Channel">The channel there.</param>
/// <param name="Lsn">Source LSN of the last replicated record.</param>
/// <param name="TimeTick">Its time tick; see <see cref="ReplicateCheckpoint.HasAny"/>.</param>
public sealed record TakenHistory(string ClusterId, string Channel, long Lsn, long TimeTick)
{
    /// <summary>
    /// Stretches left out in <see cref="Missing"/> at most; the two oldest become one beyond it, which then names too much and never too
    /// little.
    /// </summary>
    public const int MaxMissing = 16;

    /// <summary>Records that were deleted before they could be sent; absent if there are none.</summary>
    public IReadOnlyList<LsnRange>? Missing { get; init; }

    /// <summary>
    /// The local LSN from which this channel held only that cluster's records, when it last followed that cluster; 0 if unknown.
    /// </summary>
    public long SinceLsn { get; init; }

    /// <summary>The local LSN at which that range ends.</summary>
    public long ThroughLsn { get; init; }

    /// <summary>
    /// A later configuration made that cluster replicate from this one, so its log may hold this cluster's records after lsn.
    /// </summary>
    public bool SentBack { get; init; }

    /// <summary>The position.</summary>
    [JsonIgnore]
    public ReplicateCheckpoint Position => new(ClusterId, Channel, Lsn, TimeTick);

    /// <summary>Whether it is of this channel.</summary>
    public bool IsOf(string clusterId, string channel) =>
        string.Equals(ClusterId, clusterId, StringComparison.Ordinal) && string.Equals(Channel, channel, StringComparison.Ordinal);

    /// <summary>Whether the record that stands at <paramref name="lsn"/> and <paramref name="timeTick"/> there is here.</summary>
    public bool Has(long lsn, long timeTick) => timeTick <= TimeTick && Missing?.Any(m => m.FirstLsn <= lsn && lsn <= m.LastLsn) != true;

    /// <summary><paramref name="missing"/> with one more stretch, in order and without overlaps.</summary>
    public static IReadOnlyList<LsnRange> With(IReadOnlyList<LsnRange> missing, LsnRange more)
    {
        ArgumentNullException.ThrowIfNull(missing);
        ArgumentNullException.ThrowIfNull(more);
        List<LsnRange> all = [.. missing.Where(m => m.LastLsn < more.FirstLsn - 1 || m.FirstLsn > more.LastLsn + 1)];
        foreach (var touching in missing.Except(all))
        {
            more = new LsnRange(Math.Min(more.FirstLsn, touching.FirstLsn), Math.Max(more.LastLsn, touching.LastLsn));
        }

        all.Insert(all.Count(m => m.FirstLsn < more.FirstLsn), more);
        return all.Count <= MaxMissing ? all : [new LsnRange(all[0].FirstLsn, all[1].LastLsn), .. all.Skip(2)];
    }
}

/// <summary>
/// What a source says beside its records, as the payload of a replicated time tick: that the target has everything up to the tick's
/// position. Versions before it skip such ticks.
/// </summary>
/// <param name="Missing">But for this stretch, which had been deleted at the source.</param>
/// <param name="Taken">What the source holds of other clusters up to there, and the target with it.</param>
public sealed record SourceMark(LsnRange? Missing = null, IReadOnlyList<TakenHistory>? Taken = null);
