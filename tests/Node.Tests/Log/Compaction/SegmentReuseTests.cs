using Baton.Node.Log.Partitions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Log.Compaction;

/// <summary>What the passes over a large table write, and what they hold meanwhile. A batch has 100 kB, and fills a pass.</summary>
public sealed class SegmentReuseTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Eager = "cleanup.policy=compact segment.ms=1 min.cleanable.dirty.ratio=0";

    private PartitionScene _scene = null!;

    private IReadOnlyList<WalExtent> Segments => _scene.Led.Log.Storage.Manifest.Compacted?.Segments ?? [];

    private CleanupLimits Limits => _scene.Leader.Services.GetRequiredService<CleanupLimits>();

    public async ValueTask InitializeAsync()
    {
        _scene = await PartitionScene.StartAsync(fixture, ("Node:MaxCompactionKeys", "10"));
        _scene.Configure(Eager);
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact, Tier(Tier.Gate)]
    public async Task Forty_passes_over_distinct_keys_write_each_about_twice_and_leave_few_segments()
    {
        await LoadAsync(batches: 40);

        Assert.InRange(await CleanAsync(), 4_000_000, 8_100_000);

        Assert.InRange((await _scene.BlobsAsync()).Count, 2, 12);
        Assert.Equal(400, (await _scene.ConsumeAsync()).Count);
        await _scene.VerifyAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_the_segment_that_loses_a_record_is_rewritten_and_its_old_blob_is_deleted(bool failsOver)
    {
        await LoadAsync(batches: 3);
        await CleanAsync();
        var before = Segments;
        await (failsOver ? _scene.FailOverAsync() : Task.CompletedTask);
        await _scene.ProduceAsync(new Message("1-5", null));

        Assert.InRange(await CleanAsync(), 90_000, 100_000);

        Assert.Equal([before[0], before[2]], Segments.Intersect(before));
        Assert.Equal(Enumerable.Range(0, 31).Except([15]), (await _scene.ConsumeAsync()).Select(m => (int)m.Offset));
        Assert.DoesNotContain("value of 1-5", string.Concat((await _scene.BlobsAsync()).Values), StringComparison.Ordinal);
        await _scene.VerifyAsync();
    }

    [Fact]
    public async Task A_busy_key_does_not_have_every_pass_rewrite_the_quiet_ones()
    {
        await _scene.ProduceAsync(new Message("a", new string('x', 600_000)));
        await _scene.ProduceAsync(new Message("b", new string('x', 600_000)));
        var written = new List<long>();
        for (var pass = 0; pass < 6; pass++)
        {
            await _scene.ProduceAsync(new Message("busy", "1"));
            await _scene.ProduceAsync(new Message("busy", "2"));
            written.Add(await CleanAsync());
        }

        Every.Item(written.Skip(2), bytes => Assert.InRange(bytes, 1, 1_000));
        Assert.Equal([0L, 1, 13], (await _scene.ConsumeAsync()).Select(m => m.Offset));
    }

    [Fact]
    public async Task A_reader_stops_seeing_a_tombstone_that_expires_in_an_early_segment_of_an_idle_partition()
    {
        await _scene.ProduceAsync(new Message("gone", null));
        await LoadAsync(batches: 3);
        await CleanAsync();
        Assert.Equal(31, (await _scene.ConsumeAsync()).Count);
        _scene.Time.Skew += TimeSpan.FromDays(1);

        await CleanAsync();

        Assert.Equal(30, (await _scene.ConsumeAsync()).Count);
    }

    [Fact]
    public async Task A_pass_does_not_list_a_segment_that_was_trimmed_meanwhile()
    {
        await LoadAsync(batches: 2);
        await CleanAsync();
        var log = _scene.Led.Log;
        var last = Assert.Single(await log.RecordsAsync(11, 20, default).ToListAsync());
        var pass = await log.Storage.BeginCompactionAsync(default);
        await pass.ReuseAsync((WalSegment)Segments[0], default);
        await pass.AddAsync(last.Lsn, last.Record, 0, default);
        await _scene.Led.Partition!.Kafka.DeleteMessagesAsync(beforeLsn: 11, default);
        await log.Storage.TrimAsync(long.MaxValue, default);

        await Assert.ThrowsAsync<WalFaultedException>(() => pass.ListAsync([], 0, null, default));

        await _scene.VerifyAsync();
    }

    [Fact]
    public async Task An_abandoned_pass_deletes_no_segment_that_it_reused()
    {
        await LoadAsync(batches: 2);
        await CleanAsync();
        var pass = await _scene.Led.Log.Storage.BeginCompactionAsync(default);
        await pass.ReuseAsync((WalSegment)Segments[0], default);

        await pass.AbandonAsync(default);

        await _scene.VerifyAsync();
    }

    [Fact]
    public async Task A_waiting_partition_gets_the_slot_after_one_pass()
    {
        await LoadAsync(batches: 3);
        var slots = Limits.Compactions;
        await slots.WaitAsync();
        var waiter = new Lazy<Task>(() => slots.WaitAsync());
        _scene.Calls.Before = _ => Task.FromResult(slots.CurrentCount == 0 ? waiter.Value : null);
        _scene.Time.Skew += TimeSpan.FromSeconds(1);

        var cleaning = _scene.CleanAsync();
        await Eventually.HoldsAsync(() => waiter is { IsValueCreated: true, Value.IsCompleted: true }, "the waiter has the slot");

        Assert.Equal(10, Segments[^1].LastLsn);
        slots.Release(2);
        await cleaning;
        Assert.Equal(30, Segments[^1].LastLsn);
    }

    [Fact]
    public async Task A_topic_with_a_maximum_lag_does_not_queue_behind_those_without()
    {
        _scene.Configure($"{Eager} max.compaction.lag.ms=1");
        await LoadAsync(batches: 1);
        await Limits.CompactionsWithoutDeadline.WaitAsync();
        await Limits.CompactionsWithoutDeadline.WaitAsync();

        var cleaning = CleanAsync();

        await Eventually.HoldsAsync(() => Segments.Count == 1, "the partition is compacted");
        await cleaning;
    }

    private async Task LoadAsync(int batches)
    {
        for (var batch = 0; batch < batches; batch++)
        {
            var keys = Enumerable.Range(0, 10).Select(k => $"{batch}-{k}");
            await _scene.ProduceAsync([.. keys.Select(key => new Message(key, $"value of {key}".PadRight(10_000)))]);
        }
    }

    /// <summary>Returns the bytes that were appended to compacted segments.</summary>
    private async Task<long> CleanAsync()
    {
        _scene.Time.Skew += TimeSpan.FromSeconds(1);
        var before = _scene.Calls.CompactedBytes;
        await _scene.CleanAsync();
        return _scene.Calls.CompactedBytes - before;
    }
}
