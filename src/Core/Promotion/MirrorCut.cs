using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;

namespace Baton.Core.Promotion;

/// <summary>What a forced promotion is to applications. Each mode guarantees less than the one before.</summary>
public enum PromotionMode
{
    /// <summary>Under RPO 0: as a leader failover. Transactions and groups continue.</summary>
    Lossless,

    /// <summary>The cluster returns to its consistent cut. Open transactions are aborted, and groups rewind.</summary>
    Cut,

    /// <summary>Every record that arrived is kept. Transactions may be torn.</summary>
    KeepAll,
}

/// <summary>
/// A secondary's groups and transactions are those of one state of the primary's metadata, and it has every record that clients had
/// written or read by then.
/// </summary>
/// <param name="At">The state was the primary's latest at this time or later, by the secondary's clock.</param>
/// <param name="IsSynchronous">The primary has promised to acknowledge nothing that this secondary lacks.</param>
/// <param name="IsOnlySecondary">No other cluster can be promoted from the same logs.</param>
public sealed record MirrorCut(DateTimeOffset At, bool IsSynchronous, bool IsOnlySecondary)
{
    /// <summary>Null if it holds for every mirrored topic.</summary>
    public CutScope? Scope { get; init; }

    /// <summary>It was synchronous until it was kept across a restore, and the primary's promise has held since.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasSynchronous { get; init; }

    /// <summary>When it was last known to be current. An idle cut is confirmed without being written again.</summary>
    /// <param name="confirmedAt">Its last confirmation, if that is known.</param>
    public DateTimeOffset CurrentAt(DateTimeOffset? confirmedAt) => confirmedAt > At ? confirmedAt.Value : At;
}

/// <summary>The topics of a cut that does not cover all. A later cut has those too.</summary>
/// <param name="Topics">The patterns of the topics for which the cut was made.</param>
/// <param name="LastTopicId">No topic with a higher id on this cluster existed then.</param>
public sealed record CutScope(TopicFilter Topics, long LastTopicId)
{
    /// <summary>The cut covers all but the topics that are being added. The patterns may leave out more.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OmitsOnlyAddedTopics { get; init; }

    /// <summary>Whether the cut holds for <paramref name="topic"/>.</summary>
    public bool Covers(TopicState topic) => Topics.Matches(topic) && topic.TopicId <= LastTopicId;
}

/// <summary>The topics for which a secondary has a cut.</summary>
public enum CutCoverage
{
    /// <summary>It has no cut.</summary>
    None,

    /// <summary>Those of a <see cref="CutScope"/>.</summary>
    SomeTopics,

    /// <summary>All that are mirrored.</summary>
    AllTopics,
}

/// <summary>How a cluster's epoch began.</summary>
/// <param name="Mode">The promotion's mode.</param>
/// <param name="CutAt">The time of its cut; null if it returned to the cluster's own state.</param>
/// <param name="SmallGapAfter">Logs in this cluster epoch get a <see cref="SmallGap"/>; null if none does.</param>
public sealed record EpochPromotion(PromotionMode Mode, DateTimeOffset? CutAt = null, long? SmallGapAfter = null)
{
    /// <summary>The topics that were still being added; null for none. The former primary may be any distance ahead in them.</summary>
    public AddedTopics? Added { get; init; }

    /// <summary>See <see cref="CutStatus.KeepsAcknowledged"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsAcknowledged { get; init; }
}

/// <summary>How far a secondary's log is sure to survive a promotion.</summary>
/// <param name="KeptLsn">No record through here is voided.</param>
/// <param name="StableLsn">No transaction with a record through here changes its outcome.</param>
public sealed record CutBounds(long KeptLsn, long StableLsn)
{
    /// <summary>All that has arrived survives: the cut has decided every commit in it.</summary>
    public static CutBounds All { get; } = new(long.MaxValue, long.MaxValue);

    /// <summary>Nothing is known to survive.</summary>
    public static CutBounds Nothing { get; } = new(0, 0);
}

/// <summary>On a secondary, what a promotion would be now. On a promoted cluster, what it was.</summary>
/// <param name="Mode">The mode. A secondary has <see cref="PromotionMode.KeepAll"/> only while it has no cut.</param>
/// <param name="At">When the cut last had all of the primary's commits; null without a cut.</param>
/// <param name="AgeMs">On a secondary, how long ago that was. An idle cut is confirmed once a second.</param>
public sealed record CutStatus(PromotionMode Mode, DateTimeOffset? At = null, long? AgeMs = null)
{
    /// <summary>
    /// The mode is a cut, but it has all that was acknowledged under RPO 0. That is so while a restore replaces its topics.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsAcknowledged { get; init; }

    /// <summary>Topics that the secondary's cut does not cover yet. After a promotion only added ones are named.</summary>
    public IReadOnlyList<string>? IncompleteTopics { get; init; }

    /// <summary>Those of them that new patterns have added. Any other holds the cut.</summary>
    public IReadOnlyList<string>? AddedTopics { get; init; }
}
