using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Recovery;

namespace Baton.Core.Tests.Recovery;

public sealed class ReplicaStartTests
{
    [Theory]
    [InlineData(1, 11_000, 1)]
    [InlineData(1, 10_500, 51)]
    [InlineData(1, 1_000, 191)]
    [InlineData(195, 1_000, 195)]
    [InlineData(1, 1, 200)]
    [InlineData(201, 1, 201)]
    public void A_replica_starts_where_the_rest_fits_and_gets_at_least_the_last_record(long nextLsn, long bytes, long expected)
    {
        TimeRange[] ranges = [new(1, 100, 1_000, 0, 0, 0), new(101, 200, 10_000, 0, 0, 0)];

        Assert.Equal(expected, ReplicaStart.Find(ranges, new LogEnd(200, 0, []), nextLsn, bytes));
    }

    [Fact]
    public void The_gap_of_a_promotion_has_no_size()
    {
        var end = new LogEnd(LogGap.LsnsPerEpoch + 200, 0, [new EpochStart(1, 100, LogGap.LsnsPerEpoch + 100)]);

        Assert.Equal(end.Lsn - 9, ReplicaStart.Find([new(1, end.Lsn, 2_000, 0, 0, 0)], end, nextLsn: 1, bytes: 100));
    }
}
