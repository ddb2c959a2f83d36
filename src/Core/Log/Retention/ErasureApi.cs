using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Log.Retention;

/// <summary><c>POST /channels/{channel}/erase</c>: erases a partition's removed records now. It may be repeated.</summary>
/// <param name="TopicId">The topic that the channel must belong to.</param>
/// <param name="DryRun">Only report what is kept.</param>
/// <param name="Id">A random number that is the same in each repetition.</param>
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
/// <param name="IsPartial">This copy never had the records before its start.</param>
/// <param name="CompactedLsn">How far it is compacted.</param>
public sealed record ErasureResult(long ErasedBytes, IReadOnlyList<KeptBytes> Kept, long StartLsn, bool IsPartial, long CompactedLsn)
{
    /// <summary>A restore can still undo a removal.</summary>
    public bool? CanUndo { get; init; }

    /// <summary>The bytes that only wait for time to pass.</summary>
    public long ErasableBytes() => Kept.Where(k => k.Reason is KeepReason.RestoreWindow or KeepReason.Cleanup).Sum(k => k.Bytes);

    /// <summary>Whether this copy of the partition may still show records that another has removed.</summary>
    public bool IsBehind(ErasureResult other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return (StartLsn < other.StartLsn && !other.IsPartial) || Math.Max(CompactedLsn, StartLsn - 1) < other.CompactedLsn;
    }
}

/// <summary><c>POST /metadata/erase-remnants</c>: erases a topic's <see cref="TopicRemnants"/> now. It may be repeated.</summary>
/// <param name="Topic">Its Kafka name. It need not exist.</param>
/// <param name="TopicIds">The remnants to erase. Without it, they are listed.</param>
/// <param name="OnlyMirrored">Leaves this cluster's own topics if the pair does not mirror the name.</param>
/// <param name="Id">A random number that is the same in each repetition.</param>
public sealed record EraseRemnantsRequest(string Topic, IReadOnlyList<long>? TopicIds = null, bool OnlyMirrored = false, long Id = 0)
    : IRequestBody;

/// <summary>The response to it.</summary>
/// <param name="Result">As in <see cref="EraseResponse"/>.</param>
public sealed record EraseRemnantsResponse(RemnantReport? Result);

/// <summary>A topic's remnants on one cluster.</summary>
/// <param name="Erased">Those that the request has erased.</param>
/// <param name="Left">The others.</param>
/// <param name="LeftLogs">Stored logs of topics that can no longer be restored.</param>
/// <param name="WasDeleted">A topic of that name is known to have been deleted.</param>
public sealed record RemnantReport(IReadOnlyList<TopicRemnant> Erased, IReadOnlyList<TopicRemnant> Left, int LeftLogs, bool WasDeleted);

/// <summary>A deleted or replaced topic, or the unfinished copy of a restore.</summary>
/// <param name="Name">Its Kafka name.</param>
/// <param name="TopicId">Its id.</param>
/// <param name="DeletedAt">Absent for a copy that still exists.</param>
/// <param name="KeptFor">Why it cannot be erased now.</param>
public sealed record TopicRemnant(string Name, long TopicId, DateTimeOffset? DeletedAt, string? KeptFor = null)
{
    /// <summary>For messages and the timeline.</summary>
    public string Describe() =>
        $"{Name} (id {TopicId}, {(DeletedAt is { } at ? $"deleted at {InWords.Time(at)}" : "the unfinished copy of a restore")})";
}
