using Azure.Core;
using Azure.Data.Tables;
using Baton.Storage.Tables;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Verification;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>The journal on the real storage protocol: its counts of calls, and what other programs find.</summary>
public sealed class JournalOnAccountTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private readonly string _channel = WalTestExtensions.NewChannel();

    [Fact]
    public async Task A_takeover_of_a_hundred_channels_until_each_has_a_new_record_takes_a_few_calls()
    {
        string[] channels = [.. Enumerable.Range(0, 100).Select(n => $"{_channel}-{n}")];
        await using var first = await NodeAsync();
        var before = await Task.WhenAll(channels.Select(c => first.OpenAsync(c, 1)));
        await Task.WhenAll(before.Select(l => l.Append("old").Durable));
        var calls = new FaultInjectingPolicy();
        await using var second = await NodeAsync(calls);
        var prepared = calls.Calls.Count;

        var after = await Task.WhenAll(channels.Select(c => second.OpenAsync(c, 2)));
        await Task.WhenAll(after.Select(l => l.Append("new").Durable));

        Assert.InRange(calls.Calls.Count - prepared, 1, 30);
        Every.Item(after, l => Assert.Equal(["old", "new"], l.State.Texts));
        Assert.Equal(["old", "new"], await (await fixture.NewWalAsync()).ReadTextsAsync(channels[42]));
    }

    [Theory]
    [InlineData("")]
    [InlineData("Compacted")]
    [InlineData("Journalled")]
    public async Task A_released_log_enters_the_journal_whole_and_its_live_leader_is_fenced(string rowPrefix)
    {
        var store = await fixture.NewWalAsync();
        var released = new UnjournalledLog(store.Wal.Storage, _channel, 1) { StoresPlaces = true };
        List<string> texts = [.. Enumerable.Range(1, 70).Select(n => $"{n}")];
        Assert.True(await released.TryCreateAsync());
        foreach (var text in texts)
        {
            await (text == "45" ? released.RollAsync() : Task.CompletedTask);
            await released.AppendAsync(WalTestExtensions.Message(text));
        }

        var row = new TableEntity(_channel, "manifest");
        LargeValue.Write(row, (await store.ReadManifestAsync(_channel, default))!, rowPrefix);
        await fixture.Open().Tables.GetTableClient("WalManifests").UpsertEntityAsync(row, TableUpdateMode.Replace);
        await using var node = await NodeAsync();

        var log = await node.OpenAsync(_channel, 2);

        Assert.Equal(texts, log.State.Texts);
        await Assert.ThrowsAsync<WalFencedException>(() => released.AppendAsync(WalTestExtensions.Message("late")));
        await log.Append("journalled").Durable;
        Assert.Equal([.. texts, "journalled"], await store.ReadTextsAsync(_channel));
        await log.Writer.FlushAsync(default);
        Assert.Equal([0, 0, 3], log.Writer.Manifest.Segments.Select(segment => (int)segment.FormatVersion));
        Assert.Equal(71, (await store.ReadHistoryAsync(_channel, default))!.CommittedLsn);
    }

    [Fact]
    public async Task The_verifier_shows_flushed_and_journalled_records_once_each_under_the_present_term()
    {
        await using var first = await NodeAsync();
        var before = await first.OpenAsync(_channel, 1);
        await before.Append("flushed").Durable;
        await before.Writer.FlushAsync(default);
        await before.Append("inherited").Durable;
        await using var second = await NodeAsync();
        await (await second.OpenAsync(_channel, 2)).Append("new").Durable;

        var verifier = new WalVerifier(fixture.Open(), new WalOptions(), TestMachine.Time);
        var manifest = (await verifier.ReadJournalsAsync([(await verifier.ReadManifestAsync(_channel, default))!], default))[0];
        var scanned = new List<WalScanned>();
        await foreach (var batch in verifier.ScanAsync(manifest, 1, long.MaxValue, default))
        {
            scanned.Add(batch);
        }

        Assert.Equal(2, manifest.Term);
        Assert.Equal(
            [("flushed", 1), ("inherited", 1), ("new", 2)], scanned.Select(s => (s.Batch!.Records[0].Text(), s.Segment.RecordTerm)));
    }

    [Fact]
    public async Task A_successor_finds_the_incremental_checkpoint_by_its_row()
    {
        await using var first = await NodeAsync();
        var before = await first.OpenAsync(_channel, 1);
        for (var n = 0; n < 25; n++)
        {
            await before.Append($"{n}").Durable;
        }

        await first.Journal.Current!.Checkpoints.Published;
        await using var second = await NodeAsync();
        var after = await second.OpenAsync(_channel, 2);

        Assert.Equal(before.State.Texts, after.State.Texts);
        Assert.Equal((0, 24), after.Writer.Unflushed.Backlog);
    }

    private async Task<JournalNode> NodeAsync(FaultInjectingPolicy? calls = null)
    {
        var storage = new AzureWalStorage(fixture.Open(Count, Count));
        await storage.PrepareAsync(default);
        return new JournalNode(storage);

        void Count(ClientOptions options) => options.AddPolicy(calls ?? new FaultInjectingPolicy(), HttpPipelinePosition.BeforeTransport);
    }
}
