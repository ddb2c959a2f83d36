using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Storage.Tests.Wal;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Cache;
using Baton.Storage.Wal.Calls;
using static Baton.Storage.Tests.Cache.CachingLeader;

namespace Baton.Storage.Tests.Cache;

public sealed class BlockCacheTests
{
    private readonly ModelWalStorage _model = new();

    [Fact]
    public async Task The_tail_is_served_at_once_from_the_same_buffer_after_a_flush_and_a_replay()
    {
        await StoreAsync(channels: 1, batches: 200, 16 * KiB);
        await using var node = new CachingLeader(_model, MiB);
        var log = await node.OpenAsync(2);
        await FillAsync(10, 16 * KiB, log);
        var unflushed = await node.FetchAsync(201, 10);

        await log.FlushAsync(default);
        await node.FetchAsync(1, 200);
        var flushed = node.FetchAsync(201, 10);

        Assert.True(flushed.IsCompleted);
        Assert.True((await flushed)[0].Record.Payload.Equals(unflushed[0].Record.Payload));
        await log.DisposeAsync();
        Assert.Equal(0, node.Store.Cache.Bytes);
    }

    [Fact]
    public async Task Ten_groups_that_replay_a_topic_larger_than_the_cache_cost_about_as_much_as_one()
    {
        await StoreAsync(channels: 4, batches: 224, 16 * KiB);

        var (one, ten) = (await ReplayAsync(term: 2, groups: 1), await ReplayAsync(term: 3, groups: 10));

        Assert.InRange(one.Bytes, 14 * MiB, 16 * MiB);
        Assert.InRange(ten.Bytes, 14 * MiB, one.Bytes * 3 / 2);
        Assert.InRange(ten.Calls, 1, one.Calls * 3 / 2);

        async Task<(int Calls, long Bytes)> ReplayAsync(long term, int groups)
        {
            await using var node = new CachingLeader(_model, 10 * MiB);
            await node.OpenAllAsync(term, 4);
            return await node.CountAsync(async () =>
            {
                for (var lsn = 1; lsn < 224; lsn += 16)
                {
                    await Task.WhenAll(Enumerable.Range(0, 4 * groups).Select(n => node.FetchAsync(lsn, 16, $"p{n % 4}")));
                }
            });
        }
    }

    [Theory]
    [InlineData(20)]
    [ExtraData(1_000)]
    public async Task Cold_partitions_whose_fetches_overflow_the_cache_are_not_read_twice(int partitions)
    {
        await StoreAsync(partitions, batches: 48, 16 * KiB);
        await using var node = new CachingLeader(_model, partitions * 128 * KiB);
        await node.OpenAllAsync(2, partitions);

        var (calls, bytes) = await node.CountAsync(async () =>
        {
            for (var n = 0; n < 3 * partitions; n++)
            {
                await node.FetchAsync(1 + (n / partitions * 16), 16, $"p{n % partitions}");
            }
        });

        Assert.InRange(bytes / (768.0 * KiB * partitions), 0.9, 1.5);
        Assert.InRange(calls, partitions, 3 * 3 * partitions);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_single_cold_reader_has_several_large_ranges_in_flight()
    {
        await StoreAsync(channels: 1, batches: 192, 256 * KiB);
        await using var node = new CachingLeader(_model);
        await node.OpenAsync(2);
        var (calls, _) = await node.CountAsync(() => node.FetchAsync(1, 88));

        // The next read ends only when a later one has begun.
        var (overlapped, begun) = (new TaskCompletionSource(), 0);
        node.BeforeRead = _ => Interlocked.Increment(ref begun) == 1 ? overlapped.Task : Task.FromResult(overlapped.TrySetResult());
        for (var lsn = 89; lsn < 192; lsn += 4)
        {
            await node.FetchAsync(lsn, 4).AtOnceAsync();
        }

        Assert.InRange(begun, 2, 10);
        Assert.InRange(calls, 1, 30);
    }

    [Fact]
    public async Task Readers_share_a_load_that_outlives_the_one_that_began_it_and_a_failed_load_is_not_kept()
    {
        await StoreAsync(channels: 1, batches: 10, KiB);
        await using var node = new CachingLeader(_model);
        await node.OpenAsync(2);
        node.BeforeRead = _ => throw new WalStorageUncertainException("read");
        await Assert.ThrowsAsync<WalFaultedException>(() => node.FetchAsync(1, 1));
        Assert.NotNull(node.Store.ReadFailures.Of("p0"));
        var (held, before) = (new TaskCompletionSource(), node.Reads);
        node.BeforeRead = _ => held.Task;
        using var cancel = new CancellationTokenSource();

        var (first, second) = (node.FetchAsync(1, 10, ct: cancel.Token), node.FetchAsync(3, 8));
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        held.SetResult();
        await second;

        Assert.Equal(before + 1, node.Reads);
        Assert.Null(node.Store.ReadFailures.Of("p0"));
    }

    [Fact]
    public async Task Compaction_replaces_what_is_cached_and_what_is_being_loaded()
    {
        await using var node = new CachingLeader(_model);
        var log = await node.OpenAsync(1);
        await FillAsync(5, 100, log);
        await CompactAsync(log, 30);
        Assert.Equal(30, await SizeAsync());
        await CompactAsync(log, 20);
        var held = new TaskCompletionSource();
        node.BeforeRead = _ => held.Task;
        var early = SizeAsync();

        await CompactAsync(log, 10);
        var late = SizeAsync();
        held.SetResult();

        Assert.Equal((20, 10, 10), (await early, await late, await SizeAsync()));
        Assert.Equal(100, (await node.Store.ReadTextsAsync("p0"))[0].Length);

        async Task<int> SizeAsync() => (await node.FetchAsync(1, 1))[0].Record.Payload.Length;
    }

    [Fact]
    public async Task Erased_records_leave_the_memory()
    {
        await using var node = new CachingLeader(_model);
        var log = await node.OpenAsync(1);
        await FillAsync(5, KiB, log);
        await log.RollAsync();
        await log.GiveUpBelowAsync(LogStart.At(6), default);
        await log.WriteSnapshotAsync(5, "null"u8.ToArray(), default);
        Assert.NotEqual(0, node.Store.Cache.Bytes);

        await log.EraseAsync(long.MaxValue, long.MaxValue, default);

        Assert.Equal(0, node.Store.Cache.Bytes);
        await Assert.ThrowsAsync<WalTrimmedException>(() => node.FetchAsync(5, 1));
    }

    [Fact]
    public async Task A_recreated_log_shows_nothing_of_the_deleted_one()
    {
        await using var node = new CachingLeader(_model);
        var deleted = await node.OpenAsync(1);
        await FillAsync(5, 100, deleted);
        await deleted.FlushAsync(default);
        for (var sweep = 0; sweep < 2; sweep++)
        {
            await node.Store.DiscardAsync(_ => Task.FromResult<IReadOnlySet<string>>(new HashSet<string>()), TimeSpan.Zero, default);
        }

        var log = await node.OpenAsync(9);
        await FillAsync(1, 7, log);
        await log.FlushAsync(default);

        Assert.Equal(7, Assert.Single(await node.Store.ReadTextsAsync("p0")).Length);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_new_leader_reads_its_replica_before_storage_but_not_where_the_log_is_compacted()
    {
        await StoreAsync(channels: 1, batches: 10, KiB);
        await using var node = new CachingLeader(_model);
        node.Store.Cache.Replicas = new(() => new Replica(lastLsn: 6));
        var log = await node.OpenAsync(2);

        Assert.Equal(0, (await node.CountAsync(() => node.FetchAsync(1, 6))).Calls);
        Assert.Equal(1, (await node.CountAsync(() => node.FetchAsync(1, 10))).Calls);
        await CompactAsync(log, 10);
        Every.Item(await node.FetchAsync(1, 10), entry => Assert.Equal(10, entry.Record.Payload.Length));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(0)]
    [InlineData(300 * KiB)]
    [InlineData(16 * MiB)]
    public async Task Readers_at_random_places_get_the_log_while_it_is_written_flushed_and_taken_over(int cacheBytes)
    {
        var random = new Random(cacheBytes);
        for (var term = 1; term <= 4; term++)
        {
            await using var node = new CachingLeader(_model, cacheBytes, new WalOptions { MaxSegmentBytes = 700 * KiB });
            var log = await node.OpenAsync(term);
            await FillAsync(20, 100, log);
            for (var round = 0; round < 10; round++)
            {
                await Task.WhenAll(
                [
                    .. Enumerable.Range(0, 20).Select(_ => node.FetchAsync(random.NextInt64(1, log.LastDurableLsn - 8), 10)),
                    FillAsync(5, random.Next(50 * KiB), log),
                    random.Next(4) == 0 ? log.FlushAsync(default) : node.Node.Current.CheckpointAsync(rolls: random.Next(2) == 0),
                ]);
            }
        }
    }

    /// <summary>Leaves flushed logs of term 1.</summary>
    private async Task StoreAsync(int channels, int batches, int bytes)
    {
        await using var node = new CachingLeader(_model, cacheBytes: 0);
        var logs = await node.OpenAllAsync(1, channels);
        await FillAsync(batches, bytes, logs);
        await Task.WhenAll(logs.Select(log => log.FlushAsync(default)));
        await node.Node.Current.CheckpointAsync(rolls: true);
    }

    private sealed class Replica(long lastLsn) : IReplicaReads
    {
        public ValueTask<IReadOnlyList<WalRawBatch>> ReadAsync(string channel, long fromLsn, int maxBytes, CancellationToken ct) =>
            ValueTask.FromResult<IReadOnlyList<WalRawBatch>>(
                fromLsn > lastLsn ? [] : [new(1, fromLsn, fromLsn, WalBatchCodec.Encode(fromLsn, [Message(fromLsn, KiB)]))]);
    }
}
