using Baton.Core.Monitoring.Overview;

namespace Baton.Core.Tests.Monitoring;

public sealed class WriteCountsTests
{
    [Theory]
    [InlineData(new long[] { 1_000, 1_000, 1_002 }, 999, new long[] { 0, 2, 0, 1, 0 })]
    [InlineData(new long[] { 1_000, 1_060 }, 1_000, new long[] { 1, 0 })]
    [InlineData(new long[] { 1_000, 1_062 }, 1_061, new long[] { 0, 1 })]
    [InlineData(new long[] { 1_000, 1_063 }, 1_062, new long[] { 0, 1 })]
    [InlineData(new long[] { 1_000 }, 1_061, new long[] { 0, 0, 0 })]
    [InlineData(new long[] { 1_000, 1_002, 1_001 }, 1_000, new long[] { 1, 1, 0 })]
    [InlineData(new long[] { 1_000, 1_002, 1_001 }, 940, new long[] { 0 })]
    [InlineData(new long[] { 9_000, 1_000 }, 999, new long[] { 0, 1, 0 })]
    public void A_write_counts_in_its_own_step_and_never_in_a_later_use_of_its_slot(long[] writes, long firstStep, long[] expected)
    {
        var counts = new WriteCounts();
        foreach (var step in writes)
        {
            counts.Add(step, messages: 1, bytes: 10);
        }

        var (messages, bytes) = (new long[expected.Length], new long[expected.Length]);
        counts.AddTo(firstStep, messages, bytes);

        Assert.Equal(expected, messages);
        Assert.Equal(expected.Select(count => count * 10), bytes);
    }
}
