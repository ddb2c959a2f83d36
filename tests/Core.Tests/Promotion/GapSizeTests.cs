using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Tests.Log.Channels;

namespace Baton.Core.Tests.Promotion;

/// <summary>Small gaps, large gaps and jumps.</summary>
public sealed class GapSizeTests
{
    private const long Span = SmallGap.Span, Large = LogGap.LsnsPerEpoch;

    [Theory]
    [InlineData(SyncPhase.Off, 0, GapStep.Append)]
    [InlineData(SyncPhase.On, Span - 1, GapStep.Wait)]
    [InlineData(SyncPhase.On, Span, GapStep.Append)]
    [InlineData(SyncPhase.Ending, 0, GapStep.Wait)]
    [InlineData(SyncPhase.Unconfirmed, Span - 1, GapStep.Jump)]
    [InlineData(SyncPhase.Unconfirmed, Span, GapStep.Append)]
    [InlineData(SyncPhase.Unlisted, 0, GapStep.Append)]
    public void A_leader_enters_a_span_only_if_the_secondary_is_in_the_one_before(SyncPhase phase, long ackedLsn, GapStep step) =>
        Assert.Equal(step, new SmallGapBound().Next(new(phase), (2 * Span) - 1, 2 * Span, ackedLsn));

    [Theory]
    [InlineData(7, 0, GapStep.Append)]
    [InlineData(8, 0, GapStep.Jump)]
    [InlineData(7, SmallGapBound.JumpLsns, GapStep.Jump)]
    public void One_jump_serves_one_outage_until_the_secondary_has_it(long fenceId, long ackedLsn, GapStep step)
    {
        var (bound, lsn) = (new SmallGapBound(), SmallGapBound.JumpLsns + (5 * Span));
        bound.Jumped(new(SyncPhase.Unconfirmed, 7), SmallGapBound.JumpLsns);

        Assert.Equal(step, bound.Next(new(SyncPhase.Unconfirmed, fenceId), lsn - 1, lsn, ackedLsn));
    }

    [Fact]
    public void A_secondary_that_has_a_jump_gets_a_large_gap()
    {
        var log = new ListLog("b", "t");
        log.Put(log.Machine.PrepareJump());

        Assert.Equal(SmallGapBound.JumpLsns + Large, log.Machine.PrepareEpoch(1, isSmall: true)!.DurableLsn);
    }

    [Fact]
    public void A_gap_that_counts_from_the_primarys_end_keeps_the_epochs_in_order_and_allows_the_failback()
    {
        var (primary, behind) = (new LogEnd((20 * Large) + 7, 0, []), new LogEnd(5, 0, []));

        var lsn = behind.LargeGapEnd(1, primary.BaseLsnFor(behind));
        var promoted = new LogEnd(lsn, 0, [new(1, behind.Lsn, lsn)]);

        Assert.Equal(21 * Large, lsn);
        Assert.Equal(22 * Large, behind.LargeGapEnd(2, promoted.BaseLsnFor(behind)));
        Assert.Equal(((28 * Large) + 7, 29 * Large), (primary.LargeGapEnd(8), promoted.LargeGapEnd(9)));
        Assert.Equal(ShipmentStep.Send, ShipmentPlan.Of(promoted, 1, primary).Step);
        Assert.Equal(0, primary.BaseLsnFor(primary with { Lsn = primary.Lsn - 1_000 }));
    }

    [Fact]
    public void The_smallest_gap_ages_with_the_message_behind_it()
    {
        var (index, lsn) = (new TimeIndex(), SmallGap.EndAfter(Span - 1));

        index.Add(new(Span, lsn, 100, 0, 0, TimeIndex.NoTimestamp));
        index.Add(new(lsn + 1, lsn + 1, 100, 9_000, 9_000, 9_000));

        Assert.Equal(9_000, Assert.Single(index.Ranges).FirstAppendMs);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    public void Clusters_that_replace_each_other_without_a_failback_each_begin_beyond_the_other(long lossless)
    {
        var (ahead, behind) = (new ListLog("b", "t"), new ListLog("a", "t"));
        ahead.Put(ahead.Machine.PrepareEpoch(lossless, isSmall: true)!);

        for (var turn = 0; turn < 6; turn++)
        {
            behind.Put(behind.Machine.PrepareEpoch(behind.Machine.Epoch + MirrorState.MaxClusters)!);

            Assert.InRange(behind.Machine.LastLsn - ahead.Machine.LastLsn, Large - (2 * Span), MirrorState.MaxClusters * Large);
            (ahead, behind) = (behind, ahead);
        }
    }
}
