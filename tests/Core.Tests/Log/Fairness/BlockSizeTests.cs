using Baton.Core.Log.Fairness;

namespace Baton.Core.Tests.Log.Fairness;

public sealed class BlockSizeTests
{
    [Theory]
    [InlineData(10, 8, 900_000)]
    [InlineData(50, 8, 2_000_000)]
    [InlineData(200, 8, int.MaxValue)]
    [InlineData(10, 48, 3_000_000)]
    [InlineData(10, 64, int.MaxValue)]
    public void A_short_block_holds_what_storage_takes_in_an_interval_and_grows_with_the_backlog(int mbPerSecond, int backlogMb, int bytes)
    {
        var size = new BlockSize();
        size.Appended(1_000_000, TimeSpan.FromSeconds(1) / mbPerSecond);
        size.Appended(100, TimeSpan.FromSeconds(1));

        var next = size.Next([("light", 1), ("bulk", backlogMb * 1_000_000L)], TimeSpan.FromMilliseconds(40), fullBytes: 4_000_000);

        Assert.InRange(next, bytes - 1, bytes);
    }

    [Fact]
    public void Storage_that_is_slow_to_respond_gets_full_blocks_beside_a_light_topic()
    {
        var size = new BlockSize();
        size.Appended(1_000_000, TimeSpan.FromSeconds(1));

        Assert.Equal(int.MaxValue, size.Next([("light", 1), ("bulk", 8_000_000)], TimeSpan.FromMilliseconds(40), fullBytes: 4_000_000));
    }
}
