using System.Text;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;

namespace Baton.Node.Tests.Kafka;

public sealed class DamagedFetchTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_fetch_gets_the_batches_before_the_damage_and_the_next_one_the_error()
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        foreach (var value in new[] { "first", "second", "damaged", "last" })
        {
            await scene.ProduceAsync(new Message("k", value));
        }

        await scene.Leader.FlushAsync();
        var (name, text) = (await scene.BlobsAsync()).Single(b => b.Value.Contains("damaged", StringComparison.Ordinal));
        var blobs = fixture.Logs().Segments;
        await blobs.DeleteAsync(name, default);
        await blobs.CreateAsync(name, default);
        await blobs.AppendAsync(name, 0, Encoding.Latin1.GetBytes(text.Replace("damaged", "DAMAGED", StringComparison.Ordinal)), default);

        var (head, messages) = await scene.FetchAsync(0);

        Assert.Equal((null, "first second"), (head.Error, string.Join(' ', messages.Select(m => m.Value))));
        Assert.Equal(ApiErrorCode.CorruptMessage, (await scene.FetchAsync(2)).Head.Error);
    }
}
