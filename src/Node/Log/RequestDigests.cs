using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Json;
using Baton.Kafka.Records;

namespace Baton.Node.Log;

/// <summary>
/// Computes <see cref="ProducerStamp.Digest"/>. It covers nothing that a server fills in, since that may differ in a retry. Logs store
/// digests, so the way to compute them must never change. For a write to the metadata it covers the request, and not the commands that the
/// leader derives from the request and from its state.
/// </summary>
internal static class RequestDigests
{
    /// <summary>The append with its digest, if it has a sequence. Its messages need not be valid.</summary>
    /// <param name="append">The append.</param>
    /// <param name="txnId">Its HTTP transaction. The same messages in another transaction are no retry.</param>
    public static AppendRequest WithDigest(this AppendRequest append, long txnId = 0)
    {
        if (append.Producer is not { Sequence: not null } producer)
        {
            return append;
        }

        var digest = append.Kafka is { } batch ? RecordBatch.First(batch.Bytes).ComputeDigest() : Of(append.Messages ?? [], txnId);
        return append with { Producer = producer with { Digest = digest } };
    }

    /// <summary>With the digest of a JSON request, whatever its white space.</summary>
    public static ProducerStamp? WithDigestOf(this ProducerStamp? producer, IRequestBody request) =>
        producer?.WithDigestOf(JsonSerializer.SerializeToUtf8Bytes(request, request.GetType(), BatonJson.Options));

    /// <summary>With the digest of a binary request.</summary>
    public static ProducerStamp? WithDigestOf(this ProducerStamp? producer, ReadOnlySpan<byte> body) =>
        producer is null ? null : producer with { Digest = NonZero(XxHash3.HashToUInt64(body)) };

    /// <summary>Whether an append that has its digest would write the records that were <paramref name="stored"/> without one.</summary>
    public static bool Repeats(this AppendRequest append, IReadOnlyList<WalRecord> stored, long txnId = 0)
    {
        if (stored[0].Type == WalRecordType.KafkaBatch)
        {
            return append.Kafka is { } batch
                && RecordBatch.First(stored[0].Payload).ComputeDigest() == (batch.Stamp is null ? append.Producer!.Digest : batch.Digest);
        }

        IEnumerable<MessageBody?> sent = append.Messages ?? [];
        var written = stored.Select(record => new MessageBody(record.Payload, record.VChannel, record.Key));
        if (stored[0].Source is not null)
        {
            // Replication by pchannels renames vchannels, and may give the sequence only to the end of an append.
            sent = sent.TakeLast(stored.Count).Select(message => message is null ? null : message with { VChannel = null });
            written = written.Select(message => message with { VChannel = null });
        }

        return Of(sent, txnId) == Of(written, stored[0].TxnId);
    }

    private static long Of(IEnumerable<MessageBody?> messages, long txnId)
    {
        var hash = new XxHash3();
        AddNumber(hash, txnId);
        foreach (var message in messages)
        {
            AddText(hash, message?.VChannel);
            AddText(hash, message?.Key);
            var payload = message?.Payload;
            AddNumber(hash, payload?.Length ?? -1);
            hash.Append(payload.GetValueOrDefault().Span);
        }

        return NonZero(hash.GetCurrentHashAsUInt64());
    }

    private static void AddText(XxHash3 hash, string? text)
    {
        var bytes = text is null ? null : Encoding.UTF8.GetBytes(text);
        AddNumber(hash, bytes?.Length ?? -1);
        hash.Append(bytes.AsSpan());
    }

    private static void AddNumber(XxHash3 hash, long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        hash.Append(bytes);
    }

    private static long NonZero(ulong hash) => (long)hash | 1;
}
