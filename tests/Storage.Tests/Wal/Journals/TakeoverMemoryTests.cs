using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>Takeovers of a journal that is four times as large as the successor's memory.</summary>
public sealed class TakeoverMemoryTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_a_state_or_without_a_recent_checkpoint_a_takeover_holds_about_one_segment(bool hasStates)
    {
        var storage = await LeaveAsync(hasStates);
        storage.LacksRows = true;
        await using var node = new JournalNode(storage, LongJournal.SmallMemory);

        var logs = await storage.TakeOverAsync(node, 2);

        // The first pass looks for states, and drops what it reads. All channels share the second.
        Assert.InRange(storage.MostHeldBytes - LongJournal.Bytes, 1, 4 * LongJournal.SegmentBytes);
        Assert.InRange(storage.ReadBytes, 2 * LongJournal.Bytes, 2.1 * LongJournal.Bytes);
        Assert.Equal(0, node.Journal.UnflushedBytes);
        Assert.True(node.Journal.TakeoverBudget.TryTake(node.Store.Wal.Options.MaxScannedBytes));
        await AssertWholeAsync(node, logs);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Failed_takeovers_do_not_lengthen_the_directory_or_the_next_takeover(bool leadsOthers)
    {
        var storage = await LeaveAsync(writesStates: true);
        await using var node = new JournalNode(storage, LongJournal.SmallMemory);
        await (leadsOthers ? node.OpenAsync("other", 1) : Task.CompletedTask);
        storage.IsThrottled = true;
        for (var term = 2; term < 20; term++)
        {
            await Assert.ThrowsAsync<WalFaultedException>(() => storage.TakeOverAsync(node, term));
            await node.WaitAsync(() => LongJournal.Channels.All(c => node.Store.Directory.Known.Channels[c][^1].LastSegment is not null));
        }

        Every.Item(LongJournal.Channels, c => Assert.Equal([1, 19], node.Store.Directory.Known.Channels[c].Select(t => t.Term)));
        storage.IsThrottled = false;
        storage.Reset();
        await using var next = new JournalNode(storage);

        var logs = await storage.TakeOverAsync(next, 20);

        Assert.InRange(storage.Reads, 1, 15);
        Assert.InRange(storage.ReadBytes, 1, LongJournal.Bytes / 2);
        await AssertWholeAsync(next, logs);
    }

    [Fact]
    public async Task After_many_successors_that_died_without_a_state_a_takeover_still_begins_at_the_checkpoint()
    {
        var storage = await LeaveAsync(writesStates: true);
        for (var term = 2; term < 10; term++)
        {
            await using var dead = new JournalNode(storage);
            await dead.OpenAsync($"other{term}", 1);
            var taken = LongJournal.Channels.Select(c => (c, (long)term));
            await dead.Store.Directory.ChangeAsync(d => d.HandOver(d.Find(dead.Journal.Current!.Id)!.OpenId, "node", taken), default);
        }

        storage.Reset();
        await using var node = new JournalNode(storage);

        var logs = await storage.TakeOverAsync(node, 10);

        // So many earlier terms make the successor flush at once, which reads the whole journal.
        await node.WaitAsync(() => storage.ReadBytes >= LongJournal.Bytes);
        Assert.InRange(storage.ReadBytesAtReplay, 1, LongJournal.Bytes / 2);
        await AssertWholeAsync(node, logs);
    }

    [Fact]
    public async Task A_channel_that_returned_to_a_journal_is_replayed_in_the_order_of_its_terms()
    {
        var model = new ModelWalStorage();
        await using var first = new JournalNode(model.Direct());
        await using var second = new JournalNode(model.Direct());
        await first.OpenAsync("one", 1);
        await second.OpenAsync("two", 1);
        foreach (var (index, node) in new[] { second, first, second, second }.Index())
        {
            await (await node.OpenAsync("ch", index + 1, writesState: false)).Append($"{index}").Durable;
        }

        await using var last = new JournalNode(model.Direct());

        Assert.Equal(["0", "1", "2", "3"], (await last.OpenAsync("ch", 5)).State.Texts);
    }

    private static async Task<LongJournal> LeaveAsync(bool writesStates)
    {
        var (storage, leader) = await LongJournal.WriteAsync(writesStates);
        await leader.DisposeAsync();
        return storage;
    }

    private static async Task AssertWholeAsync(JournalNode node, IEnumerable<JournalledWriter> logs)
    {
        Every.Item(logs, log => Assert.Equal(LongJournal.Batches, log.LastDurableLsn));
        foreach (var channel in LongJournal.Channels)
        {
            Assert.Equal(LongJournal.Batches, (await node.Store.ReadTextsAsync(channel)).Count);
        }
    }
}
