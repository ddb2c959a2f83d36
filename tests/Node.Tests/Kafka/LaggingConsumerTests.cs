using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Time;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Recovery;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;
using Baton.Storage.Wal.Takeover;
using Baton.Storage.Wal.Unflushed;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Kafka;

/// <summary>A consumer whose records are neither flushed nor in its leader's memory.</summary>
public sealed class LaggingConsumerTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory, Tier(Tier.Gate)]
    [InlineData(true, 0)]
    [InlineData(false, 320)]
    public async Task After_a_failover_the_ends_an_offset_by_time_and_a_committed_fetch_take_few_blocks(bool hasReplica, int maxBlocks)
    {
        const int Messages = 800;
        var blocks = new JournalBlockReads();
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var first = await TestNode.StartAsync(
            fixture, scene.Plane, "node-1", builder => builder.Services.AddSingleton<ILogInterceptor>(blocks));
        await using var next = await scene.StartFollowerWithAsync<ILogInterceptor>(blocks);
        await LeadAsync(first, 1);
        for (var i = 0; i < Messages; i++)
        {
            await first.AppendAsync(scene.Channel, new string('x', 500));
        }

        // With an open transaction the state does not say where readers end.
        await TestNode.OkAsync<BeginTransactionResponse>(
            first.PostAsync($"channels/{scene.Channel}/transactions", new BeginTransactionRequest(3_600_000)));
        await first.CheckpointAsync();
        if (hasReplica)
        {
            scene.AssignFollower();
            await scene.FollowsAsync(next, Messages + 1);
        }

        var wanted = Assert.Single(await scene.OpenStore().ReadAsync(scene.Channel, 230, 230, default).ToListAsync());
        first.Tables.IsDown = true;
        await LeadAsync(next, 2);
        var log = next.Services.GetRequiredService<ChannelTable>().Led(scene.Channel).Partition!.Kafka;

        var read = await blocks.CountAsync(async () =>
        {
            Assert.Equal(Messages + 1, (await log.EndsAsync(default)).StableLsn);
            var lookup = await log.FirstAtAsync(wanted.Record.TimeTick / TimeTicks.PerMillisecond, Isolation.Committed, null, default);
            var lsn = lookup.Found!.Value.Lsn;
            Assert.InRange(lsn, 1, wanted.Lsn);
            Assert.NotEmpty((await log.FetchAsync(lsn, 1024 * 1024, Isolation.Committed, default)).Batches);
        });

        Assert.InRange(read, 0, maxBlocks);

        Task LeadAsync(TestNode node, long term)
        {
            scene.Plane.Assign(node.Id, term, scene.Channel);
            return node.LeadsAsync(scene.Channel, term);
        }
    }

    [Fact]
    public async Task Spilled_records_are_served_from_the_replicas_budget_and_leave_the_disk_when_they_are_flushed()
    {
        const int Budget = 16 * 1024 * 1024;
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var node = await scene.LeadAsync(
            settings: [("Replicas:Folder", scene.Folder), ("Replicas:MaxBytes", $"{Budget}"), ("Node:MaxRecentBytes", "0")]);
        var (journal, replicas) = (node.Services.GetRequiredService<NodeJournal>(), node.Services.GetRequiredService<ReplicaStore>());
        await node.AppendAsync(scene.Channel, "secret");

        await journal.Current!.Spill.WriteAsync();

        Assert.Equal((0, 1), (journal.UnflushedBytes, Files()));
        Assert.Equal(["secret"], await node.TextsAsync(scene.Channel));
        await Eventually.HoldsAsync(() => replicas is { BudgetBytes: < Budget, Spill.BudgetBytes: Budget / 2 }, "the budget is shared");
        await node.FlushAsync();
        await Eventually.HoldsAsync(() => Files() == 0, "the file is deleted");

        int Files() => Directory.GetFiles(Path.Combine(scene.Folder, SpillFiles.FolderName, ReplicaDisk.FolderName), "*.blocks").Length;
    }
}
