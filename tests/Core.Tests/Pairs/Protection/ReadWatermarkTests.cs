using Baton.Core.Pairs.Protection;

namespace Baton.Core.Tests.Pairs.Protection;

public sealed class ReadWatermarkTests
{
    [Fact]
    public void A_new_leader_has_none_until_its_log_is_safe_and_then_it_never_goes_back()
    {
        var watermark = new ReadWatermark(10, 7);

        Assert.Null(watermark.Advance(9));
        Assert.Equal((10L, 7L), watermark.Advance(10));
        Assert.Equal((10L, 7L), watermark.Advance(0));
    }

    [Theory]
    [InlineData(ReadWatermark.Capacity, true)]
    [InlineData(20 * ReadWatermark.Capacity, false)]
    public void The_stable_LSN_is_that_of_the_log_at_the_watermark_or_lower_if_too_many_ends_wait(int records, bool isExact)
    {
        var (watermark, random, open) = (new ReadWatermark(0, 0), new Random(1), new Dictionary<int, long>());
        List<long> stable = [0];
        for (var lsn = 1L; lsn <= records; lsn++)
        {
            if (random.Next(4) is > 0 and var producer && !open.Remove(producer))
            {
                open[producer] = lsn;
            }

            stable.Add(open.Values.Append(lsn + 1).Min() - 1);
            watermark.Appended(lsn, stable[^1]);
        }

        var shown = stable.Select((_, lsn) => watermark.Advance(lsn)!.Value.StableLsn).ToList();

        Assert.Equal((isExact, stable[^1]), (shown.SequenceEqual(stable), shown[^1]));
        Assert.DoesNotContain(shown.Zip(stable), pair => pair.First > pair.Second);
    }
}
