using System.Text.Json.Serialization;

namespace Baton.Core.Http.Messages;

/// <summary>
/// A record is counted at its last LSN. Gaps and void tails are not counted. Mirrored partitions have the same one for the same LSNs.
/// </summary>
/// <param name="StartLsn">Where the channel begins for readers. Nothing before it is covered.</param>
/// <param name="LastLsn">Its last durable LSN.</param>
/// <param name="ThroughLsn">The last LSN that is covered. It is less than was asked for where the chunk is full or the log ends.</param>
/// <param name="Records">How many records are covered. A Kafka batch is one.</param>
/// <param name="Checksum">SHA-256 of those records and their LSNs, in hex.</param>
/// <param name="FirstLsn">The first LSN of the first record; absent without one.</param>
public sealed record ChannelChecksum(long StartLsn, long LastLsn, long ThroughLsn, int Records, string Checksum, long? FirstLsn = null)
{
    /// <summary>
    /// The last compacted LSN; absent if nothing is compacted. Each cluster compacts independently, so checksums match only after this LSN.
    /// </summary>
    public long? CompactedLsn { get; init; }

    /// <summary>The cluster was attached without the records below its start.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>With <c>keys=true</c>: the committed messages.</summary>
    public IReadOnlyList<KeyChecksum>? Keys { get; init; }
}

/// <summary>One message, as compaction leaves it on every cluster.</summary>
/// <param name="Lsn">Its LSN.</param>
/// <param name="Key">A hash of the vchannel and key, or of the LSN if there is no key. For a message without a key, of its LSN.</param>
/// <param name="Value">A hash of the value, timestamp and headers; absent for a tombstone.</param>
public sealed record KeyChecksum(long Lsn, long Key, long? Value = null)
{
    /// <summary>What a JSON number holds exactly.</summary>
    public const int Bits = 53;
}
