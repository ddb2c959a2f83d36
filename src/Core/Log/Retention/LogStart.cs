using System.Text.Json.Serialization;

namespace Baton.Core.Log.Retention;

/// <summary>
/// Where a partition starts. The LSNs just below its first record may have held no message: markers, holes, gaps, aborted records.
/// A consumer that stands on one of them has missed nothing, and continues at the start instead of being out of range.
/// </summary>
/// <param name="Lsn">The first LSN that is not deleted.</param>
/// <param name="LastDeletedCommittedLsn">No deleted message is above this, except aborted ones.</param>
public sealed record LogStart(long Lsn, long LastDeletedCommittedLsn)
{
    /// <summary>Only written: 0.11.0 requires it in a gap's record. This release does not, so the next one can drop it.</summary>
    public long LastDeletedLsn => LastDeletedCommittedLsn;

    /// <summary>The records below it were left out when this cluster was attached. Nobody has deleted them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>A start below which every LSN may have been a message.</summary>
    public static LogStart At(long lsn) => new(lsn, lsn - 1);

    /// <summary>Whether a consumer whose next LSN is <paramref name="lsn"/> has missed a message.</summary>
    public bool HasMissed(long lsn) => lsn <= LastDeletedCommittedLsn;

    /// <summary>Where a group resumes whose next LSN is <paramref name="lsn"/>; 0 stands for the start.</summary>
    /// <remarks>
    /// A group that has missed a deleted message stays out of range, so that its <c>auto.offset.reset</c> applies, as in Kafka. Below a
    /// partial start that would also skip all that this cluster does have.
    /// </remarks>
    public long Resume(long lsn) => lsn > 0 && HasMissed(lsn) && !IsPartial ? lsn : Math.Max(lsn, Lsn);

    /// <summary>This start for a secondary whose log ends at <paramref name="lastLsn"/>.</summary>
    public LogStart Within(long lastLsn) => Lsn <= lastLsn + 1
        ? this
        : new(lastLsn + 1, Math.Min(LastDeletedCommittedLsn, lastLsn));
}
