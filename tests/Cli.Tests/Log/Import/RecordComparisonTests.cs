extern alias cli;

using System.Text;
using Baton.Kafka.Records;
using cli::Baton.Cli.Log.Import;

namespace Baton.Cli.Tests.Log.Import;

public sealed class RecordComparisonTests
{
    /// <summary>A word is the record at the next offset: <c>a=1</c>, a tombstone <c>a</c>, or <c>-</c> for none.</summary>
    [Theory]
    [InlineData("a=1 b=2", "a=1 b=2", false, false, null)]
    [InlineData("a=1 a=2", "- a=2", true, false, "offset 0 is only at the source")]
    [InlineData("- a=2", "a=1 a=2", false, false, "offset 0 is only in Baton")]
    [InlineData("- a=2", "a=1 a=2", true, false, null)]
    [InlineData("a=1 - a=3", "- a=2 a=3", true, true, null)]
    [InlineData("- - b=1", "a=1 a b=1", true, false, null)]
    [InlineData("- - b=1", "a=1 - b=1", true, false, "offset 0 is only in Baton, and no later record has its key")]
    [InlineData("a=1 a=2 b=1", "- - b=1", true, true, "offset 1 is only at the source, and no later record has its key")]
    [InlineData("a=1 a=2", "a=9 a=2", true, true, "offset 0 differs in its value")]
    [InlineData("a=", "a", false, false, "offset 0 differs in its value")]
    [InlineData("a=1", "b=1", false, false, "offset 0 differs in its key")]
    public void Only_compaction_explains_a_missing_record(
        string source, string baton, bool sourceCompacts, bool batonCompacts, string? first)
    {
        var comparison = new RecordComparison(sourceCompacts, batonCompacts);

        foreach (var (ofSource, ofBaton) in RecordsOf(source).Zip(RecordsOf(baton)).Where(pair => (pair.First ?? pair.Second) is not null))
        {
            comparison.Add(ofSource, ofBaton);
        }

        comparison.Finish(start: 0);
        Assert.Equal(first, comparison.FirstDifference);
    }

    [Fact]
    public void Timestamps_and_headers_are_compared()
    {
        var record = new KafkaRecord(0, 5, null, null, [new("h", null), new("i", null)]);
        KafkaRecord[] copies =
        [
            record with { Timestamp = 6 },
            record with { Headers = [new("i", null), new("h", null)] },
            record with { Headers = [new("h", null), new("i", Array.Empty<byte>())] },
            record with { Headers = [new("h", null)] },
            record,
        ];
        var comparison = new RecordComparison(sourceCompacts: true, batonCompacts: true);

        Array.ForEach(copies, copy => comparison.Add(record, copy));

        Assert.Equal((4, 1), (comparison.Differences, comparison.Equal));
    }

    private static IEnumerable<KafkaRecord?> RecordsOf(string log) => log.Split(' ').Select(KafkaRecord? (word, offset) =>
    {
        var parts = word.Split('=').Select(part => (ReadOnlyMemory<byte>?)Encoding.UTF8.GetBytes(part)).ToList();
        return word == "-" ? null : new KafkaRecord(offset, 0, parts[0], parts.ElementAtOrDefault(1), []);
    });
}
