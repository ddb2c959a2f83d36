using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Storage.Wal;

namespace Baton.Node.Tests.Log.Compaction;

/// <summary><c>max.compaction.lag.ms</c> of 30 minutes, on a node whose cleanup budget grants nothing.</summary>
public sealed class CompactionDeadlineTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Deadline = "cleanup.policy=compact min.cleanable.dirty.ratio=1 max.compaction.lag.ms=1800000";

    [Theory, Tier(Tier.Gate)]
    [InlineData(21, true, false)]
    [InlineData(21, true, true)]
    [InlineData(21, false, true)]
    [InlineData(28, true, false)]
    [InlineData(1, true, false)]
    public async Task A_deleted_value_stays_for_the_minimum_lag_and_is_in_no_blob_at_the_maximum(int minimum, bool isBusy, bool failsOver)
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        scene.Configure($"{Deadline} min.compaction.lag.ms={minimum * 60_000}");
        await scene.ProduceAsync(new("a", "secret"), new("a", null));
        for (var minute = 0; minute < 30; minute++)
        {
            Assert.True(minute >= minimum || await IsReadableAsync(scene));
            await (isBusy ? scene.ProduceAsync(new Message("b", "1")) : Task.CompletedTask);
            await (failsOver && minute is 3 or 25 ? scene.FailOverAsync() : Task.CompletedTask);
            await CheckAsync(scene, minutes: 1);
        }

        Assert.False(await IsReadableAsync(scene));
        Assert.False(await IsStoredAsync(scene));
    }

    [Fact]
    public async Task Readers_lose_an_overdue_value_although_its_blob_has_young_records()
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        await scene.ProduceAsync(new("a", "secret"), new("a", null));
        scene.Time.Skew += TimeSpan.FromMinutes(29);
        await scene.ProduceAsync(new("b", "1"), new("b", "2"));
        scene.Configure($"{Deadline} min.compaction.lag.ms=1260000");

        await CheckAsync(scene, minutes: 1);

        Assert.Equal([1L, 2, 3], (await scene.ConsumeAsync()).Select(m => m.Offset));
    }

    [Fact]
    public async Task The_next_leader_erases_at_once_what_a_pass_removed_just_before_a_crash()
    {
        await using var scene = await PartitionScene.StartAsync(fixture, ("Wal:RetryDelayMs", "0"));
        scene.Configure(Deadline);
        await scene.ProduceAsync(new("a", "secret"), new("a", null));
        var log = scene.Led.Log.Storage;
        scene.Calls.Before = call => log.Manifest.Compacted is null ? Task.CompletedTask : StorageCalls.FailFrom(1)(call);
        await Assert.ThrowsAsync<WalFaultedException>(() => CheckAsync(scene, minutes: 30));
        await scene.FailOverAsync();
        Assert.True(await IsStoredAsync(scene));

        await CheckAsync(scene, minutes: 0);

        Assert.False(await IsStoredAsync(scene));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(14)]
    [InlineData(300)]
    public async Task A_later_transaction_in_the_same_page_does_not_delay_the_deadline(int segments)
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        scene.Configure(Deadline);
        await RollAsync(segments);
        await scene.ProduceAsync(new("a", "secret"), new("a", null));
        await RollAsync(1);
        scene.Time.Skew += TimeSpan.FromMinutes(29);
        await scene.AppendAsync("c", "open", await scene.BeginAsync());
        await RollAsync(14);
        await scene.Led.Log.Index.PageAsync(default);
        Assert.True(scene.Led.Log.Storage.Manifest.Segments[0].Count > segments + 1);

        await CheckAsync(scene, minutes: 1);

        Assert.False(await IsStoredAsync(scene));

        async Task RollAsync(int count)
        {
            for (var i = 0; i < count; i++)
            {
                await scene.ProduceAsync(new Message("b", "1"));
                await scene.Led.Log.Storage.RollAsync();
            }
        }
    }

    private static async Task<bool> IsReadableAsync(PartitionScene scene) => (await scene.ConsumeAsync()).Exists(m => m.Value == "secret");

    private static async Task<bool> IsStoredAsync(PartitionScene scene) =>
        (await scene.BlobsAsync()).Values.Any(blob => blob.Contains("secret", StringComparison.Ordinal));

    private static Task CheckAsync(PartitionScene scene, int minutes)
    {
        scene.Time.Skew += TimeSpan.FromMinutes(minutes);
        return scene.CheckAsync();
    }
}
