using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Channels.Opening;

/// <summary>A channel as of one LSN, as the log keeps it for the next opening: docs/design/formats.md, "Channel snapshot".</summary>
/// <param name="Version">The form; only <see cref="Present"/> is read.</param>
/// <param name="Machine">The rules' own state.</param>
/// <param name="Sizes">Payload bytes of the open local transactions, by id.</param>
/// <param name="Owed">Acks that the control plane had not taken, in the log's order.</param>
/// <param name="Metadata">The catalogue, in a snapshot of the channel that is its log.</param>
/// <param name="TimeIndex">The time index. Older snapshots lack it.</param>
/// <param name="LastMessageLsn">What older snapshots have in place of <see cref="EndLsn"/>. It does not count abort markers.</param>
/// <param name="LastRecord">In a journal only: the record at this LSN, by which replicas verify their end.</param>
internal sealed record ChannelSnapshot(
    int Version,
    byte[] Machine,
    SortedDictionary<long, long> Sizes,
    IReadOnlyList<OwedAck> Owed,
    byte[]? Metadata = null,
    byte[]? TimeIndex = null,
    long? LastMessageLsn = null,
    LogPosition? LastRecord = null)
{
    /// <summary>The version that this node writes.</summary>
    public const int Present = 1;

    /// <summary>The abort index. Older snapshots lack it.</summary>
    public byte[]? Aborts { get; init; }

    /// <summary>Where the log's newest batches are. Older snapshots lack it.</summary>
    public WalSeekIndex? SeekIndex { get; init; }

    /// <summary>The commit markers whose decisions the metadata may lack. Older snapshots lack them.</summary>
    public Core.Pairs.Mirroring.MarkerRun? Pending { get; init; }

    /// <summary>The bound on the producers that the machine has forgotten. Older snapshots lack it.</summary>
    public Core.Log.Producers.ForgottenProducers? Forgotten { get; init; }

    /// <summary>The digests of the batches that the machine remembers. Older snapshots lack them.</summary>
    public byte[]? Digests { get; init; }

    /// <summary>The gaps that no epoch lists. Older snapshots lack them.</summary>
    public IReadOnlyList<Core.Pairs.Cdc.LsnRange>? Skipped { get; init; }

    /// <summary>See <see cref="Core.Log.Channels.ChannelMachine.IsUnused"/>; null unless it is true.</summary>
    public bool? IsUnused { get; init; }

    /// <summary>In a journal only: the last LSN that Kafka consumers pass, if no transaction is open and all have the same.</summary>
    public long? EndLsn { get; init; }

    /// <summary><see cref="EndLsn"/> of a snapshot at <paramref name="lsn"/>, whichever version wrote it; 0 where unknown.</summary>
    public long KnownEndLsn(long lsn) => EndLsn ?? (LastMessageLsn == lsn ? lsn : 0);

    /// <summary>The bytes.</summary>
    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, BatonJson.Options);

    /// <summary>Reads the bytes; null where they are something else, or of another version.</summary>
    public static ChannelSnapshot? TryDecode(ReadOnlySpan<byte> content, out string? problem)
    {
        try
        {
            var snapshot = JsonSerializer.Deserialize<ChannelSnapshot>(content, BatonJson.Options);
            problem = snapshot switch
            {
                null => "it is null",
                { Version: not Present } => $"version {snapshot.Version} is unknown",
                { Machine: null } or { Sizes: null } or { Owed: null } => "a field is missing",
                _ when snapshot.Owed.Any(
                    o => o is not { Request: { VChannel: not null, Ack: not null, Message: not null, Source: not null } }) =>
                    "an ack is incomplete",
                _ => null,
            };
            return problem is null ? snapshot : null;
        }
        catch (JsonException e)
        {
            problem = e.Message;
            return null;
        }
    }
}

/// <summary>An ack that is still to be taken by the control plane.</summary>
/// <param name="Lsn">LSN of its record.</param>
/// <param name="BroadcastId">The broadcast.</param>
/// <param name="Request">What is sent.</param>
internal sealed record OwedAck(long Lsn, long BroadcastId, BroadcastAckRequest Request);
