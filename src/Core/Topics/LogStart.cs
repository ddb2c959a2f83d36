using System.Text.Json.Serialization;

namespace Baton.Core.Topics;

/// <summary>
/// Where a partition starts. The LSNs just below its first record may have held no message: markers, holes, gaps, aborted records.
/// A consumer that stands on one of them has missed nothing, so for clients the partition starts at <see cref="VisibleLsn"/>.
/// </summary>
/// <param name="Lsn">The first LSN that is not deleted.</param>
/// <param name="LastDeletedLsn">What versions up to 0.9.0 use for <c>read_uncommitted</c>. They count aborted messages too.</param>
/// <param name="LastDeletedCommittedLsn">No deleted message is above this, except aborted ones.</param>
public sealed record LogStart(long Lsn, long LastDeletedLsn, long LastDeletedCommittedLsn)
{
    /// <summary>The records below it were left out when this cluster was attached. Nobody has deleted them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>
    /// The start that every API gives clients, and the lowest LSN that a fetch accepts. Some clients compare their position with it
    /// instead of fetching. It is the same for both isolation levels, because Sarama always asks with <c>read_uncommitted</c>.
    /// </summary>
    [JsonIgnore]
    public long VisibleLsn => LastDeletedCommittedLsn + 1;

    /// <summary>A start below which every LSN may have been a message.</summary>
    public static LogStart At(long lsn) => new(lsn, lsn - 1, lsn - 1);

    /// <summary>Whether a consumer whose next LSN is <paramref name="lsn"/> has missed a message.</summary>
    public bool HasMissed(long lsn) => lsn < VisibleLsn;

    /// <summary>This start for a secondary whose log ends at <paramref name="lastLsn"/>.</summary>
    public LogStart Within(long lastLsn) => Lsn <= lastLsn + 1
        ? this
        : new(lastLsn + 1, Math.Min(LastDeletedLsn, lastLsn), Math.Min(LastDeletedCommittedLsn, lastLsn));
}
