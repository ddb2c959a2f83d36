using System.Text.Json.Serialization;

namespace Baton.Core.Api;

/// <summary>
/// <c>GET /channels/{channel}/checksum?from=&amp;through=</c>: a checksum of one bounded chunk of the log. Mirrored partitions have the
/// same one for the same LSNs. A record counts where its last LSN lies; gaps and void tails do not count.
/// </summary>
/// <param name="StartLsn">Where the channel begins for readers. Nothing before it is covered.</param>
/// <param name="LastLsn">Its last durable LSN.</param>
/// <param name="ThroughLsn">The last LSN that is covered: less than was asked for where the chunk is full or the log ends.</param>
/// <param name="Records">How many records are covered. A Kafka batch is one.</param>
/// <param name="Checksum">SHA-256 of those records and their LSNs, in hex.</param>
/// <param name="FirstLsn">The first LSN of the first of them; null where there is none.</param>
public sealed record ChannelChecksum(long StartLsn, long LastLsn, long ThroughLsn, int Records, string Checksum, long? FirstLsn = null)
{
    /// <summary>The last LSN that is compacted. Each cluster compacts by itself, so checksums are equal only behind it.</summary>
    public long? CompactedLsn { get; init; }

    /// <summary>See <see cref="Topics.LogStart.IsPartial"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPartial { get; init; }

    /// <summary>With <c>keys=true</c>: the chunk's committed messages, in order.</summary>
    public IReadOnlyList<KeyChecksum>? Keys { get; init; }
}

/// <summary>One message, as compaction leaves it on every cluster.</summary>
/// <param name="Lsn">Its LSN.</param>
/// <param name="Key">A hash of its vchannel and key, of <see cref="Bits"/> bits. For a message without a key, of its LSN.</param>
/// <param name="Value">A hash of its value, timestamp and headers; null for a tombstone.</param>
public sealed record KeyChecksum(long Lsn, long Key, long? Value = null)
{
    /// <summary>What a JSON number holds exactly.</summary>
    public const int Bits = 53;
}
