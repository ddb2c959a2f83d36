using Baton.Core.Api;

namespace Baton.Core.Topics;

/// <summary><c>POST /channels/{channel}/erase</c>: erases a partition's removed records now. It may be repeated.</summary>
/// <param name="TopicId">The topic that the channel must belong to.</param>
/// <param name="DryRun">Only report what is kept.</param>
/// <param name="Id">The same in each poll, so that no caller gets the result of an erasure that began before it asked.</param>
public sealed record EraseRequest(long TopicId, bool DryRun = false, long Id = 0) : IRequestBody
{
    /// <summary>How long the leader waits for the erasure before it responds without a result.</summary>
    public static TimeSpan Wait { get; } = TimeSpan.FromSeconds(2);
}

/// <summary>The response to it.</summary>
/// <param name="Result">Null while the erasure runs. It stops unless the request is repeated within 30 s.</param>
public sealed record EraseResponse(ErasureResult? Result);

/// <summary>What an erasure did to a partition's blobs.</summary>
/// <param name="ErasedBytes">The size of those that it deleted.</param>
/// <param name="Kept">Those that still have removed records.</param>
/// <param name="StartLsn">Where the partition starts.</param>
/// <param name="IsPartial">That start is no removal: this copy never had the earlier records.</param>
/// <param name="CompactedLsn">How far it is compacted.</param>
public sealed record ErasureResult(long ErasedBytes, IReadOnlyList<KeptBytes> Kept, long StartLsn, bool IsPartial, long CompactedLsn)
{
    /// <summary>The bytes that only wait for time to pass.</summary>
    public long ErasableBytes() => Kept.Where(k => k.Reason is KeepReason.RestoreWindow or KeepReason.Cleanup).Sum(k => k.Bytes);

    /// <summary>Whether this copy of the partition may still show records that another has removed.</summary>
    public bool IsBehind(ErasureResult other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return (StartLsn < other.StartLsn && !other.IsPartial) || Math.Max(CompactedLsn, StartLsn - 1) < other.CompactedLsn;
    }
}
