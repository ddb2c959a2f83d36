using System.Net.Http.Headers;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Kafka.Records;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Pairs.Cdc;

/// <summary>A Kafka batch takes several LSNs and is known by its last. Replication must work wherever a position falls in one.</summary>
public sealed class BatchShippingTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_log_that_begins_with_a_batch_is_replicated()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        await AppendBatchAsync(scene, 3);

        await scene.ConfigureAndRunAsync();
        await AppendBatchAsync(scene, 2);

        await scene.AreSameAsync();
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_new_target_gets_a_log_that_was_trimmed_up_to_a_batch()
    {
        await using var scene = await CdcScene.SetAsync(fixture, ShippingTests.Trimming);
        await TrimAsync(scene);

        await scene.ConfigureAndRunAsync();

        await scene.StandsAsync(CdcPhase.Shipping);
        await scene.AreSameAsync(Assert.Single(scene.Progress()!.Missing!).LastLsn + 1);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_new_leader_continues_after_the_log_was_trimmed_up_to_a_batch()
    {
        await using var scene = await CdcScene.SetAsync(fixture, ShippingTests.Trimming);
        await scene.ReplicateAsync();
        await scene.StandsAsync(CdcPhase.Shipping);
        await TrimAsync(scene);
        await scene.Source.StopAsync();

        await scene.LeadSourceAsync(2, ShippingTests.Trimming);
        var last = (await AppendBatchAsync(scene, 2)).LastLsn;

        await Eventually.HoldsAsync(
            () => Task.FromResult(scene.Progress() is { Missing: null } progress && progress.AckedLsn >= last),
            () => $"LSN {last} is delivered: {scene.Progress()}");
    }

    [Fact]
    public async Task A_position_in_a_lost_log_is_not_trusted_because_it_falls_inside_a_batch_of_the_new_log()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        await scene.Source.AppendAsync(scene.SourceChannel, "first");
        await AppendBatchAsync(scene, 5);
        await scene.ConfigureTargetAsync(scene.ToB);
        var old = new ReadMessage(3, 50, Core.Log.Wal.WalRecordType.Message, null, null, "old"u8.ToArray());
        await TestNode.OkAsync<ReplicateResponse>(scene.Target.PostAsync(
            $"channels/{scene.TargetChannel}/replicate", new ReplicateRequest("a", scene.SourceChannel, [old]), scene.Target.Control));

        await scene.ConfigureAndRunAsync();

        await Eventually.HoldsAsync(() => scene.Progress()?.AckedLsn >= scene.ConfigLsn, "everything is delivered");
        string[] all = ["old", .. await CdcScene.TextsAsync(scene.Source, scene.SourceChannel)];
        Assert.Equal(all, await CdcScene.TextsAsync(scene.Target, scene.TargetChannel));
    }

    [Fact]
    public async Task A_target_denies_a_position_of_another_log_that_falls_inside_one_of_its_batches()
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        var batch = await AppendBatchAsync(scene, 5);
        await scene.ConfigureSourceAsync(
            new ReplicateConfiguration([scene.ClusterA, scene.ClusterB], new ReplicateTopology([new ReplicateEdge("b", "a")])));

        Assert.True(await HoldsAsync(batch.LastLsn, batch.TimeTick));
        Assert.False(await HoldsAsync(batch.LastLsn - 2, 50));

        async Task<bool> HoldsAsync(long lsn, long tick)
        {
            var hello = new ReplicateRequest("b", scene.TargetChannel, []) { Followed = new("a", scene.SourceChannel, lsn, tick) };
            var response = await TestNode.OkAsync<ReplicateResponse>(
                scene.Source.PostAsync($"channels/{scene.SourceChannel}/replicate", hello, scene.Source.Control));
            return response.Knowledge!.HoldsFollowed;
        }
    }

    private static async Task TrimAsync(CdcScene scene)
    {
        const int mostBatches = 400;
        for (var i = 0; i < mostBatches && await ShippingTests.FirstAsync(scene) == 1; i++)
        {
            await AppendBatchAsync(scene, 2);
            await TestMachine.UntilIdleAsync();
        }

        await Eventually.HoldsAsync(async () => await ShippingTests.FirstAsync(scene) > 1, "the beginning is deleted");
    }

    private static async Task<AppendResponse> AppendBatchAsync(CdcScene scene, int messages)
    {
        var batch = RecordBatch.Of(
            [.. Enumerable.Range(0, messages).Select(i => new KafkaRecord(i, 5_000, null, Encoding.UTF8.GetBytes($"m{i}"), []))]);
        using var content = new ByteArrayContent(batch) { Headers = { ContentType = new MediaTypeHeaderValue(KafkaBatch.MediaType) } };
        return await TestNode.OkAsync<AppendResponse>(
            scene.Source.Client.PostAsync(new Uri($"channels/{scene.SourceChannel}/messages", UriKind.Relative), content));
    }
}
