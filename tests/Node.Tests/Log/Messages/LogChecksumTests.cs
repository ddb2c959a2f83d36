using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;
using Baton.Node.Log.Readers;
using Baton.Storage.Wal;

namespace Baton.Node.Tests.Log.Messages;

public sealed class LogChecksumTests
{
    private static readonly WalRecord Message = new() { Type = WalRecordType.Message, TimeTick = 5, Key = "k", Payload = "v"u8.ToArray() };

    [Fact]
    public async Task Terms_gaps_and_the_inert_flag_do_not_count()
    {
        var gap = new LogGap(1, []).ToRecord(afterLsn: 1, lsn: 99, timeTick: 0);

        var primary = await OfAsync(new(1, 1, Message), new(100, 1, Message));
        var secondary = await OfAsync(new(1, 7, Message with { IsInert = true }), new(99, 8, gap), new(100, 8, Message));

        Assert.Equal(primary, secondary);
    }

    [Fact]
    public async Task Everything_else_of_a_record_counts()
    {
        WalRecord[] records =
        [
            Message,
            Message with { Payload = "w"u8.ToArray() },
            Message with { Key = "kv", Payload = default },
            Message with { Key = null },
            Message with { Key = "" },
            Message with { Key = null, VChannel = "k" },
            Message with { TimeTick = 6 },
            Message with { Type = WalRecordType.TxnBody },
            Message with { TxnId = 1 },
            Message with { ProducerId = "p" },
            Message with { ProducerSequence = 1 },
        ];

        var all = await Task.WhenAll(records.Select(r => OfAsync(new WalEntry(1, 1, r))).Append(OfAsync(new WalEntry(2, 1, Message))));

        Assert.Distinct(all.Select(c => c.Checksum), StringComparer.Ordinal);
    }

    [Theory]
    [InlineData(LogChecksum.ChunkBytes / 2, 2)]
    [InlineData(0, LogChecksum.ChunkRecords)]
    public async Task A_chunk_is_bounded_and_says_where_it_ends(int payloadBytes, int records)
    {
        var record = Message with { Payload = new byte[payloadBytes] };

        var chunk = await OfAsync([.. Enumerable.Range(1, records + 3).Select(lsn => new WalEntry(lsn, 1, record))]);

        Assert.Equal((records, records, records + 3L), (chunk.Records, (int)chunk.ThroughLsn, chunk.LastLsn));
    }

    private static Task<ChannelChecksum> OfAsync(params WalEntry[] log) =>
        LogChecksum.OfAsync((_, _, _) => ReadAsync(log), 1, log[^1].Lsn, 1, long.MaxValue, keys: null, CancellationToken.None);

    private static async IAsyncEnumerable<WalEntry> ReadAsync(WalEntry[] log)
    {
        await Task.Yield();
        foreach (var entry in log)
        {
            yield return entry;
        }
    }
}
