using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Restore;

/// <summary>A partition as it was at a time.</summary>
/// <param name="Channel">Its channel.</param>
/// <param name="At">The time.</param>
/// <param name="StartOffset">Its start then.</param>
/// <param name="EndOffset">Where the copy ends.</param>
/// <param name="Bytes">The approximate size of those offsets.</param>
/// <param name="CurrentStartOffset">Its start now.</param>
/// <param name="CurrentEndOffset">The end of its log now.</param>
/// <param name="Voids">The tails that promotions have lost. They are not restored.</param>
public sealed record PastPartition(
    string Channel,
    DateTimeOffset At,
    long StartOffset,
    long EndOffset,
    long Bytes,
    long CurrentStartOffset,
    long CurrentEndOffset,
    IReadOnlyList<LsnRange> Voids)
{
    /// <summary>They stay gaps in the copy.</summary>
    public IReadOnlyList<LsnRange>? Gaps { get; init; }

    /// <summary>Only plans of releases before 0.11.0 can lack it.</summary>
    public PastTransactions? Transactions { get; init; }

    /// <summary>Why a complete copy that ends at <paramref name="offset"/> is not what was planned; null if it is.</summary>
    public ApiError? CheckCopy(long offset) => Transactions is not { } planned || (planned.MinEndOffset <= offset && offset <= EndOffset)
        ? null
        : ApiError.Conflict($"The copy of channel {Channel} ends at offset {offset}, but was planned to end at {EndOffset}. "
            + "Nothing was replaced. Try a time a few seconds earlier.");
}

/// <summary>The Kafka transactions of a <see cref="PastPartition"/>.</summary>
/// <param name="LogEndOffset">The end of the log at that time. Markers up to there decide which HTTP transactions count.</param>
/// <param name="MinEndOffset">The least end of a complete copy. Behind it there may be only markers and gaps.</param>
/// <param name="Open">The transactional ids of the first few that were open.</param>
/// <param name="Decisions">Which Kafka transactions count. A plan of a release before 0.11.0 may leave that to the markers.</param>
public sealed record PastTransactions(long LogEndOffset, long MinEndOffset, IReadOnlyList<string> Open, PastDecisions? Decisions = null);

/// <summary>What the coordinator had decided at a time, for one partition.</summary>
/// <param name="KnownId">Later transactions had not begun.</param>
/// <param name="Uncommitted">Those that were open or aborting.</param>
/// <param name="Committing">Those that were committed, and perhaps without a marker.</param>
/// <param name="UndecidedRecords">The records before the copy's end whose transactions were open, and which it leaves out.</param>
public sealed record PastDecisions(long KnownId, IReadOnlyList<long> Uncommitted, IReadOnlyList<long> Committing, long UndecidedRecords)
{
    /// <summary>Whether a transaction was committed; null if it was complete, so that its marker tells.</summary>
    public bool? IsCommitted(long txnId) =>
        txnId > KnownId || Uncommitted.Contains(txnId) ? false : Committing.Contains(txnId) ? true : null;
}

/// <summary>The result of one step of copying a <see cref="PastPartition"/>.</summary>
/// <param name="NextOffset">The end of the target's log.</param>
/// <param name="Bytes">What this step has read.</param>
/// <param name="IsComplete">No further step is needed.</param>
public sealed record CopyProgress(long NextOffset, long Bytes, bool IsComplete);
