using Baton.Core.Monitoring.Lag;
using Baton.Core.Pairs.Cdc;

namespace Baton.Core.Tests.Monitoring.Lag;

public sealed class MessageSearchTests
{
    private const long Wide = 1L << 31;

    [Theory]
    [InlineData(5, 6, 11)]
    [InlineData(5, 7, 32)]
    [InlineData(15, 0, 15)]
    [InlineData(15, 1, 32)]
    [InlineData(11, 11, 52)]
    [InlineData(33, -2, 31)]
    [InlineData(31, -1, 10)]
    [InlineData(25, -2, 9)]
    [InlineData(52, -12, 10)]
    public void A_move_counts_the_lsns_outside_the_gaps(long from, long count, long expected) =>
        Assert.Equal(expected, LogTail.Move(from, count, [new(11, 20), new(21, 30), new(41, 50)]));

    // Each word is a record: m is a message, a dot an LSN without one, G a listed gap, and H a hole or a gap that is not listed.
    [Theory]
    [InlineData("m mmm m", 1)]
    [InlineData("mmmm G mm", 3)]
    [InlineData("G G m G H G mm G", 1)]
    [InlineData("mm . ..... . .m..m. H m H .", 1)]
    [InlineData("H m H m H m H m H m H m H m H m H m H m H m H m", 9)]
    public void A_search_passes_exactly_its_count_from_any_position(string layout, long startLsn)
    {
        var (records, gaps) = Parse(layout);
        var messages = records.SelectMany(r => r.Messages).Where(lsn => lsn >= startLsn).ToList();
        foreach (var from in records.SelectMany(r => (long[])[r.FirstLsn, r.FirstLsn + 1, r.LastLsn, r.LastLsn + 2]))
        {
            for (var count = -messages.Count - 1; count <= messages.Count + 1; count++)
            {
                var search = new MessageSearch(from, count, new(startLsn, records[^1].LastLsn), gaps);

                Run(search, records);

                var wanted = messages.Count(lsn => lsn < from) + count;
                var passed = Math.Clamp(wanted, 0, messages.Count);
                var found = messages.Count(lsn => lsn < search.Lsn);
                Assert.Equal((from, count, passed, wanted - passed), (from, count, found, search.Remaining));
            }
        }
    }

    [Fact]
    public void Consecutive_messages_are_read_no_further_than_the_count()
    {
        var (records, gaps) = Parse(string.Join(' ', Enumerable.Repeat("m", 200)));

        Assert.Equal([new(185, 200), new(153, 184), new(151, 152)], Run(new(201, -50, new(1, 200), gaps), records));
    }

    private static List<LsnRange> Run(MessageSearch search, List<SearchedRecord> records)
    {
        var reads = new List<LsnRange>();
        while (search.NextRead is { } read)
        {
            reads.Add(read);
            Assert.InRange(reads.Count, 1, records.Count);
            search.Pass(records.FindAll(r => r.FirstLsn <= read.LastLsn && r.LastLsn >= read.FirstLsn));
        }

        return reads;
    }

    // A listed gap gets no record, as a read returns none of a void tail.
    private static (List<SearchedRecord> Records, List<LsnRange> Gaps) Parse(string layout)
    {
        var (records, gaps, lsn) = (new List<SearchedRecord>(), new List<LsnRange>(), 1L);
        foreach (var word in layout.Split(' '))
        {
            var lastLsn = lsn + (word is "G" or "H" ? Wide : word.Length) - 1;
            if (word == "G")
            {
                gaps.Add(new(lsn, lastLsn));
            }
            else
            {
                records.Add(new(lsn, lastLsn, [.. word.Index().Where(c => c.Item == 'm').Select(c => lsn + c.Index)]));
            }

            lsn = lastLsn + 1;
        }

        return (records, gaps);
    }
}
