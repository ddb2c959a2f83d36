using Baton.Storage.Wal;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Repair;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Verification;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>Readers that do not lead the channels of a journal which is larger than their memory.</summary>
public sealed class JournalSurveyTests : IAsyncLifetime
{
    private static readonly long[] AllLsns = [.. Enumerable.Range(1, LongJournal.Batches).Select(n => (long)n)];

    private LongJournal _storage = null!;
    private JournalNode _leader = null!;
    private WalStore _reader = null!;

    public async ValueTask InitializeAsync()
    {
        (_storage, _leader) = await LongJournal.WriteAsync(writesStates: true);
        _reader = TestWalStore.On(_storage, LongJournal.SmallMemory);
    }

    public async ValueTask DisposeAsync() => await _leader.DisposeAsync();

    [Theory]
    [InlineData(null)]
    [InlineData(5L)]
    public async Task A_repair_scan_keeps_no_long_journal_and_its_channels_share_a_second_pass(long? lostSegment)
    {
        await (lostSegment is { } lost ? DeleteSegmentAsync(lost) : Task.CompletedTask);
        using var slots = new SemaphoreSlim(2);
        var open = await _reader.Damaged.ReadRemainsAsync(LongJournal.Channels, slots, default);
        _storage.Reset();
        var (allStarted, toStart) = (HoldJournal(), LongJournal.Channels.Length);

        await Task.WhenAll(LongJournal.Channels.Select(async channel =>
        {
            await slots.WaitAsync();
            var remains = (await open(channel))!;
            var reading = LsnsAsync(remains);
            if (Interlocked.Decrement(ref toStart) == 0)
            {
                allStarted.SetResult();
            }

            Assert.Equal(AllLsns.Where(lsn => lsn != lostSegment), await reading);
            Assert.Equal(lostSegment is not null, remains.Parts[^1].IsDamaged);
            slots.Release();
        })).AtOnceAsync();

        AssertReadAgainOnce();
        Assert.InRange(_storage.MostHeldBytes, 1, 0.75 * LongJournal.Bytes);
    }

    [Fact]
    public async Task A_leaders_repair_scan_does_not_read_the_journal_again_for_what_it_has_flushed()
    {
        var storage = LongJournal.Empty();
        await using var leader = new JournalNode(storage, LongJournal.SmallMemory);
        var log = await leader.OpenAsync("ch", 1);
        for (var n = 0; n < LongJournal.Batches; n++)
        {
            await log.Append(new string('x', LongJournal.BatchBytes)).Durable;
        }

        await log.Writer.FlushAsync(default);
        await log.Append("unflushed").Durable;
        var remains = (await (await leader.Store.Damaged.ReadRemainsAsync(["ch"], null, default))("ch"))!;
        storage.Reset();

        Assert.Equal([.. AllLsns, LongJournal.Batches + 1], await LsnsAsync(remains));
        Assert.Equal(0, storage.ReadBytes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Damage_inside_an_open_segment_loses_nothing_that_the_journal_still_has(bool scansAtLeader)
    {
        var model = new ModelWalStorage();
        await using var leader = new JournalNode(model.Direct(), LongJournal.SmallMemory);
        var log = await leader.OpenAsync("ch", 1);
        for (var n = 0; n < LongJournal.Batches; n++)
        {
            await log.Append(new string('x', 1_000)).Durable;
        }

        await log.Writer.FlushAsync(default);
        model.Tamper(log.Writer.Manifest.Tail!.BlobName("ch"), bytes => [.. bytes[..5_500], .. new byte[40], .. bytes[5_540..]]);
        var store = scansAtLeader ? leader.Store : TestWalStore.On(model.Direct(), LongJournal.SmallMemory);

        var remains = (await (await store.Damaged.ReadRemainsAsync(["ch"], null, default))("ch"))!;

        Assert.Equal(AllLsns, await LsnsAsync(remains));
        Assert.True(remains.Parts[^1].IsDamaged);
    }

    [Fact]
    public async Task A_verification_keeps_no_long_journal_and_its_channels_share_a_second_pass()
    {
        var verifier = new WalVerifier(_storage, LongJournal.SmallMemory, TestMachine.Time);
        var manifests = await verifier.ReadJournalsAsync(await _storage.ReadManifestsAsync(LongJournal.Channels, default), default);
        _storage.Reset();
        var allStarted = HoldJournal();

        var verifying = Task.WhenAll(manifests.Select(m => verifier.VerifyAsync(m, null, default)));
        allStarted.SetResult();
        var found = await verifying;

        Every.Item(found, log => Assert.Equal((true, (long)LongJournal.Batches), (log.Clean, log.Records)));
        AssertReadAgainOnce();
    }

    [Fact]
    public async Task A_rewrite_reads_a_long_tail_again_and_keeps_all_of_it()
    {
        var rewrite = await _reader.BeginRewriteAsync("p0", 2);
        _storage.Reset();

        await CopyAsync(rewrite);

        AssertReadAgainOnce();
        Assert.Equal(LongJournal.Batches, (await _reader.ReadTextsAsync("p0")).Count);
    }

    [Fact]
    public async Task Rewrites_share_one_change_of_the_directory_and_both_passes_and_one_that_is_refused_stops_no_other()
    {
        var terms = LongJournal.Channels.ToDictionary(channel => channel, channel => channel == "p0" ? 1L : 2L, StringComparer.Ordinal);
        var revision = (await _reader.Directory.ReadAsync(default)).Revision;
        _storage.Reset();

        var open = await _reader.Damaged.BeginRewritesAsync(terms, "node", slots: null, default);

        Assert.Equal(revision + 1, (await _reader.Directory.ReadAsync(default)).Revision);
        Assert.InRange(_storage.ReadBytes, LongJournal.Bytes, 1.1 * LongJournal.Bytes);
        await Assert.ThrowsAsync<WalTermRefusedException>(() => open("p0"));
        var rewrites = await Task.WhenAll(LongJournal.Channels[1..].Select(open));
        _storage.Reset();
        var allStarted = HoldJournal();
        var copying = Task.WhenAll(rewrites.Select(CopyAsync));
        allStarted.SetResult();
        await copying;
        AssertReadAgainOnce();
        foreach (var channel in LongJournal.Channels)
        {
            Assert.Equal(LongJournal.Batches, (await _reader.ReadTextsAsync(channel)).Count);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_the_leader_flushes_or_deletes_between_the_passes_is_no_damage(bool isDeleted)
    {
        var remains = (await (await _reader.Damaged.ReadRemainsAsync(LongJournal.Channels, null, default))("p0"))!;
        await Task.WhenAll(_leader.Current.Writers.Select(writer => writer.FlushAsync(default)));
        await _leader.Current.CheckpointAsync(rolls: true);
        if (isDeleted)
        {
            var log = _leader.Journal.Current!.Writers.Single(w => w.Channel == "p0");
            _leader.Store.Wal.Options.RetainBytes = 0;
            await log.RollAsync();
            await log.WriteSnapshotAsync(LongJournal.Batches, new byte[1], default);
            await log.TrimAsync(LongJournal.Batches + 1, default);
        }

        Assert.Equal(isDeleted ? [] : AllLsns, await LsnsAsync(remains));
        Assert.Equal(isDeleted ? 0 : LongJournal.Batches, remains.Parts[^1].LastLsn);
        Assert.Empty(remains.Damage);
    }

    [Fact]
    public async Task A_segment_that_is_lost_between_the_passes_fails_the_read()
    {
        await using var entries = _reader.ReadAsync("p0", 1, long.MaxValue, default).GetAsyncEnumerator();
        Assert.True(await entries.MoveNextAsync());
        await DeleteSegmentAsync(2);

        var damage = await Assert.ThrowsAsync<WalDamagedException>(async () => await entries.MoveNextAsync());

        Assert.Equal((2L, (long?)2), (damage.FirstMissingLsn, damage.LastMissingLsn));
    }

    private static async Task CopyAsync(LogRewrite rewrite)
    {
        await foreach (var (term, batch) in rewrite.Remains.ReadAsync(rewrite.Remains.Parts[^1], default))
        {
            await rewrite.AddAsync(rewrite.Remains.Parts[^1], term, batch, default);
        }

        await rewrite.CommitAsync(null, 1, LogProfile.Default, default);
    }

    private Task DeleteSegmentAsync(long number) =>
        _storage.DeleteAsync(JournalFormat.Segment(number).BlobName(JournalFormat.NameOf(1)), default);

    // Otherwise the first channel may read the whole journal before the next has started.
    private TaskCompletionSource HoldJournal()
    {
        var hold = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _storage.JournalHold = hold.Task;
        return hold;
    }

    // Channels that join late read the first segment again.
    private void AssertReadAgainOnce() => Assert.InRange(_storage.ReadBytes, 0.9 * LongJournal.Bytes, 1.75 * LongJournal.Bytes);

    private async Task<List<long>> LsnsAsync(LogRemains remains)
    {
        List<long> lsns = [];
        await foreach (var (_, batch) in remains.ReadAsync(remains.Parts[^1], default))
        {
            _storage.Take(Assert.Single(batch.Records));
            lsns.Add(batch.FirstLsn);
        }

        return lsns;
    }
}
