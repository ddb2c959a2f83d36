using System.Collections.Concurrent;
using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>A leader's check of its term, on the real storage protocol.</summary>
public sealed class TermReadTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private readonly string _channel = WalTestExtensions.NewChannel();

    [Fact]
    public async Task It_is_one_small_read_with_10_channels_as_with_3000()
    {
        await fixture.PrepareLogsAsync();
        var responses = new ResponseSizes();
        var storage = fixture.Open(tables => tables.AddPolicy(responses, HttpPipelinePosition.PerCall));
        await using var node = new JournalNode(new AzureWalStorage(storage));
        await node.OpenAsync(_channel, 1);

        var few = await CheckBesideAsync(10);
        var many = await CheckBesideAsync(3_000);

        Assert.InRange(Assert.Single(few), 1, 500);
        Assert.InRange(Assert.Single(many), 1, 500);

        async Task<long[]> CheckBesideAsync(int channels)
        {
            var others = Enumerable.Range(0, channels).Select(n => ($"{_channel}-{n}", 1L));
            await node.Store.Directory.ChangeAsync(d => d.HandOver("other", "other", others), default);
            await TestMachine.UntilIdleAsync();
            responses.Bytes.Clear();
            Assert.Equal(1, await node.Store.ReadTermAsync(_channel, default));
            return [.. responses.Bytes];
        }
    }

    [Fact]
    public async Task It_shows_a_takeover_also_after_the_successor_has_released_the_channel()
    {
        await fixture.PrepareLogsAsync();
        await using var first = new JournalNode(new AzureWalStorage(fixture.Open()));
        await using var second = new JournalNode(new AzureWalStorage(fixture.Open()));
        await (await first.OpenAsync(_channel, 1)).Append("one").Durable;

        var next = await second.OpenAsync(_channel, 2);
        Assert.Equal(2, await first.Store.ReadTermAsync(_channel, default));

        await next.Writer.DisposeAsync();
        await second.WaitAsync(() => second.Store.Directory.Known.TermOf(_channel) == 0, TimeSpan.FromSeconds(1));
        Assert.Equal(2, await first.Store.ReadTermAsync(_channel, default));
    }

    private sealed class ResponseSizes : HttpPipelineSynchronousPolicy
    {
        public ConcurrentQueue<long> Bytes { get; } = new();

        public override void OnReceivedResponse(HttpMessage message)
        {
            var body = new MemoryStream();
            message.Response.ContentStream?.CopyTo(body);
            body.Position = 0;
            message.Response.ContentStream = body;
            Bytes.Enqueue(body.Length);
        }
    }
}
