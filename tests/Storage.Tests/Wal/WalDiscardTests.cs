using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Store;

namespace Baton.Storage.Tests.Wal;

/// <summary>The log of a deleted channel goes after its retention, whatever is cut short; what somebody wants stays.</summary>
public sealed class WalDiscardTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(1);

    private readonly string _channel = WalTestExtensions.NewChannel();
    private readonly TimeProvider _time = TestMachine.Time;

    [Fact]
    public async Task It_goes_whole_after_its_retention_and_its_former_writer_is_fenced()
    {
        var store = await StoreAsync();
        var writer = await WriteAsync(store);

        Assert.Empty(await DiscardAsync(store));
        await TestMachine.AdvanceAsync(Retention - TimeSpan.FromSeconds(1));
        Assert.Empty(await DiscardAsync(store));
        Assert.NotEmpty(await BlobsAsync());
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal([_channel], await DiscardAsync(store));
        Assert.Empty(await BlobsAsync());
        Assert.Empty(await DiscardAsync(store));
        await Assert.ThrowsAsync<WalFencedException>(() => writer.AppendAsync("late"));
    }

    [Fact]
    public async Task A_channel_that_is_made_again_begins_anew_and_its_retention_too()
    {
        var store = await StoreAsync();
        await WriteAsync(store);
        await DiscardAsync(store);
        await TestMachine.AdvanceAsync(Retention);
        await DiscardAsync(store);

        await using var writer = await store.OpenAsync(_channel, 3);
        await writer.StoreAsync("anew");
        Assert.Empty(await DiscardAsync(store));

        Assert.Equal(["anew"], await store.ReadTextsAsync(_channel));
    }

    [Fact]
    public async Task One_that_is_opened_again_before_its_retention_is_over_goes_on_from_what_is_there()
    {
        var store = await StoreAsync();
        await WriteAsync(store);
        await DiscardAsync(store);
        await using var writer = await store.OpenAsync(_channel, 2);
        await TestMachine.AdvanceAsync(Retention);

        Assert.Empty(await DiscardAsync(store));

        Assert.Equal(["a", "b", "c"], await store.ReadTextsAsync(_channel));
    }

    [Fact]
    public async Task What_is_wanted_again_while_it_is_looked_at_stays()
    {
        var store = await StoreAsync();
        await WriteAsync(store);
        await DiscardAsync(store);
        await TestMachine.AdvanceAsync(Retention);
        var asked = 0;

        await store.DiscardAsync(
            async _ => ++asked == 1 ? await OthersAsync() : new HashSet<string> { _channel }, Retention, CancellationToken.None);

        Assert.Equal((2, 3), (asked, (await store.ReadTextsAsync(_channel)).Count));
    }

    [Fact]
    public async Task A_pin_holds_it()
    {
        var store = await StoreAsync();
        await WriteAsync(store);
        await DiscardAsync(store);
        await TestMachine.AdvanceAsync(Retention);
        await store.PinAsync(_channel, "reader", 1, TimeSpan.FromHours(1), CancellationToken.None);

        Assert.Empty(await DiscardAsync(store));
        Assert.NotEmpty(await BlobsAsync());
        await store.ReleasePinAsync(_channel, "reader", CancellationToken.None);

        Assert.Equal([_channel], await DiscardAsync(store));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(Loss.BeforeSending)]
    [InlineData(Loss.Answer)]
    public async Task Cut_short_at_any_write_the_next_look_ends_it(Loss loss)
    {
        var whole = await StoreAsync();
        var cut = 0;
        for (var nth = 1; ; nth++)
        {
            Assert.True(nth < 30, "an erasure takes a handful of writes");
            var faults = new FaultInjectingPolicy();
            var store = await StoreAsync(faults);
            await WriteAsync(whole, term: nth * 10);
            await DiscardAsync(whole);
            await TestMachine.AdvanceAsync(Retention);
            faults.Lose(loss, FaultInjectingPolicy.IsWrite, nth, times: 1_000);
            try
            {
                await DiscardAsync(store);
                break;
            }
            catch (WalFaultedException)
            {
                cut++;
            }

            await DiscardAsync(whole);
            Assert.Empty(await BlobsAsync());
            Assert.DoesNotContain(_channel, await ListAsync());
            Assert.DoesNotContain(
                await whole.Wal.Storage.Segments.ListAsync(JournalFormat.Folder, default),
                blob => JournalFormat.ParseBlobName(blob) is var (id, segment) && whole.Directory.Known.IsObsolete(id, segment));
        }

        // The manifest, the directory, the journal's checkpoint and segments, the removals, three blobs, the manifest.
        Assert.InRange(cut, 9, 20);
    }

    private async Task<WalStore> StoreAsync(FaultInjectingPolicy? faults = null)
    {
        var storage = fixture.Open(
            tables => Configure(tables, faults),
            blobs => Configure(blobs, faults));
        var options = new WalOptions { MaxSegmentBlocks = 3, RetryDelayMs = 0, MaxAttempts = faults is null ? 10 : 1 };
        var store = TestWalStore.On(storage, options, _time);
        await store.PrepareAsync(CancellationToken.None);
        return store;
    }

    private static void Configure(Azure.Core.ClientOptions options, FaultInjectingPolicy? faults)
    {
        options.Retry.MaxRetries = faults is null ? 3 : 0;
        if (faults is not null)
        {
            options.AddPolicy(faults, Azure.Core.HttpPipelinePosition.BeforeTransport);
        }
    }

    // Two segments and a snapshot.
    private async Task<JournalledWriter> WriteAsync(WalStore store, long term = 1)
    {
        var writer = await store.OpenAsync(_channel, term);
        foreach (var text in new[] { "a", "b", "c" })
        {
            await writer.StoreAsync(text);
        }

        await writer.WriteSnapshotAsync(1, "a"u8.ToArray(), CancellationToken.None);
        return writer;
    }

    private async Task<IReadOnlyList<string>> DiscardAsync(WalStore store) =>
        await store.DiscardAsync(_ => OthersAsync(), Retention, CancellationToken.None);

    // The tests share an account.
    private async Task<IReadOnlySet<string>> OthersAsync() =>
        (await ListAsync()).Where(c => c != _channel).ToHashSet(StringComparer.Ordinal);

    private Task<IReadOnlyList<string>> ListAsync() => new AzureWalStorage(fixture.Open()).ListChannelsAsync(CancellationToken.None);

    private async Task<IReadOnlyList<string>> BlobsAsync()
    {
        var storage = new AzureWalStorage(fixture.Open());
        return
        [
            .. await storage.Segments.ListAsync(_channel + "/", CancellationToken.None),
            .. await storage.Snapshots.ListAsync(_channel + "/", CancellationToken.None),
        ];
    }
}
