using Baton.Storage.Tests.Wal.Interleaving;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalReads;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>The table of <see cref="JournalStandby"/>: it saves work, and changes no result.</summary>
public sealed class JournalStandbyTests
{
    private readonly ModelWalStorage _model = new();
    private int _written;

    [Fact]
    public async Task A_takeover_continues_the_standby_s_state_and_reads_only_the_blocks_after_the_checkpoint()
    {
        var storage = new CountedReads(_model.Direct());
        await using JournalNode leader = new(_model.Direct()), next = new(storage);
        var log = await leader.OpenAsync("ch", 1);
        await WriteAsync(leader, log, 30);
        await RefreshAsync(next, term: 1);
        var (standby, readsBefore) = (Assert.Single(next.Journal.Standby.Logs), storage.Reads);
        await RefreshAsync(next, term: 1);

        var taken = await next.OpenAsync("ch", 2);

        Assert.Same(standby.Replay.Target, taken.State);
        Assert.InRange(standby.LastLsn, 1, 29);
        Assert.Equal(log.State.Texts, taken.State.Texts);
        Assert.Equal(readsBefore + 1, storage.Reads);
        Assert.Empty(next.Journal.Standby.Logs);
    }

    [Fact]
    public async Task A_standby_that_is_ahead_of_a_late_checkpoint_row_applies_no_record_twice()
    {
        await using JournalNode leader = new(_model.Direct()), next = new(_model.Direct());
        var (log, rows) = (await leader.OpenAsync("ch", 1), _model.Direct().Checkpoints);
        await WriteAsync(leader, log, 30);
        var older = await rows.ReadAsync(1, default);
        await WriteAsync(leader, log, 24);
        await RefreshAsync(next, term: 1);
        var standby = Assert.Single(next.Journal.Standby.Logs);
        await rows.WriteAsync(1, older, default);

        var taken = await next.OpenAsync("ch", 2);

        Assert.Same(standby.Replay.Target, taken.State);
        Assert.Equal(log.State.Texts, taken.State.Texts);
    }

    [Fact]
    public async Task A_state_that_failed_half_way_through_a_refresh_is_not_used()
    {
        await using JournalNode leader = new(_model.Direct()), next = new(_model.Direct());
        var (log, broken) = (await leader.OpenAsync("ch", 1), new LogState());
        await WriteAsync(leader, log, 30);
        var replay = broken.Replay with
        {
            OnOutline = (term, outline) => broken.Replay.OnOutline!(broken.Texts.Count < 35 ? term : throw new IOException(), outline),
        };
        await next.Journal.Standby.RefreshAsync(At(1), _ => replay, default);
        await WriteAsync(leader, log, 24);
        await Assert.ThrowsAsync<IOException>(() => RefreshAsync(next, term: 1));

        var taken = await next.OpenAsync("ch", 2);

        Assert.NotSame(broken, taken.State);
        Assert.Equal(log.State.Texts, taken.State.Texts);
    }

    [Fact]
    public async Task It_keeps_nothing_beyond_its_memory_or_of_a_channel_that_it_no_longer_follows()
    {
        await using JournalNode leader = new(_model.Direct()), next = new(_model.Direct());
        await using var small = new JournalNode(_model.Direct(), new WalOptions { MaxScannedBytes = 100 });
        await WriteAsync(leader, await leader.OpenAsync("ch", 1), 30);
        await RefreshAsync(next, term: 1);
        Assert.NotEmpty(next.Journal.Standby.Logs);

        await RefreshAsync(small, term: 1);
        await RefreshAsync(next, term: 2);

        Assert.Empty(small.Journal.Standby.Logs.Concat(next.Journal.Standby.Logs));
        Assert.True(small.Journal.Standby.Shortage is { Channels: 1, NeededBytes: > 100, MaxBytes: 100 });
        await RefreshAsync(small, term: 2);
        Assert.Null(small.Journal.Standby.Shortage);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task However_stale_the_standbys_are_every_leader_has_the_whole_log(int run)
    {
        var random = new Random(Seeds.First + run);
        await using JournalNode a = new(_model.Direct()), b = new(_model.Direct()), c = new(_model.Direct());
        var (nodes, leader, log, continued) = (new[] { a, b, c }, a, await a.OpenAsync("ch", 1), 0);
        for (var term = 1; term <= 60; term++)
        {
            for (var step = random.Next(8); step > 0; step--)
            {
                await WriteAsync(leader, log, random.Next(30));
                await (random.Next(10) switch
                {
                    0 => log.Writer.FlushAsync(default),
                    1 => leader.Current.CheckpointAsync(rolls: random.Next(2) == 0),
                    _ => RefreshAsync(nodes[random.Next(nodes.Length)], term),
                });
            }

            leader = nodes[random.Next(nodes.Length)];
            var (texts, standby) = (log.State.Texts, leader.Journal.Standby.Logs.SingleOrDefault());
            log = await leader.OpenAsync("ch", term + 1, writesState: random.Next(4) > 0);

            continued += standby?.Replay.Target == log.State ? 1 : 0;
            Assert.Equal(texts, log.State.Texts);
            Assert.Equal(texts.Count, log.Writer.LastDurableLsn);
        }

        Assert.Equal(log.State.Texts, await leader.Store.ReadTextsAsync("ch"));
        Assert.InRange(continued, 1, 59);
    }

    private static Dictionary<string, long> At(long term) => new(StringComparer.Ordinal) { ["ch"] = term };

    private static Task RefreshAsync(JournalNode node, long term) =>
        node.Journal.Standby.RefreshAsync(At(term), _ => new LogState().Replay, default);

    private async Task WriteAsync(JournalNode leader, LedLog log, int blocks)
    {
        for (var block = 0; block < blocks; block++)
        {
            await log.Append($"{_written++}").Durable;
        }

        await leader.Journal.Current!.Checkpoints.Published;
    }

    private sealed class CountedReads(IWalStorage inner) : InterceptedStorage(inner)
    {
        private int _reads;

        public int Reads => _reads;

        public override Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _reads);
            return base.ReadAsync(blob, offset, target, cancellationToken);
        }
    }
}
