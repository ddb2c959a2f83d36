using System.Buffers.Binary;
using Baton.Node.Log.Partitions.Compaction;

namespace Baton.Node.Tests.Log.Compaction;

public sealed class KeyOffsetsTests
{
    private const int Keys = 200_000;
    private const long FirstLsn = 1L << 40;

    private readonly byte[] _key = new byte[sizeof(int)];

    [Theory, Tier(Tier.Gate)]
    [InlineData(1)]
    [InlineData(Keys)]
    public void Each_key_has_its_own_last_lsn_even_if_there_are_more_than_expected(int expected)
    {
        var table = Filled(expected);

        Assert.Equal(Keys, table.Count);
        Assert.DoesNotContain(
            Enumerable.Range(0, Keys),
            n => !table.IsReplaced(null, Key(n), FirstLsn + n - 1) || table.IsReplaced(null, Key(n), FirstLsn + n)
                || table.IsReplaced(null, Key(Keys + n), 1) || table.IsReplaced("other", Key(n), 1));
    }

    [Fact]
    public void A_key_takes_at_most_24_bytes_including_the_growth_of_the_table()
    {
        var before = GC.GetAllocatedBytesForCurrentThread();

        Filled(Keys);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 1, 24 * Keys);
    }

    [Fact]
    public void An_lsn_that_does_not_fit_a_slot_is_left_to_the_next_pass()
    {
        var table = new KeyOffsets(10);
        Assert.True(table.Reaches(FirstLsn));

        table.Put(null, Key(0), FirstLsn);

        Assert.True(table.Reaches(FirstLsn + int.MaxValue));
        Assert.False(table.Reaches(FirstLsn + uint.MaxValue));
    }

    private KeyOffsets Filled(int expected)
    {
        var table = new KeyOffsets(expected);
        for (var n = 0; n < Keys; n++)
        {
            table.Put(null, Key(n), FirstLsn + n);
        }

        return table;
    }

    private byte[] Key(int n)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_key, n);
        return _key;
    }
}
