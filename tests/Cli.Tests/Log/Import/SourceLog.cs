extern alias cli;

using System.Buffers.Binary;
using System.Globalization;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using cli::Baton.Cli.Kafka;

namespace Baton.Cli.Tests.Log.Import;

/// <summary>Fetch responses with batches as Kafka stores them. A Baton source would hide aborted batches and their markers.</summary>
internal static class SourceLog
{
    public const int Epoch = 7;

    private const short Transactional = 0x10, Control = 0x20;

    public static SourcePartition Partition { get; } = new("orders", 0);

    /// <summary>A response without an error.</summary>
    /// <param name="batches">
    /// Each is <c>first-last</c>, or one offset, and then a kind: none for plain, <c>t1</c> for a transaction of producer 1, <c>c1</c> and
    /// <c>a1</c> for its commit and abort marker, <c>e1</c> for a marker that compaction has emptied, <c>old</c> and <c>huge</c>.
    /// </param>
    /// <param name="aborted">Each is <c>producer@offset</c>.</param>
    public static SourceRecords Fetched(string batches, string aborted = "") => new(
        Partition,
        KafkaError.None,
        Words(batches).SelectMany(BatchOf).ToArray(),
        [.. Words(aborted).Select(word => word.Split('@')).Select(parts => new AbortedTransaction(Number(parts[0]), Number(parts[1])))],
        HighWatermark: 100,
        LastStableOffset: 90,
        LogStartOffset: 0,
        TruncatedAt: null);

    private static byte[] BatchOf(string word)
    {
        var (offsets, kind) = (word.Split(':')[0].Split('-').Select(Number).Distinct(), word.Split(':').ElementAtOrDefault(1) ?? "");
        byte[] key = [0, 0, 0, kind.StartsWith('c') ? (byte)1 : (byte)0];
        var value = new byte[kind == "huge" ? 6_000_000 : 6];
        var batch = RecordBatch.Of([.. offsets.Select(offset => new KafkaRecord(offset, 0, key, value, []))]);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(12), Epoch);
        batch[16] = kind == "old" ? (byte)1 : (byte)2;
        if (kind is [var type, var producer])
        {
            BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(21), type == 't' ? Transactional : (short)(Transactional | Control));
            BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(43), producer - '0');
        }

        if (kind.StartsWith('e'))
        {
            batch = batch[..RecordBatch.HeaderBytes];
            BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), RecordBatch.HeaderBytes - 12);
            BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(57), 0);
        }

        return batch;
    }

    private static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
