using Azure.Core.Pipeline;
using Baton.Storage.Tests.Wal.Journals;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Store;

namespace Baton.Storage.Tests.Wal.HttpFaults;

/// <summary>A log's life over a bad network: opened, appended to, rolled, read, taken over, appended to again. What it holds in the end is known.</summary>
/// <param name="fixture">An account that no other life uses meanwhile: conflicts on the directory would change the calls.</param>
/// <param name="clean">A store over a good network, to look with afterwards.</param>
internal sealed class FaultyScenario(StorageFixture fixture, WalStore clean)
{
    private static WalOptions Options => new() { MaxSegmentBlocks = 3, MaxAttempts = 30, RetryDelayMs = 0, RetryMaxDelayMs = 0 };

    /// <summary>Lives it once.</summary>
    /// <param name="draw">The fate of each call from the first opening on.</param>
    public async Task RunAsync(Func<HttpRequestMessage, HttpFault?> draw)
    {
        using var network = new FaultyHandler(draw);
        using var http = new HttpClient(network) { Timeout = Timeout.InfiniteTimeSpan };
        var transport = new HttpClientTransport(http);
        var storage = fixture.Open(tables => tables.Transport = transport, blobs => blobs.Transport = transport);
        var channel = WalTestExtensions.NewChannel();
        await LiveAsync(new AzureWalStorage(storage), channel, network);
    }

    // The first node loses one of its two channels, which has records in its own log, before the checkpoint and after it.
    private async Task LiveAsync(IWalStorage storage, string channel, FaultyHandler network)
    {
        var neighbour = WalTestExtensions.NewChannel();
        await using var first = new JournalNode(storage, Options);
        var (lost, kept) = (await first.OpenAsync(channel, 1), await first.OpenAsync(neighbour, 1));
        await lost.Append("a").Durable;
        await lost.Writer.FlushAsync(default);
        await first.Journal.Together(() => Task.WhenAll(lost.Append("b").Durable, lost.Append("c").Durable, kept.Append("x").Durable));
        await first.Current.CheckpointAsync(rolls: true);
        await lost.Append("d").Durable;

        await using var second = new JournalNode(storage, Options);
        Assert.Equal("abcd", string.Concat(await second.Store.ReadTextsAsync(channel)));
        var taken = await second.OpenAsync(channel, 2);
        Assert.Equal(("abcd", 3), (string.Concat(taken.State.Texts), taken.State.RestoredLsn));
        var (late, resent) = first.Journal.Together(() => (lost.Append("late"), kept.Append("y")));
        await Assert.ThrowsAsync<WalFencedException>(() => late.Durable);
        await resent.Durable;
        await taken.Append("e").Durable;
        await taken.Writer.FlushAsync(default);
        await taken.Append("f").Durable;
        await second.Current.TrimAsync(checkpoint: null);
        await network.ArriveAsync();

        await using var third = new JournalNode(clean.Wal.Storage);
        foreach (var (name, expected) in new[] { (channel, "abcdef"), (neighbour, "xy") })
        {
            Assert.Equal(expected, string.Concat(await clean.ReadTextsAsync(name)));
            var log = await third.OpenAsync(name, 3, writesState: false);
            Assert.Equal(expected, string.Concat(log.State.Texts));
            await log.Writer.DisposeAsync();
            await log.Writer.FlushAsync(default);
        }

        // The deletions meet the faults too, and leave no journal for the next life.
        await third.Store.Directory.ChangeAsync(
            d => d.Trim(third.Journal.Current!.Id, null, third.Journal.Current.Writers.Select(w => w.Progress)), default);
        await second.Store.Directory.ReadAsync(default);
        await second.Store.Directory.SweepAsync(default);
        await network.ArriveAsync();
        Assert.Empty(await clean.Wal.Storage.Segments.ListAsync(JournalFormat.Folder, default));
        Assert.Equal("abcdef", string.Concat(await clean.ReadTextsAsync(channel)));
    }
}
