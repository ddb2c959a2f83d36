using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;

namespace Baton.Node.Tests.Kafka;

public sealed class SeekAfterFailoverTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact, Tier(Tier.Gate)]
    public async Task A_fetch_without_a_size_limit_reads_under_8_MiB_of_the_old_leaders_journal()
    {
        // A flush would be due at 16 MiB.
        await using var scene = await PartitionScene.StartAsync(fixture, ("Wal:MaxBatchBytes", "16777216"));
        for (var i = 0; i < 24; i++)
        {
            await scene.ProduceAsync(new Message("k", new string('x', 500_000)));
        }

        await scene.Leader.CheckpointAsync();
        await scene.FailOverAsync();
        scene.Calls.Reset();

        var (head, messages) = await scene.FetchAsync(6);

        Assert.Equal((6, true), (messages[0].Offset, head.HasMore));
        Assert.InRange(scene.Calls.ReadBytes, 1, 8 * 1024 * 1024);
        Assert.Equal(24, (await scene.ConsumeAsync()).Count);
    }
}
