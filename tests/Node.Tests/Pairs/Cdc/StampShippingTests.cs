using System.Net;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Pairs.Cdc;

/// <summary>A producer that got no response retries at the new primary.</summary>
public sealed class StampShippingTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory, Tier(Tier.Gate)]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(7)]
    public async Task A_replicated_append_that_is_retried_after_a_promotion_is_in_the_log_once(int messages)
    {
        await using var scene = await CdcScene.SetAsync(fixture, ("Cdc:MaxRecords", "3"));
        await scene.ReplicateAsync();
        await AppendAsync(scene.Source, scene.SourceChannel, sequence: 1, messages);
        await scene.AreSameAsync();
        await scene.ConfigureTargetAsync(scene.AloneB, forced: true);

        await AppendAsync(scene.Target, scene.TargetChannel, sequence: 1, messages);
        await AppendAsync(scene.Target, scene.TargetChannel, sequence: 2, 1);

        string[] once = [.. Enumerable.Range(0, messages).Select(i => $"1.{i}"), "2.0"];
        Assert.Equal(once, await CdcScene.TextsAsync(scene.Target, scene.TargetChannel));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("K7", 1L, WalRecordType.Message)]
    [InlineData("till", -1L, WalRecordType.Message)]
    [InlineData("till", null, WalRecordType.Message)]
    [InlineData("till", 1L, WalRecordType.TimeTick)]
    public async Task A_replicated_record_with_an_invalid_stamp_is_rejected(string id, long? sequence, WalRecordType type)
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        await scene.ConfigureTargetAsync(scene.ToB);
        var record = new ReadMessage(1, 50, type, null, null, []) { Producer = new ProducerStamp(id, sequence) };

        using var response = await scene.Target.PostAsync(
            $"channels/{scene.TargetChannel}/replicate", new ReplicateRequest("a", scene.SourceChannel, [record]), scene.Target.Control);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    private static Task<AppendResponse> AppendAsync(TestNode node, string channel, long sequence, int messages)
    {
        var bodies = Enumerable.Range(0, messages).Select(i => new MessageBody(Encoding.UTF8.GetBytes($"{sequence}.{i}")));
        return TestNode.OkAsync<AppendResponse>(
            node.PostAsync($"channels/{channel}/messages", new AppendRequest([.. bodies], new ProducerStamp("till", sequence))));
    }
}
