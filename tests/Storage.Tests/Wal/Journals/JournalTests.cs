using System.Collections.Concurrent;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Verification;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>Group commit, pacing, flushing and the bounds of a journal.</summary>
public sealed class JournalTests
{
    private readonly ModelWalStorage _model = new();

    [Fact]
    public async Task A_paced_journal_writes_at_once_after_a_quiet_interval_and_then_one_block_per_interval_for_all_channels()
    {
        var storage = new WatchedStorage(_model.Direct());
        await using var node = new JournalNode(storage, new WalOptions { PaceMs = 100 });
        var logs = await Task.WhenAll(Enumerable.Range(0, 50).Select(n => node.OpenAsync($"ch{n}", 1, writesState: false)));

        await logs[0].Append("first").Durable.AtOnceAsync();
        var all = Task.WhenAll(logs.Select(l => l.Append("next").Durable));
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(99));
        Assert.Single(storage.Blocks);
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(1));

        await all.AtOnceAsync();
        Assert.Equal(2, storage.Blocks.Count);
    }

    [Fact]
    public async Task A_hurried_block_waits_half_an_interval_and_the_next_makes_up_for_it()
    {
        var storage = new WatchedStorage(_model.Direct());
        await using var node = new JournalNode(storage, new WalOptions { PaceMs = 100 });
        var log = await node.OpenAsync("ch", 1, writesState: false);
        await log.Append("first").Durable.AtOnceAsync();

        var hurried = log.Append("hurried").Durable;
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(50));
        log.Writer.Hurry();
        await hurried.AtOnceAsync();

        var next = log.Append("next").Durable;
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(149));
        Assert.Equal(2, storage.Blocks.Count);
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(1));
        await next.AtOnceAsync();
    }

    [Fact]
    public async Task The_write_rate_follows_a_steady_load_and_falls_without_one()
    {
        await using var node = new JournalNode(_model.Direct());
        var log = await node.OpenAsync("ch", 1, writesState: false);
        for (var second = 0; second < 90; second++)
        {
            await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
            await log.Append(new string('x', 10_000)).Durable;
        }

        Assert.InRange(node.Store.Budget.JournalBytesPerSecond, 9_500, 11_000);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.InRange(node.Store.Budget.JournalBytesPerSecond, 0, 1_000);
    }

    [Fact]
    public async Task A_full_block_does_not_wait_for_the_interval()
    {
        await using var node = new JournalNode(_model.Direct(), new WalOptions { PaceMs = 1_000, MaxBatchBytes = 1_000 });
        var log = await node.OpenAsync("ch", 1, writesState: false);
        await log.Append("first").Durable;

        await log.Append(new string('x', 1_000)).Durable.AtOnceAsync();

        Assert.Equal(2, log.Writer.LastDurableLsn);
    }

    [Fact]
    public async Task A_quiet_channel_is_flushed_by_age_and_its_records_then_leave_the_journal()
    {
        await using var node = new JournalNode(_model.Direct());
        var log = await node.OpenAsync("ch", 1);
        await log.Append("secret").Durable;
        var first = Assert.Single(await JournalBlobsAsync());

        await TestMachine.AdvanceAsync(3 * TimeSpan.FromMilliseconds(node.Store.Wal.Options.FlushAfterMs));

        Assert.DoesNotContain(first, await JournalBlobsAsync());

        Assert.Equal(0, node.Journal.UnflushedBytes);
        Assert.Equal(1, log.Writer.Unflushed.FlushedLsn);
    }

    [Fact]
    public async Task A_channel_whose_own_log_hangs_is_held_to_a_quarter_of_the_memory_and_the_others_go_on()
    {
        var storage = new WatchedStorage(_model.Direct()) { Hangs = "stuck/" };
        await using var node = new JournalNode(storage, new WalOptions { MaxUnflushedBytes = 1024 * 1024 });
        var (stuck, other) = (await node.OpenAsync("stuck", 1, writesState: false), await node.OpenAsync("other", 1, writesState: false));
        var text = new string('x', 300 * 1024);
        await stuck.Append(text).Durable;

        var parked = stuck.Append(text).Durable;
        for (var n = 0; n < 20; n++)
        {
            await other.Append(text).Durable.AtOnceAsync();
            Assert.InRange(node.Journal.UnflushedBytes, 0, 1024 * 1024);
        }

        await TestMachine.UntilIdleAsync();
        Assert.False(parked.IsCompleted);
        storage.Release();
        await parked.AtOnceAsync();
    }

    [Fact]
    public async Task An_append_that_races_with_the_turn_of_an_idle_channel_does_not_pass_its_memory_limit()
    {
        var storage = new WatchedStorage(_model.Direct()) { Hangs = "stuck" };
        var text = new string('x', 300 * 1024);

        // Only on real threads does one round differ from another.
        for (var round = 0; round < Sampled.Count(20, all: 500); round++)
        {
            await using var node = new JournalNode(storage, new WalOptions { MaxUnflushedBytes = 1024 * 1024 });
            var stuck = await node.OpenAsync($"stuck{round}", 1, writesState: false);
            var other = await node.OpenAsync($"other{round}", 1, writesState: false);
            WalRecord[] records = [WalTestExtensions.Message(text)];

            // The journal gives a channel its next turn right after it has completed a batch.
            await stuck.Writer.Append(records).Durable;
            var parked = stuck.Writer.Append(records).Durable;
            await other.Append("behind it").Durable.AtOnceAsync();

            await TestMachine.UntilIdleAsync();
            Assert.False(parked.IsCompletedSuccessfully, $"round {round}");
        }
    }

    [Fact]
    public async Task A_successor_writes_before_it_has_read_the_backlog_and_flushes_it_with_its_terms()
    {
        await using var first = new JournalNode(_model.Direct());
        var before = await first.OpenAsync("ch", 1);
        await before.Append("old").Durable;
        await first.Current.CheckpointAsync(rolls: true);
        await before.Append("recent").Durable;

        await using var second = new JournalNode(_model.Direct());
        var after = await second.OpenAsync("ch", 2);
        await after.Append("new").Durable;

        Assert.Equal((0, 2), after.Writer.Unflushed.Backlog);
        await Assert.ThrowsAsync<WalFencedException>(() => before.Append("late").Durable);
        await after.Writer.FlushAsync(default);
        var read = new List<(string, long)>();
        await foreach (var entry in second.Store.ReadAsync("ch", 1, long.MaxValue, default))
        {
            read.Add((entry.Record.Text(), entry.Term));
        }

        Assert.Equal([("old", 1), ("recent", 1), ("new", 2)], read);
    }

    [Fact]
    public async Task A_deposed_leader_cannot_acknowledge_a_deletion_that_its_successor_has_not_seen()
    {
        await using var first = new JournalNode(_model.Direct());
        var before = await first.OpenAsync("ch", 1);
        await before.Append("a").Durable;
        await using var second = new JournalNode(_model.Direct());
        await second.OpenAsync("ch", 2);

        await Assert.ThrowsAsync<WalFencedException>(() => before.Writer.GiveUpBelowAsync(new(2, 1), default));
    }

    [Fact]
    public async Task A_deleted_log_leaves_the_journal_of_a_dead_node_and_a_later_log_of_its_name_begins_empty()
    {
        await using (var dead = new JournalNode(_model.Direct()))
        {
            await dead.OpenAsync("ch", 1);
            await (await dead.OpenAsync("ch", 7)).Append("gone").Durable;
        }

        await using var node = new JournalNode(_model.Direct());
        for (var look = 0; look < 2; look++)
        {
            await node.Store.DiscardAsync(_ => Task.FromResult<IReadOnlySet<string>>(new HashSet<string>()), TimeSpan.Zero, default);
        }

        Assert.Empty(await JournalBlobsAsync());
        await Assert.ThrowsAsync<WalTermRefusedException>(() => node.OpenAsync("ch", 7));
        Assert.Empty((await node.OpenAsync("ch", 9)).State.Texts);
    }

    [Fact]
    public async Task A_damaged_journal_keeps_its_channels_closed_and_does_not_keep_the_successors_segments()
    {
        await using (var dead = new JournalNode(_model.Direct()))
        {
            await (await dead.OpenAsync("ch", 1)).Append("a").Durable;
        }

        var damaged = Assert.Single(await JournalBlobsAsync());
        _model.Tamper(damaged, bytes => [.. bytes.SkipLast(1), (byte)~bytes[^1]]);
        await using var node = new JournalNode(_model.Direct());
        await node.OpenAsync("other", 1);

        Assert.Equal(damaged, (await Assert.ThrowsAsync<WalDamagedException>(() => node.OpenAsync("ch", 2))).Segment);
        await Eventually.HoldsAsync(() => node.Store.Directory.Known.Channels["ch"][^1].LastSegment is not null, "the term is closed");
        var verifier = new WalVerifier(_model.Direct(), new WalOptions(), TestMachine.Time);
        var manifests = await verifier.ReadJournalsAsync([(await verifier.ReadManifestAsync("ch", default))!], default);
        Assert.Equal(damaged, Assert.Single((await verifier.VerifyAsync(manifests[0], null, default)).Damages).Segment);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task One_wrong_byte_anywhere_in_a_journal_closes_only_the_channel_whose_batch_it_is_in()
    {
        string[] channels = ["p-0", "p-1", "idle"];
        var (closed, batchBytes) = (0, WalBatchCodec.Encode(1, [WalTestExtensions.Message("p-0")]).Length);
        for (int at = 0, length = 1; at < length; at++)
        {
            var model = new ModelWalStorage();
            await using var dead = new JournalNode(model.Direct());
            foreach (var channel in channels)
            {
                var log = await dead.OpenAsync(channel, 1);
                await (channel == "idle" ? Task.CompletedTask : log.Append(channel).Durable);
            }

            model.Tamper(JournalFormat.Segment(1).BlobName(JournalFormat.NameOf(1)), bytes =>
            {
                (length, bytes[at]) = (bytes.Length, (byte)(bytes[at] ^ 1));
                return bytes;
            });
            await using var node = new JournalNode(model.Direct());
            foreach (var channel in channels)
            {
                try
                {
                    Assert.Equal(channel == "idle" ? "" : channel, string.Concat((await node.OpenAsync(channel, 2)).State.Texts));
                }
                catch (WalDamagedException damage)
                {
                    Assert.Equal((channel, 1L, (long?)1), (damage.Channel, damage.FirstMissingLsn, damage.LastMissingLsn));
                    closed++;
                }
            }
        }

        Assert.Equal(2 * batchBytes, closed);
    }

    [Fact]
    public async Task A_leader_that_finds_its_journal_deleted_flushes_from_memory()
    {
        await using var first = new JournalNode(_model.Direct());
        var log = await first.OpenAsync("ch", 1);
        await log.Append("a").Durable;
        await _model.Direct().Segments.DeleteAsync(Assert.Single(await JournalBlobsAsync()), default);
        await log.Append("b").Durable;

        first.Current.NeedsPlan.Set();
        await TestMachine.UntilIdleAsync();
        Assert.True(first.Store.Directory.Known.Channels["ch"][0].FirstSegment > 1);

        await using var second = new JournalNode(_model.Direct());
        Assert.Equal(["a", "b"], await TextsAsync(second, 1));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_leader_whose_open_segment_is_deleted_goes_on_and_reports_what_it_held(int held)
    {
        await using var node = new JournalNode(_model.Direct());
        var log = await node.OpenAsync("ch", 1);
        await Task.WhenAll(Enumerable.Range(0, held).Select(_ => log.Append("lost").Durable));
        await log.Writer.FlushAsync(default);
        await _model.Direct().Segments.DeleteAsync(log.Writer.Manifest.Tail!.BlobName("ch"), default);

        await log.Append("next").Durable;
        await log.Writer.FlushAsync(default);

        Assert.Equal(["next"], await TextsAsync(node, held + 1));
        Assert.Equal(held, node.Store.ReadFailures.Of("ch")?.Lsn ?? 0);
    }

    private static async Task<List<string>> TextsAsync(JournalNode node, long fromLsn)
    {
        var texts = new List<string>();
        await foreach (var entry in node.Store.ReadAsync("ch", fromLsn, long.MaxValue, default))
        {
            texts.Add(entry.Record.Text());
        }

        return texts;
    }

    private Task<IReadOnlyList<string>> JournalBlobsAsync() => _model.Direct().Segments.ListAsync(JournalFormat.Folder, default);

    private sealed class WatchedStorage(IWalStorage inner) : InterceptedStorage(inner)
    {
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<int> Blocks { get; } = new();

        /// <summary>Appends to blobs with this prefix wait for <see cref="Release"/>.</summary>
        public string? Hangs { get; init; }

        public void Release() => _released.SetResult();

        public override async Task<AppendOutcome> AppendAsync(
            string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
        {
            if (IsJournal(blob) && position > 0)
            {
                Blocks.Enqueue(block.Length);
            }

            var hangs = Hangs is not null && blob.StartsWith(Hangs, StringComparison.Ordinal);
            await (hangs ? _released.Task.WaitAsync(cancellationToken) : Task.CompletedTask);
            return await base.AppendAsync(blob, position, block, cancellationToken);
        }
    }
}
