using Baton.Core.Metadata;
using Baton.Node.Log.Channels;
using Baton.Node.Log.Partitions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Log.Retention;

/// <summary>Which cleanup of a partition waits for the node's budget, and what it costs.</summary>
public sealed class PacedCleanupTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task Retention_and_DeleteRecords_move_the_start_without_a_blob_write_and_the_next_leader_erases_the_bytes()
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        scene.Configure("retention.ms=1000");
        await scene.ProduceAsync(new Message("k", "secret"));
        await CheckAsync(scene, seconds: 2);
        scene.Calls.Reset();

        await scene.ProduceAsync(new Message("k", "secret"));
        await CheckAsync(scene, seconds: 2);
        Assert.Equal(2, await scene.StartOffsetAsync());
        await scene.ProduceAsync(new Message("k", "secret"));
        await scene.Led.Partition!.Kafka.DeleteMessagesAsync(beforeLsn: 4, default);

        Assert.Equal(0, scene.Calls.Writes);
        Assert.NotNull(scene.Led.Partition!.Cleanup.Waiting);
        await scene.FailOverAsync();
        Assert.Equal(3, await scene.StartOffsetAsync());
        await scene.CleanAsync();
        Assert.DoesNotContain("secret", string.Concat((await scene.BlobsAsync()).Values), StringComparison.Ordinal);
        await scene.ProduceAsync(new Message("k", "new"));
        Assert.Equal([new Message("k", "new", Offset: 3)], await scene.ConsumeAsync());
    }

    [Theory]
    [InlineData("retention.ms=1000")]
    [InlineData("cleanup.policy=compact segment.ms=1 min.cleanable.dirty.ratio=0")]
    public async Task A_run_makes_no_more_blob_writes_than_it_is_charged(string configs)
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        scene.Configure(configs);
        await scene.ProduceAsync(new("k", "1"), new("k", "2"));
        await CheckAsync(scene, seconds: 2);
        await scene.CleanAsync();
        await scene.ProduceAsync(new("k", "3"), new("k", "4"));
        await CheckAsync(scene, seconds: 2);
        await CheckAsync(scene, seconds: 0);
        Assert.Equal(CleanupBudget.RunWrites, scene.Led.Partition!.Cleanup.Waiting?.Writes);
        scene.Calls.Reset();

        await scene.CleanAsync();
        await CheckAsync(scene, seconds: 0);

        // One is left for the flush of what a producer appends meanwhile.
        Assert.InRange(scene.Calls.Writes, 1, CleanupBudget.RunWrites - 1);
        Assert.Null(scene.Led.Partition!.Cleanup.Waiting);
    }

    [Fact]
    public async Task Compaction_keeps_its_place_while_the_metadata_is_stale_and_waits_no_longer_than_the_maximum_lag()
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        scene.Configure("cleanup.policy=compact segment.ms=1 max.compaction.lag.ms=3600000");
        await scene.ProduceAsync(new("k", "1"), new("k", "2"));
        await CheckAsync(scene, seconds: 1);
        await scene.Led.Partition!.Cleanup.RunAsync(() => null, default);
        await CheckAsync(scene, seconds: 1_800);
        Assert.True(scene.Led.Partition!.Cleanup.Waiting is { Waited.TotalSeconds: >= 1_800, Bytes: > 0 });
        Assert.Equal(2, (await scene.ConsumeAsync()).Count);

        await CheckAsync(scene, seconds: 1_800);

        Assert.Equal("2", Assert.Single(await scene.ConsumeAsync()).Value);
    }

    [Fact]
    public async Task A_paced_node_compacts_eight_partitions_at_once_and_the_others_wait()
    {
        const int Partitions = 16;
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1, ("Wal:PaceMs", "1"), ("Node:CleanupIntervalMs", "20"));
        var config = new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["segment.ms"] = "1" };
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("t", Partitions, 1, config));
        await Task.WhenAll(Enumerable.Range(0, Partitions).Select(p => scene.Leader.AppendAsync($"t-{p}", "one")));
        var channels = scene.Leader.Services.GetRequiredService<ChannelTable>();

        await Eventually.HoldsAsync(
            () => channels.Partitions().Count(c => c.Cleanup.Compaction.ThroughLsn > 0) >= 8
                && channels.Partitions().Any(c => c.Cleanup.Waiting is { Waited.TotalMilliseconds: > 100 }),
            "some partitions are compacted, and others have waited for several checks");
    }

    private static async Task CheckAsync(PartitionScene scene, int seconds)
    {
        await scene.Time.PauseAsync(TimeSpan.FromSeconds(seconds));
        await scene.CheckAsync();
    }
}
