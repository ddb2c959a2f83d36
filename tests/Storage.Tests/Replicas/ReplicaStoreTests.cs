using System.Text;
using Baton.Core.Log.Wal;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Storage.Tests.Replicas;

public sealed class ReplicaStoreTests : IDisposable
{
    private const int MiB = 1024 * 1024;

    private readonly ModelReplicaDisk _disk = new() { TotalBytes = 10 * MiB };
    private readonly ReplicaLogOptions _options = new();
    private readonly TimeProvider _time = TestMachine.Time;

    [Theory]
    [InlineData(ReplicaFsync.Always, 3, 0)]
    [InlineData(ReplicaFsync.Interval, 0, 1)]
    [InlineData(ReplicaFsync.Never, 0, 0)]
    public async Task Writes_fsyncs_and_timers_grow_with_blocks_and_not_with_channels(ReplicaFsync fsync, long fsyncs, int timers)
    {
        _options.Fsync = fsync;
        using var store = await OpenAsync(_disk);
        var timersBefore = ((VirtualProcess)_time).TimersCreated;
        for (var lsn = 1; lsn <= 3; lsn++)
        {
            Assert.Empty(await store.AppendAsync([.. Enumerable.Range(0, 1_000).Select(i => (store.Log($"c{i}"), Batch(lsn, "a")))]));
            await store.MaintainAsync(default);
        }

        await TestMachine.UntilIdleAsync();
        Assert.Equal((3L, fsyncs), (store.Writes, store.Fsyncs));
        Assert.Equal(timers, ((VirtualProcess)_time).TimersCreated - timersBefore);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(fsyncs + timers, store.Fsyncs);
        using var next = await OpenAsync(_disk.Crash());
        Assert.Equal(fsync == ReplicaFsync.Never ? 0 : 3, next.Log("c999").LastLsn);
    }

    [Fact]
    public async Task A_rejected_batch_affects_no_other_channel_and_records_that_are_held_are_skipped()
    {
        using var store = await OpenAsync(_disk);
        await store.Log("old term").AppendAsync([Batch(1, "a") with { Term = 2 }]);
        var good = store.Log("good");

        var rejections = await store.AppendAsync(
        [
            (store.Log("gap"), Batch(2, "b")), (store.Log("old term"), Batch(2, "b")),
            (store.Log("corrupt"), Batch(1, "a") with { Bytes = new byte[40] }), (store.Log("large"), Batch(1, new string('x', 5 * MiB))),
            (good, Batch(1, "a")), (good, Batch(1, "a")), (good, Batch(1, "a", "b")),
        ]);

        Assert.Equal(["gap", "old term", "corrupt", "large"], rejections.Keys.Select(log => log.Channel));
        Assert.Contains("Replicas:MaxBytes", rejections[store.Log("large")].Message, StringComparison.Ordinal);
        Assert.Equal(["a", "b"], await TextsAsync(good));
    }

    [Fact]
    public async Task A_truncation_cuts_a_batch_and_drops_a_record_that_spans_it_whole()
    {
        using var store = await OpenAsync(_disk);
        var log = store.Log("c");
        var gap = new WalRecord { Type = WalRecordType.Gap, TimeTick = 1, Positions = 1L << 40 };
        await log.AppendAsync(1, WalBatchCodec.Encode(1, [Record("a"), gap, Record("b")]));

        await log.TruncateAsync(1L << 33);

        Assert.Equal(new LogPosition(1, 1, WalRecordChecksum.Of(Record("a"))), log.Last);
        Assert.Equal(log.Last, await log.PositionAsync(1, default));
        Assert.Null(await log.PositionAsync(2, default));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Dropped_records_leave_a_quiet_disk_and_their_neighbours_stay(bool restarts)
    {
        using var store = await OpenAsync(_disk);
        await store.AppendAsync(
            [(store.Log("a"), Batch(1, "secret")), (store.Log("b"), Batch(1, "secret")), (store.Log("a"), Batch(2, "kept"))]);
        store.Log("a").EraseBelow(2);
        store.Delete("b");
        await store.Log("a").AppendAsync([Batch(3, "later")]);
        var disk = restarts ? _disk.Crash(ofHost: false) : _disk;
        using var next = restarts ? await OpenAsync(disk) : store;
        Assert.NotNull(disk.Find("secret"u8.ToArray()));

        await next.MaintainAsync(default);

        Assert.Null(disk.Find("secret"u8.ToArray()));
        Assert.Equal(["kept", "later"], await TextsAsync(Assert.Single(next.Logs)));
    }

    [Theory]
    [InlineData("MaxBytes")]
    [InlineData("RetainBytes")]
    [InlineData("other files")]
    [InlineData("index")]
    public async Task The_oldest_files_are_evicted_at_each_bound_and_positions_survive(string bound)
    {
        (_options.SegmentBytes, _options.MaxBytes) = (100_000, bound == "MaxBytes" ? MiB : null);
        _options.RetainBytes = bound == "RetainBytes" ? MiB / 2 : long.MaxValue;
        using var store = await OpenAsync(_disk, bound == "index" ? 30 : 1_000);
        await store.Log("quiet").AppendAsync([Batch(1, "a")]);
        _disk.OtherBytes = bound == "other files" ? 7 * MiB : 0;
        await store.MaintainAsync(default);
        for (var lsn = 1; lsn <= 100; lsn++)
        {
            await store.Log("busy").AppendAsync([Batch(lsn, new string('x', 30_000))]);
            Assert.InRange(store.UsedBytes, _disk.List().Values.Sum(), MiB);
        }

        using var next = await OpenAsync(_disk.Crash(ofHost: false));
        Assert.Equal((2L, 1L, 100L), (next.Log("quiet").FirstLsn, next.Log("quiet").LastLsn, next.Log("busy").LastLsn));
        Assert.InRange((await TextsAsync(next.Log("busy"))).Count, 25, 35);
        await Assert.ThrowsAsync<WalTrimmedException>(() => TextsAsync(next.Log("busy"), fromLsn: 1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replica_ends_before_a_batch_that_is_corrupt_or_whose_file_is_gone(bool isDeleted)
    {
        _options.SegmentBytes = 1;
        using var store = await OpenAsync(_disk);
        var log = store.Log("c");
        await log.AppendAsync([Batch(1, "first"), Batch(2, "second"), Batch(3, "third")]);
        var (lost, (file, offset)) = (log.Lost, _disk.Find("second"u8.ToArray())!.Value);
        _disk.Write(file, offset, [new byte[1]]);
        if (isDeleted)
        {
            _disk.Delete(file);
        }

        await store.MaintainAsync(default);

        Assert.True(lost.IsCompleted);
        Assert.Equal(["first"], await TextsAsync(log));
    }

    [Fact]
    public async Task Records_that_a_lost_file_had_replaced_do_not_come_back()
    {
        _options.SegmentBytes = 1;
        using var store = await OpenAsync(_disk);
        await store.Log("c").AppendAsync([Batch(1, "foreign")]);
        await store.Log("c").TruncateAsync(0);
        await store.Log("c").AppendAsync([Batch(1, "right"), Batch(2, "last")]);
        _disk.Delete(2);

        using var next = await OpenAsync(_disk.Crash(ofHost: false));

        Assert.Equal(["last"], await TextsAsync(next.Log("c")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_sealed_file_loads_with_three_reads_and_a_half_sealed_one_loses_nothing(bool isInterrupted)
    {
        using (var store = await OpenAsync(_disk))
        {
            for (var lsn = 1; lsn <= 50; lsn++)
            {
                await store.Log("c").AppendAsync([Batch(lsn, "a")]);
            }
        }

        _disk.Write(1, 8, [isInterrupted ? BitConverter.GetBytes(12) : Array.Empty<byte>()]);
        using var next = await OpenAsync(_disk);

        Assert.Equal(isInterrupted ? 103 : 3, _disk.Reads);
        await next.MaintainAsync(default);
        Assert.Equal(50, (await TextsAsync(next.Log("c"))).Count);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task After_any_changes_and_torn_writes_a_restart_finds_the_same_positions_and_records()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            _options.SegmentBytes = random.Next(1, 2_000);
            using var disk = new ModelReplicaDisk();
            using var store = await OpenAsync(disk);
            var written = new Dictionary<(string, long), string>();
            for (var step = 0; step < 60; step++)
            {
                var (log, kind) = (store.Log($"c{random.Next(3)}"), random.Next(10));
                var (lsn, next) = (random.NextInt64(log.FirstLsn - 1, log.LastLsn + 1), log.LastLsn + 1);
                var text = written[(log.Channel, next)] = written[(log.Channel, next + 1)] = $"{seed}/{step}";
                disk.FailsWrites = kind == 0;
                await (kind switch
                {
                    0 => Assert.ThrowsAsync<IOException>(() => log.AppendAsync([Batch(next, "torn")])),
                    1 => log.TruncateAsync(lsn),
                    2 => Task.Run(() => log.EraseBelow(lsn)),
                    3 => Task.Run(() => log.Reset(random.Next(1, 20))),
                    4 => store.MaintainAsync(default),
                    _ => log.AppendAsync([Batch(next, text, text)]),
                });
            }

            disk.FailsWrites = false;
            await store.Log("last").AppendAsync([Batch(1, written[("last", 1)] = "a")]);
            using var restarted = await OpenAsync(disk.Crash(ofHost: false));
            await restarted.MaintainAsync(default);
            foreach (var (log, loaded) in store.Logs.Select(log => (log, restarted.Log(log.Channel))))
            {
                Assert.Equal((seed, log.FirstLsn, log.LastLsn, log.Last), (seed, loaded.FirstLsn, loaded.LastLsn, loaded.Last));
                var lsns = Enumerable.Range((int)log.FirstLsn, (int)(log.LastLsn - log.FirstLsn + 1));
                Assert.Equal(lsns.Select(lsn => written[(log.Channel, lsn)]), await TextsAsync(loaded));
            }
        }
    }

    [Fact]
    [RealTime("The disk's own threads")]
    public async Task A_real_folder_has_one_user_takes_a_block_of_many_batches_and_keeps_foreign_files()
    {
        var folder = Directory.CreateTempSubdirectory("baton-replicas-");
        var foreign = Path.Combine(folder.CreateSubdirectory(ReplicaDisk.FolderName).FullName, "1.blocks");
        await File.WriteAllTextAsync(foreign, "somebody's");
        using (var store = await OpenAsync(new ReplicaDisk(folder.FullName)))
        {
            var refusal = await Assert.ThrowsAsync<IOException>(() => OpenAsync(new ReplicaDisk(folder.FullName)));
            Assert.Contains("'Replicas:Folder'", refusal.Message, StringComparison.Ordinal);
            await store.Log("c").AppendAsync(Enumerable.Range(1, 3_000).Select(lsn => Batch(lsn, "a")));
            await store.MaintainAsync(default);
            Assert.Equal(3_000, (await TextsAsync(store.Log("c"))).Count);
        }

        Assert.Equal("somebody's", await File.ReadAllTextAsync(foreign));
        folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_host_crash_brings_back_no_batch_that_was_erased(bool isErasedByNextProcess)
    {
        using (var first = await OpenAsync(_disk))
        {
            await first.Log("c").AppendAsync([Batch(1, "kept"), Batch(2, "dropped")]);
        }

        using var second = await OpenAsync(_disk);
        await second.Log("c").TruncateAsync(1);
        await second.SaveAsync();
        using var third = isErasedByNextProcess ? await OpenAsync(_disk) : null;
        await (third ?? second).MaintainAsync(default);
        Assert.Null(_disk.Find("dropped"u8.ToArray()));

        // The operating system writes the zeros back first.
        _disk.Flush(1);

        using var next = await OpenAsync(_disk.Crash());
        Assert.Equal(1, next.Log("c").LastLsn);
    }

    [Fact]
    public async Task A_read_that_hangs_times_out_and_no_read_queues_behind_it_until_it_returns()
    {
        using var store = await OpenAsync(_disk);
        var (log, back) = (store.Log("c"), new TaskCompletionSource());
        await log.AppendAsync([Batch(1, "a")]);
        _disk.Gate = back.Task;

        var reads = Enumerable.Range(0, 100).Select(_ => log.ReadBatchesAsync(1, 0, default)).ToList();
        _disk.Gate = Task.CompletedTask;
        await TestMachine.AdvanceAsync(DiskCalls.ReadTimeout);

        await Task.WhenAll(reads.Select(read => Assert.ThrowsAsync<DiskTimeoutException>(() => read))).AtOnceAsync();
        await log.AppendAsync([Batch(2, "b")]);
        Assert.Equal(2, _disk.HeldCalls);
        back.SetResult();
        await TestMachine.UntilIdleAsync();
        Assert.Equal(["a", "b"], await TextsAsync(log));
    }

    [Fact]
    public async Task While_a_write_hangs_every_call_fails_at_once_and_the_store_closes_without_the_disk()
    {
        _options.Fsync = ReplicaFsync.Never;
        using var store = await OpenAsync(_disk);
        var log = store.Log("c");
        await log.AppendAsync([Batch(1, "a")]);
        _disk.Gate = new TaskCompletionSource().Task;

        var append = log.AppendAsync([Batch(2, "b")]);
        await TestMachine.AdvanceAsync(DiskCalls.CallTimeout);

        await Assert.ThrowsAsync<DiskTimeoutException>(() => append.AtOnceAsync());
        await Assert.ThrowsAsync<DiskTimeoutException>(store.OpenAsync);
        await Assert.ThrowsAsync<DiskTimeoutException>(store.SaveAsync);
        await Assert.ThrowsAsync<DiskTimeoutException>(() => store.MaintainAsync(default));
        await Assert.ThrowsAsync<DiskTimeoutException>(() => log.ReadBatchesAsync(1, 0, default));
        await store.CloseAsync();
        Assert.Equal(1, _disk.HeldCalls);
    }

    [Fact]
    public async Task A_write_that_returns_after_its_replica_was_deleted_is_erased()
    {
        using var store = await OpenAsync(_disk);
        var back = new TaskCompletionSource();
        _disk.Gate = back.Task;
        var append = store.Log("c").AppendAsync([Batch(1, "secret")]);
        store.Delete("c");

        back.SetResult();
        await append;
        await store.MaintainAsync(default);

        Assert.Null(_disk.Find("secret"u8.ToArray()));
    }

    [Fact, Needs(Tool.Tmpfs)]
    public async Task A_fifth_of_a_real_file_system_stays_free()
    {
        using var small = new SmallFileSystem();
        using var store = await OpenAsync(new InlineReplicaDisk(small.Path));
        for (var lsn = 1; lsn <= 200; lsn++)
        {
            await store.Log("c").AppendAsync([Batch(lsn, new string('x', 200_000))]);
        }

        Assert.InRange(small.FreeBytes, SmallFileSystem.SizeBytes / 5, SmallFileSystem.SizeBytes / 2);
    }

    [Theory]
    [InlineData("Folder", " ")]
    [InlineData("Fsync", (ReplicaFsync)7)]
    [InlineData("FsyncIntervalMs", 0)]
    [InlineData("SegmentBytes", 0L)]
    [InlineData("MaxBytes", 0L)]
    [InlineData("RetainBytes", -1L)]
    public void An_invalid_setting_is_named(string setting, object value)
    {
        _options.Validate();
        typeof(ReplicaLogOptions).GetProperty(setting)!.SetValue(_options, value);
        var failure = Assert.Throws<InvalidOperationException>(_options.Validate);
        Assert.Contains($"'Replicas:{setting}' is {value}".TrimEnd(), failure.Message, StringComparison.Ordinal);
    }

    public void Dispose() => _disk.Dispose();

    private static WalRecord Record(string text) =>
        new() { Type = WalRecordType.Message, TimeTick = 1, Payload = Encoding.UTF8.GetBytes(text) };

    private static WalRawBatch Batch(long lsn, params string[] texts) =>
        new(1, lsn, lsn + texts.Length - 1, WalBatchCodec.Encode(lsn, [.. texts.Select(Record)]));

    private static async Task<List<string>> TextsAsync(ReplicaLog log, long? fromLsn = null)
    {
        var texts = new List<string>();
        await foreach (var entry in log.ReadAsync(fromLsn ?? log.FirstLsn, long.MaxValue, default))
        {
            texts.Add(Encoding.UTF8.GetString(entry.Record.Payload.Span));
        }

        return texts;
    }

    private async Task<ReplicaStore> OpenAsync(IReplicaDisk disk, int maxBatches = 10_000)
    {
        var store = new ReplicaStore(disk, _options, _time, NullLogger.Instance) { MaxBatches = maxBatches };
        await store.OpenAsync();
        return store;
    }
}
