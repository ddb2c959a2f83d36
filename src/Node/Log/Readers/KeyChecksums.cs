using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Kafka;
using Baton.Kafka.Records;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Readers;

/// <summary>Hashes the committed messages of a chunk one by one. Clusters of different versions compare them: keep the encoding.</summary>
internal sealed class KeyChecksums(TransactionOutcomes outcomes)
{
    /// <summary>A chunk ends with the record that reaches this many messages.</summary>
    private const int ChunkMessages = 20_000;

    private readonly ArrayBufferWriter<byte> _input = new();

    public List<KeyChecksum> Messages { get; } = [];

    public bool IsFull => Messages.Count >= ChunkMessages;

    /// <summary>Takes the next record.</summary>
    public async ValueTask AddAsync(WalEntry entry, CancellationToken ct)
    {
        var record = entry.Record;
        if (record.Type is not (WalRecordType.Message or WalRecordType.TxnBody or WalRecordType.KafkaBatch or WalRecordType.Broadcast)
            || (record.TxnId != 0 && await outcomes.IsCommittedAsync(entry, ct) != true))
        {
            return;
        }

        foreach (var message in MessagesOf(entry))
        {
            Write(message.Key is null ? message.Offset : 0);
            Write(BytesOf(record.VChannel));
            Write(message.Key);
            var key = TakeHash();
            Write(message.Timestamp);
            Write(message.Value);
            foreach (var header in message.Headers)
            {
                Write(BytesOf(header.Key));
                Write(header.Value);
            }

            var value = TakeHash();
            Messages.Add(new KeyChecksum(message.Offset, key, message is { Key: not null, Value: null } ? null : value));
        }
    }

    /// <summary>The messages, with LSNs as their offsets.</summary>
    private static KafkaRecord[] MessagesOf(WalEntry entry)
    {
        var whole = new KafkaRecord(entry.Lsn, entry.Record.TimeTick, BytesOf(entry.Record.Key), entry.Record.Payload, []);
        if (entry.Record.Type != WalRecordType.KafkaBatch)
        {
            return [whole];
        }

        try
        {
            var batch = RecordBatch.First(entry.Record.Payload);
            var shift = entry.FirstLsn - batch.BaseOffset;
            return [.. batch.Records(RecordBatch.MaxUnpackedBytes).Select(r => r with { Offset = r.Offset + shift })];
        }
        catch (KafkaFormatException)
        {
            // Compaction leaves such a batch as it is.
            return [whole];
        }
    }

    private static ReadOnlyMemory<byte>? BytesOf(string? text) =>
        text is null ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(text);

    private void Write(long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_input.GetSpan(sizeof(long)), number);
        _input.Advance(sizeof(long));
    }

    private void Write(ReadOnlyMemory<byte>? bytes)
    {
        Write(bytes?.Length ?? -1);
        _input.Write(bytes.GetValueOrDefault().Span);
    }

    private long TakeHash()
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(_input.WrittenSpan, hash);
        _input.ResetWrittenCount();
        return BinaryPrimitives.ReadInt64LittleEndian(hash) & ((1L << KeyChecksum.Bits) - 1);
    }
}
