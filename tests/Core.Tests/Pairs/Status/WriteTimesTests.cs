using Baton.Core.Pairs.Status;

namespace Baton.Core.Tests.Pairs.Status;

public sealed class WriteTimesTests
{
    private readonly WriteTimes _times = new(Ms(1_000), openedLsn: 9);

    [Fact]
    public void A_record_has_the_time_of_its_write_and_an_older_one_that_of_the_opening()
    {
        _times.Add(10, 19, Ms(2_000));
        _times.Add(20, 20, Ms(3_000));

        Assert.Equal((Ms(1_000), Ms(2_000), Ms(2_000), Ms(3_000)), (_times.Of(9), _times.Of(10), _times.Of(19), _times.Of(20)));
    }

    [Fact]
    public void A_record_that_was_not_added_yet_does_not_take_the_time_of_the_write_before_it()
    {
        Assert.Null(_times.Of(10));
        _times.Add(10, 19, Ms(2_000));
        Assert.Null(_times.Of(20));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(1_000)]
    public void After_many_writes_no_record_seems_younger_than_it_is_nor_much_older(int everyMs)
    {
        const int Writes = 10_000;
        for (var lsn = 1; lsn <= Writes; lsn++)
        {
            _times.Add(lsn, lsn, Ms(1_000 + (lsn * everyMs)));
        }

        Every.Item(Enumerable.Range(1, Writes), lsn =>
        {
            var (writtenAt, age) = (Ms(1_000 + (lsn * everyMs)), Ms((Writes - lsn) * everyMs));
            Assert.InRange(_times.Of(lsn)!.Value, writtenAt - (age / 2) - Ms(10), writtenAt);
        });
    }

    private static TimeSpan Ms(long ms) => TimeSpan.FromMilliseconds(ms);
}
