using Baton.Storage.Wal;
using static Baton.Storage.Tests.Cache.CachingLeader;

namespace Baton.Storage.Tests.Cache;

/// <summary>A new leader finds any LSN with under 8 MiB of reads. These logs have no time index, and the leaders no cache.</summary>
public sealed class SeekTests
{
    private readonly ModelWalStorage _model = new();

    [Theory]
    [InlineData(16)]
    [ExtraData(256)]
    public async Task In_sealed_and_open_segments_after_several_failovers(int segmentMiB)
    {
        await using (var first = new CachingLeader(_model, 0, new WalOptions { MaxSegmentBytes = segmentMiB * MiB }))
        {
            var log = await first.OpenAsync(1);
            await FillAsync(4 * segmentMiB, 256 * KiB, log);
            await log.RollAsync();
            await FillAsync(60, 256 * KiB, log);
            await log.FlushAsync(default);
            await first.Node.Current.CheckpointAsync(rolls: true);
        }

        // The second leader only passes the open segment's places on. The fourth seals it, and the fifth has them from the manifest.
        for (var term = 2; term <= 5; term++)
        {
            await using var node = new CachingLeader(_model, 0);
            var log = await node.OpenAsync(term);
            await (term == 2 ? Task.CompletedTask : term == 4 ? log.FlushAsync(default) : SeekAsync(node, log.LastDurableLsn, step: 13));
            await node.Node.Current.CheckpointAsync(rolls: false);
        }
    }

    [Fact]
    public async Task In_a_log_that_was_compacted_after_the_last_checkpoint()
    {
        await using var first = new CachingLeader(_model, 0);
        var log = await first.OpenAsync(1);
        await FillAsync(64, 1, log);
        await CompactAsync(log, 256 * KiB);

        await using var second = new CachingLeader(_model, 0);
        await second.OpenAsync(2);

        await SeekAsync(second, 64, step: 13);
    }

    [Fact]
    public async Task In_records_that_only_the_journals_of_two_earlier_leaders_have()
    {
        for (var term = 1; term <= 2; term++)
        {
            await using var node = new CachingLeader(_model, 0);
            var logs = await node.OpenAllAsync(term, 10);
            await FillAsync(16, 64 * KiB, logs);
            await node.Node.Current.CheckpointAsync(rolls: false);
            await FillAsync(4, 64 * KiB, logs);
        }

        await using var third = new CachingLeader(_model, 0);
        var log = await third.OpenAsync(3);

        await SeekAsync(third, 36, step: 3);
        Assert.Equal((0, 37), log.Unflushed.Backlog);
        Assert.InRange(log.LastLsnNear(1), 1, 5);
    }

    [Fact]
    public async Task In_records_that_were_flushed_and_left_the_journal_after_the_last_checkpoint()
    {
        await using var first = new CachingLeader(_model, 0);
        var logs = await first.OpenAllAsync(1, 10);
        await FillAsync(16, 64 * KiB, logs);
        await first.Node.Current.CheckpointAsync(rolls: true);
        await logs[0].FlushAsync(default);
        await first.Node.Current.TrimAsync(checkpoint: null);

        await using var second = new CachingLeader(_model, 0);
        var log = (await second.OpenAllAsync(2, 10))[0];

        await SeekAsync(second, 16, step: 5);
        Assert.NotNull(log.Unflushed.Backlog);
    }

    // Backwards, so that no seek gains by the places that an earlier one has seen.
    private static async Task SeekAsync(CachingLeader node, long lastLsn, int step)
    {
        var most = 0L;
        for (var lsn = lastLsn - 1; lsn > 0; lsn -= step)
        {
            most = Math.Max(most, (await node.CountAsync(() => node.FetchAsync(lsn, 1))).Bytes);
        }

        Assert.InRange(most, 1, (8 * MiB) - 1);
    }
}
