using Baton.Storage.Tests.Cache;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;
using static Baton.Storage.Tests.Cache.CachingLeader;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>Unflushed batches that exceed a node's memory of 1 MiB.</summary>
public sealed class SpillTests
{
    private const int Channels = 40;

    private readonly ModelWalStorage _model = new();

    [Fact]
    public async Task Spilled_batches_are_read_without_storage_and_their_files_are_deleted_after_the_flush_by_age()
    {
        await using var node = NewNode();
        var disk = node.Node.AddDisk();
        disk.Files[1_000] = [];
        var logs = await SpillAsync(node);

        Assert.Equal(0, (await node.CountAsync(() => ReadAllAsync(node, logs))).Calls);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(11));
        await node.Node.WaitAsync(() => disk.Files.IsEmpty && logs.All(log => log.Unflushed.Bytes == 0));
        await ReadAllAsync(node, logs);
    }

    [Fact]
    public async Task The_disk_does_not_lengthen_the_journal_of_a_node_that_has_never_spilled()
    {
        await using var node = NewNode();
        node.Node.AddDisk();
        var logs = await node.OpenAllAsync(1, Channels);
        var quiet = logs[0];
        var busy = logs[1];
        await FillAsync(1, KiB, quiet);

        for (var round = 0; round < 40; round++)
        {
            await FillAsync(1, 100 * KiB, busy);
            await busy.FlushAsync(default);
            await node.Node.Current.CheckpointAsync(rolls: true);
        }

        await node.Node.WaitAsync(() => quiet.Unflushed.FlushedLsn == quiet.LastDurableLsn);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("full")]
    [InlineData("wiped")]
    [InlineData("corrupt")]
    [InlineData("failing")]
    [InlineData("hanging")]
    public async Task A_bad_disk_stops_no_write_and_loses_no_record(string fault)
    {
        await using var node = NewNode();
        var disk = node.Node.AddDisk();
        var logs = await SpillAsync(node);
        disk.IsFull = fault == "full";
        disk.Gate = fault == "hanging" ? new TaskCompletionSource().Task
            : fault == "failing" ? Task.FromException(new IOException("The disk has failed."))
            : Task.CompletedTask;
        disk.Files[1][0].Bytes[^1] ^= (byte)(fault == "corrupt" ? 1 : 0);
        if (fault == "wiped")
        {
            disk.Files.Clear();
        }

        // These writes wait for no timeout.
        await FillAsync(20, 2 * KiB, logs).AtOnceAsync();
        var done = ReadAndFlushAsync();
        await node.Node.WaitAsync(() => done.IsCompleted, step: TimeSpan.FromSeconds(fault == "hanging" ? 1 : 0));

        await done;
        await using var reader = NewNode();
        await ReadAllAsync(reader, logs);

        async Task ReadAndFlushAsync()
        {
            await ReadAllAsync(node, logs);
            await Task.WhenAll(logs.Select(log => log.FlushAsync(default)));
            await node.Node.Current.CheckpointAsync(rolls: true);
        }
    }

    [Fact]
    public async Task A_disk_that_fails_is_a_problem_until_it_works_although_nothing_more_is_spilled()
    {
        await using var node = NewNode();
        var disk = node.Node.AddDisk();
        disk.IsFull = true;
        await FillAsync(10, 2 * KiB, await node.OpenAllAsync(1, Channels));
        await node.Node.WaitAsync(() => node.Node.FailingJobs is ["spill"] && node.Node.Journal.UnflushedBytes < MiB / 2);

        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
        await node.Node.Spill.SweepAsync();
        Assert.Equal(["spill"], node.Node.FailingJobs);

        disk.IsFull = false;
        await node.Node.WaitAsync(() => node.Node.FailingJobs is [] && disk.Files.IsEmpty, step: TimeSpan.FromSeconds(10));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_successor_flushes_a_backlog_of_four_times_its_memory_in_one_pass_within_that_memory(bool hasDisk)
    {
        await LeaveBacklogAsync();
        await using var node = NewNode();
        _ = hasDisk ? node.Node.AddDisk() : null;
        var (logs, most) = (await node.OpenAllAsync(2, Channels), 0L);
        node.BeforeRead = _ => Task.FromResult(most = Math.Max(most, node.Node.Journal.UnflushedBytes));

        var (_, readBytes) = await node.CountAsync(async () =>
        {
            await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
            await node.Node.WaitAsync(() => logs.All(log => log.Unflushed.FlushedLsn == log.LastDurableLsn));
        });

        Assert.InRange(most, 1, MiB);
        Assert.InRange(readBytes, 3 * MiB, 8 * MiB);
        await ReadAllAsync(node, logs);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_successor_without_a_disk_writes_more_than_its_memory_while_the_backlog_is_loading()
    {
        await LeaveBacklogAsync();
        await using var node = NewNode();
        var (logs, released) = (await node.OpenAllAsync(2, Channels), new TaskCompletionSource());
        node.BeforeRead = _ => released.Task;

        await FillAsync(30, 2 * KiB, logs).AtOnceAsync();
        await node.Node.Current.CheckpointAsync(rolls: true);
        released.SetResult();

        await Task.WhenAll([ReadAllAsync(node, logs), .. logs.Select(log => log.FlushAsync(default))]).AtOnceAsync();
        await ReadAllAsync(node, logs);
    }

    [Fact]
    public async Task An_own_log_that_ends_in_the_backlog_is_continued_with_the_term_of_its_next_batch()
    {
        await LeaveBacklogAsync();
        await using var node = NewNode();
        var log = await node.OpenAsync(2);

        await log.FlushLoadedAsync(keepBytes: 0);
        await log.FlushAsync(default);

        Every.Item(await node.FetchAsync(1, (int)log.LastDurableLsn), entry => Assert.Equal(1, entry.Term));
    }

    private static async Task ReadAllAsync(CachingLeader node, JournalledWriter[] logs)
    {
        foreach (var log in logs)
        {
            await node.FetchAsync(1, (int)log.LastDurableLsn, log.Channel);
        }
    }

    /// <summary>Leaves 4 MiB unflushed, in segments of 250 KiB.</summary>
    private static async Task<JournalledWriter[]> SpillAsync(CachingLeader node)
    {
        var logs = await node.OpenAllAsync(1, Channels);
        for (var round = 1; round <= 51; round++)
        {
            await FillAsync(1, 2 * KiB, logs);
            await node.Node.WaitAsync(() => node.Node.Journal.UnflushedBytes < MiB / 2);
            await (round % 3 == 0 ? node.Node.Current.CheckpointAsync(rolls: true) : Task.CompletedTask);
        }

        Every.Item(logs, log => Assert.Equal(0, log.Unflushed.FlushedLsn));
        return logs;
    }

    private async Task LeaveBacklogAsync()
    {
        await using var node = NewNode();
        node.Node.AddDisk();
        await SpillAsync(node);
    }

    private CachingLeader NewNode() => new(_model, cacheBytes: 0, new WalOptions { MaxUnflushedBytes = MiB });
}
