using Baton.Core.Wal;
using Baton.Storage.Replicas;
using Baton.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Storage.Tests.Replicas;

/// <summary>One budget for all replicas of a node, on real files.</summary>
public sealed class ReplicaDiskTests : IAsyncLifetime
{
    private const long MiB = 1024 * 1024;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("baton-budget-");
    private readonly List<ReplicaLog> _logs = [];

    [Theory]
    [InlineData(null, 0, 1_000, 900, 700)]
    [InlineData(null, 300, 1_000, 600, 700)]
    [InlineData(100L, 0, 1_000, 900, 100)]
    [InlineData(5_000L, 0, 1_000, 900, 700)]
    [InlineData(null, 300, 1_000, 100, 200)]
    [InlineData(null, 0, 1_000, 150, 10)]
    [InlineData(null, 2, 1_000, 6, 4)]
    public void The_budget_leaves_a_fifth_of_the_disk_free_unless_other_files_have_taken_that(
        long? maxBytes, long used, long total, long free, long budget) =>
        Assert.Equal(budget, ReplicaSpace.Budget(maxBytes, used, total, free));

    [Fact]
    public async Task Many_channels_stay_within_the_budget_after_every_change_and_keep_their_positions()
    {
        using var disk = Disk(2 * MiB);
        var logs = await OpenAsync(disk, 50);
        var random = new Random(7);

        for (var step = 0; step < Sampled.Count(400, 5_000); step++)
        {
            var log = logs[random.Next(2) == 0 ? random.Next(3) : random.Next(logs.Length)];
            var expected = logs.Select(l => l.LastLsn + (l == log ? 2 : 0)).ToList();
            await AppendAsync(log, random.Next(10) == 0 ? 150_000 : random.Next(10_000), term: 1 + (step / 100));
            Assert.Equal(expected, logs.Select(l => l.LastLsn));
            if (random.Next(20) == 0)
            {
                var keep = log.LastLsn - 1;
                await log.TruncateAsync(keep, default);
                Assert.Equal(keep, log.LastLsn);
            }

            Assert.InRange(disk.UsedBytes, Allocated(), 2 * MiB);
        }

        await AllAreReadableAsync(logs);
    }

    [LongFact]
    public async Task Thousands_of_channels_that_write_at_once_all_make_progress_within_the_budget()
    {
        using var disk = Disk(64 * MiB);
        var logs = await OpenAsync(disk, 2_000);

        await WriteAtOnceAsync(logs, batches: 3, recordBytes: 10_000, () => Assert.InRange(disk.UsedBytes, 0, 64 * MiB));

        Assert.InRange(Allocated(), 32 * MiB, 64 * MiB);
        await AllAreReadableAsync(logs);
    }

    [Fact]
    public async Task Writes_that_together_exceed_the_budget_wait_for_each_other()
    {
        using var disk = Disk(MiB);
        var logs = await OpenAsync(disk, 20);

        await WriteAtOnceAsync(logs, batches: 3, recordBytes: 200_000, () => Assert.InRange(disk.UsedBytes, 0, MiB));

        Assert.InRange(Allocated(), 0, MiB);
    }

    [Fact]
    public async Task A_busy_channel_uses_what_idle_ones_leave_and_evicts_only_its_own_files()
    {
        using var disk = Disk(4 * MiB);
        var logs = await OpenAsync(disk, 20);
        await WriteAtOnceAsync(logs, batches: 1, recordBytes: 100, () => { });

        await WriteAtOnceAsync(logs[..1], batches: 200, recordBytes: 25_000, () => { });

        Assert.All(logs[1..], idle => Assert.Equal(1, idle.FirstLsn));
        Assert.InRange((logs[0].LastLsn - logs[0].FirstLsn) * 25_000, 2 * MiB, 4 * MiB);
    }

    [Fact]
    public async Task RetainBytes_still_limits_each_channel()
    {
        var options = new ReplicaLogOptions { Folder = _folder.FullName, MaxBytes = 64 * MiB, SegmentBytes = 1, RetainBytes = 50_000 };
        using var disk = new ReplicaDisk(options, TimeProvider.System, NullLogger.Instance);

        await WriteAtOnceAsync(await OpenAsync(disk, 1), batches: 20, recordBytes: 5_000, () => { });

        Assert.InRange(disk.UsedBytes, Allocated(), 110_000);
    }

    [Fact]
    public async Task A_restart_with_a_lower_budget_trims_the_replicas_before_they_are_opened()
    {
        using (var before = Disk(8 * MiB))
        {
            await WriteAtOnceAsync(await OpenAsync(before, 4), batches: 60, recordBytes: 10_000, () => { });
            await CloseAllAsync();
        }

        using var disk = Disk(3 * MiB);
        await disk.EnforceAsync(default);

        Assert.InRange(disk.UsedBytes, Allocated(), 3 * MiB);
        var logs = await OpenAsync(disk, 4);
        Assert.All(logs, log => Assert.Equal(120, log.LastLsn));
        await AllAreReadableAsync(logs);
    }

    [Fact]
    public async Task Stopped_replicas_count_until_they_are_deleted_and_make_room_for_running_ones()
    {
        using var disk = Disk(MiB);
        await WriteAtOnceAsync(await OpenAsync(disk, 30, "old"), batches: 1, recordBytes: 4_000, () => { });
        await CloseAllAsync();
        var used = disk.UsedBytes;
        Assert.InRange(used, Allocated(), MiB);
        Assert.True(await disk.TryDeleteAsync("old0", default));
        Assert.Equal(used / 30 * 29, disk.UsedBytes);

        await WriteAtOnceAsync(await OpenAsync(disk, 30), batches: 2, recordBytes: 100_000, () => { });

        Assert.InRange(disk.UsedBytes, Allocated(), MiB);
    }

    [Fact]
    public async Task Files_of_others_are_never_evicted()
    {
        using (var other = Disk(8 * MiB, owner: "a/other"))
        {
            await WriteAtOnceAsync(await OpenAsync(other, 1, "theirs"), batches: 10, recordBytes: 100_000, () => { });
            await CloseAllAsync();
        }

        await File.WriteAllBytesAsync(Path.Combine(_folder.CreateSubdirectory("notes").FullName, "large"), new byte[2 * MiB]);
        var theirs = Directory.GetFiles(_folder.FullName, "*", SearchOption.AllDirectories);
        using var disk = Disk(MiB);

        await WriteAtOnceAsync(await OpenAsync(disk, 2), batches: 20, recordBytes: 25_000, () => { });

        Assert.All(theirs, file => Assert.True(File.Exists(file), file));
    }

    [Fact]
    public async Task A_replica_beyond_the_budget_is_refused_without_a_folder_until_another_closes()
    {
        using var disk = Disk(MiB);
        var logs = await OpenAsync(disk, 32);

        var refusal = await Assert.ThrowsAsync<ReplicaDiskFullException>(() => disk.OpenAsync("late", default));

        Assert.Contains("Replicas:MaxBytes", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(_folder.GetDirectories("late*"));
        await logs[0].DisposeAsync();
        await AppendAsync((await OpenAsync(disk, 1, "late"))[0], 100);
    }

    [Fact]
    public async Task A_batch_that_cannot_fit_is_refused_and_evicts_nothing()
    {
        using var disk = Disk(MiB);
        var log = (await OpenAsync(disk, 1))[0];
        await AppendAsync(log, 100);

        await Assert.ThrowsAsync<ReplicaDiskFullException>(() => AppendAsync(log, 600_000));

        await AppendAsync(log, 100);
        Assert.Equal((1, 4), (log.FirstLsn, log.LastLsn));
    }

    [SmallFileSystemFact]
    public async Task By_default_replicas_leave_a_fifth_of_a_small_file_system_free_also_when_other_files_grow()
    {
        const long Fifth = SmallFileSystem.SizeBytes / 5;
        using var small = new SmallFileSystem();
        var options = new ReplicaLogOptions { Folder = Path.Combine(small.Path, "replicas") };
        using var disk = new ReplicaDisk(options, TimeProvider.System, NullLogger.Instance);
        var logs = await OpenAsync(disk, 200);

        // Five times the size of the file system.
        await WriteAtOnceAsync(logs, batches: 20, recordBytes: 10_000, () => Assert.InRange(small.FreeBytes, Fifth, long.MaxValue));
        Assert.InRange(small.FreeBytes, Fifth, SmallFileSystem.SizeBytes * 2 / 3);

        for (var i = 0; i < 5; i++)
        {
            await File.WriteAllBytesAsync(Path.Combine(small.Path, $"other{i}"), new byte[MiB]);
            await disk.EnforceAsync(default);
            await WriteAtOnceAsync(logs, batches: 1, recordBytes: 10_000, () => { });
            Assert.InRange(small.FreeBytes, Fifth - (MiB / 4), long.MaxValue);
        }

        await AllAreReadableAsync(logs);
        await CloseAllAsync();
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await CloseAllAsync();
        _folder.Delete(recursive: true);
    }

    // Two records, so that a truncation can cut a batch.
    private static Task AppendAsync(ReplicaLog log, int recordBytes, long term = 1)
    {
        var record = new WalRecord { Type = WalRecordType.Message, TimeTick = 1, Payload = new byte[recordBytes] };
        return log.AppendAsync(term, WalBatchCodec.Encode(log.LastLsn + 1, [record, record]), default);
    }

    private static Task WriteAtOnceAsync(ReplicaLog[] logs, int batches, int recordBytes, Action check) =>
        Task.WhenAll(logs.Select(log => Task.Run(async () =>
        {
            var lastLsn = log.LastLsn + (2 * batches);
            for (var i = 0; i < batches; i++)
            {
                await AppendAsync(log, recordBytes);
                check();
            }

            Assert.Equal(lastLsn, log.LastLsn);
        }))).WaitAsync(TimeSpan.FromMinutes(5));

    private static async Task AllAreReadableAsync(ReplicaLog[] logs)
    {
        foreach (var log in logs)
        {
            var next = log.FirstLsn;
            await foreach (var entry in log.ReadAsync(next, long.MaxValue, default))
            {
                Assert.Equal(next++, entry.Lsn);
            }

            Assert.Equal(log.LastLsn + 1, next);
        }
    }

    private ReplicaDisk Disk(long maxBytes, string owner = "a/n1") => new(
        new ReplicaLogOptions { Folder = _folder.FullName, MaxBytes = maxBytes, Owner = owner, Fsync = ReplicaFsync.Never },
        TimeProvider.System,
        NullLogger.Instance);

    private async Task<ReplicaLog[]> OpenAsync(ReplicaDisk disk, int count, string prefix = "ch")
    {
        var logs = await Task.WhenAll(Enumerable.Range(0, count).Select(i => disk.OpenAsync($"{prefix}{i}", default)));
        _logs.AddRange(logs);
        return logs;
    }

    private async Task CloseAllAsync()
    {
        foreach (var log in _logs)
        {
            await log.DisposeAsync();
        }
    }

    // As ext4 allocates it: whole blocks of 4 KiB, and one for each folder.
    private long Allocated() => _folder.EnumerateFileSystemInfos("*", SearchOption.AllDirectories)
        .Sum(entry => entry is FileInfo file ? (file.Length + 4095) / 4096 * 4096 : 4096);
}
