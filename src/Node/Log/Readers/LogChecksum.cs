using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Readers;

/// <summary>
/// Hashes a chunk of a log. It covers what mirroring keeps the same: gap records are fitted to each secondary, and terms, batch boundaries
/// and the inert flag belong to one cluster. Clusters of different versions compare these checksums, so the encoding must not change.
/// </summary>
internal static class LogChecksum
{
    /// <summary>A chunk ends with the record that reaches this many payload bytes.</summary>
    public const int ChunkBytes = 8 * 1024 * 1024;

    /// <summary>A chunk ends with this many records.</summary>
    public const int ChunkRecords = 100_000;

    /// <summary>The checksum of the first chunk of <paramref name="from"/> through <paramref name="through"/>.</summary>
    /// <param name="log">The records that are not void.</param>
    /// <param name="startLsn">Where the log begins for readers.</param>
    /// <param name="lastLsn">Where it ends.</param>
    /// <param name="from">The first LSN that is asked for.</param>
    /// <param name="through">The last.</param>
    /// <param name="keys">Also hashes each message; null for none.</param>
    /// <param name="ct">Gives up.</param>
    public static async Task<ChannelChecksum> OfAsync(
        ReadLog log, long startLsn, long lastLsn, long from, long through, KeyChecksums? keys, CancellationToken ct)
    {
        (from, through) = (Math.Max(from, startLsn), Math.Min(through, lastLsn));
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (head, records, bytes, firstLsn) = (new ArrayBufferWriter<byte>(), 0, 0L, (long?)null);
        await foreach (var (lsn, term, record) in from <= through ? log(from, through, ct) : AsyncEnumerable.Empty<WalEntry>())
        {
            if (record.Type is WalRecordType.Gap or WalRecordType.Hole || lsn > through)
            {
                continue;
            }

            // A client must not be able to test guesses of a token against the checksum.
            var payload = record.Type == WalRecordType.AlterReplicateConfig ? ConfigurationRecord.WithoutTokens(record) : record.Payload;
            WriteHead(head, lsn, record, payload.Length);
            hash.AppendData(head.WrittenSpan);
            hash.AppendData(payload.Span);
            firstLsn ??= lsn - record.Positions + 1;
            (records, bytes) = (records + 1, bytes + payload.Length);
            if (keys is not null)
            {
                await keys.AddAsync(new WalEntry(lsn, term, record), ct);
            }

            if (records >= ChunkRecords || bytes >= ChunkBytes || keys is { IsFull: true })
            {
                through = lsn;
                break;
            }
        }

        return new ChannelChecksum(startLsn, lastLsn, through, records, Convert.ToHexStringLower(hash.GetHashAndReset()), firstLsn)
        {
            Keys = keys?.Messages,
        };
    }

    private static void WriteHead(ArrayBufferWriter<byte> head, long lsn, WalRecord record, int payloadBytes)
    {
        head.ResetWrittenCount();
        ReadOnlySpan<long> numbers =
        [
            lsn, (long)record.Type, record.Positions, record.TimeTick, record.TxnId, record.KeepaliveOrDigest, record.TxnBeginLsn,
            record.BroadcastId, record.ProducerSequence, record.Source?.Lsn ?? 0, record.Source?.TimeTick ?? 0, payloadBytes,
        ];
        foreach (var number in numbers)
        {
            Write(head, number);
        }

        ReadOnlySpan<string?> texts = [record.VChannel, record.Key, record.ProducerId, record.Source?.ClusterId, record.Source?.Channel];
        foreach (var text in texts)
        {
            Write(head, text is null ? -1 : Encoding.UTF8.GetByteCount(text));
            Encoding.UTF8.GetBytes(text.AsSpan(), head);
        }
    }

    private static void Write(ArrayBufferWriter<byte> head, long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(head.GetSpan(sizeof(long)), number);
        head.Advance(sizeof(long));
    }
}
