using Azure.Data.Tables;
using Baton.Storage.Tables;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.JournalWrites;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Verification;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>When a journal's segments are in the table, and who can read them.</summary>
public sealed class LowLatencyTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private readonly FakeTimeProvider _idleTime = new();
    private readonly UnreliableTable _storage = new(new ModelWalStorage().Direct());

    [Fact]
    public async Task The_table_gets_no_call_without_the_setting()
    {
        await WriteFirstDirectoryAsync();
        await using var node = NewNode(_storage);
        node.Store.Wal.Options.LowLatency = false;

        await (await node.OpenAsync("ch", 1)).Append("a").Durable;
        await node.Current.CheckpointAsync(rolls: true);
        await node.OpenAsync("ch", 2);

        Assert.Equal(0, _storage.Calls);
    }

    [Fact]
    public async Task Programs_without_the_setting_read_and_take_over_both_kinds_and_an_earlier_version_cannot()
    {
        var account = fixture.Open();
        await using var first = NewNode(new AzureWalStorage(account));
        await first.Store.PrepareAsync(default);
        var log = await first.OpenAsync("ch", 1);
        List<string> texts = ["table", "blob"];
        foreach (var text in texts)
        {
            first.Store.Wal.Options.LowLatency = text == "table";
            await log.Append(text).Durable;
            Assert.Equal(text == "table", IsInTable(first));
        }

        first.Store.Wal.Options.LowLatency = true;
        texts.AddRange(await AppendUntilInTableAsync(first, text => log.Append(text).Durable));

        var verifier = new WalVerifier(account, new WalOptions(), TestMachine.Time);
        var manifest = (await verifier.ReadJournalsAsync([(await verifier.ReadManifestAsync("ch", default))!], default))[0];
        var scanned = new List<WalScanned>();
        await foreach (var batch in verifier.ScanAsync(manifest, 1, long.MaxValue, default))
        {
            scanned.Add(batch);
        }

        Assert.Equal(texts, scanned.Select(s => s.Batch!.Records[0].Text()));

        await using var second = new JournalNode(new AzureWalStorage(account));
        var taken = await second.OpenAsync("ch", 2);
        Assert.Equal(texts, taken.State.Texts);
        await Assert.ThrowsAsync<WalFencedException>(() => log.Append("late").Durable);
        await taken.Writer.FlushAsync(default);
        await second.Current.TrimAsync(null);
        Assert.Empty(await second.Store.Wal.Storage.TableSegments.ListAsync(JournalFormat.Folder, default));

        TableEntity row = await account.Tables.GetTableClient("WalManifests").GetEntityAsync<TableEntity>("__journals", "directory");
        var refusal = Assert.Throws<InvalidDataException>(() => LargeValue.Read<JournalDirectory>(row));
        Assert.Contains("upgrade this program", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Small_batches_are_spread_over_rows_and_a_large_one_moves_the_journal_to_a_blob_for_five_seconds()
    {
        await using var node = NewNode(_storage);
        var logs = await Task.WhenAll(Enumerable.Range(0, 10).Select(n => node.OpenAsync($"ch{n}", 1, writesState: false)));
        await Task.WhenAll(node.Journal.Together(() => logs.Select(l => l.Append(new string('x', 200_000)).Durable).ToList()));
        Assert.True(IsInTable(node));

        await logs[0].Append(new string('x', AzureTableSegments.MaxBlockBytes)).Durable;
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(4));
        await logs[0].Append("a").Durable;
        await logs[0].Append("b").Durable;
        Assert.False(IsInTable(node));

        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
        await AppendUntilInTableAsync(node, text => logs[0].Append(text).Durable);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_successor_lists_a_segment_of_the_last_leaders_kind_before_its_first_block(bool wasInTable)
    {
        await using var first = NewNode(_storage);
        var log = await first.OpenAsync("ch", 1, writesState: false);
        await log.Append(new string('x', wasInTable ? 1 : AzureTableSegments.MaxBlockBytes)).Durable;
        await using var second = NewNode(_storage);

        var taken = await second.OpenAsync("ch", 2, writesState: false);
        await second.Current.Appender.FirstSegmentCreated;

        Assert.Equal((wasInTable, wasInTable), (IsInTable(first), IsInTable(second)));
        Assert.Equal(1, second.Store.Directory.Known.Find(second.Current.Id)!.LastSegment);
        await taken.Append(new string('y', AzureTableSegments.MaxBlockBytes)).Durable;
        Assert.Equal(2, (await first.OpenAsync("ch", 3)).State.Texts.Count);
    }

    [Fact]
    public async Task A_journal_with_too_much_in_the_table_stays_in_blobs_until_that_is_trimmed()
    {
        await using var node = new JournalNode(_storage, new WalOptions { LowLatency = true, MaxTableBytes = 100_000 });
        var log = await node.OpenAsync("ch", 1);
        await log.Append(new string('x', 100_000)).Durable;
        Assert.True(IsInTable(node));

        for (var minute = 0; minute < 4; minute++)
        {
            await log.Append("a").Durable;
            Assert.False(IsInTable(node));
            await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
        }

        await log.Writer.FlushAsync(default);
        await node.Current.CheckpointAsync(rolls: true);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
        await AppendUntilInTableAsync(node, text => log.Append(text).Durable);
        Assert.Empty(node.FailingJobs);
    }

    [Fact]
    public void A_high_load_leaves_the_table_and_only_a_clearly_lower_one_returns()
    {
        var choice = ChoiceOf(NewIdleStore(new WalOptions { LowLatency = true }));

        Assert.DoesNotContain(false, Write(kibPerSecond: 1_400, seconds: 300));
        Assert.False(Write(kibPerSecond: 4_000, seconds: 4)[^1]);
        Assert.DoesNotContain(true, Write(kibPerSecond: 1_400, seconds: 300));
        Assert.True(Write(kibPerSecond: 1_100, seconds: 61)[^1]);

        List<bool> Write(int kibPerSecond, int seconds)
        {
            JournalEntry[] block = [new(JournalEntryKind.Batch, "ch", 1, 1, 1, new byte[kibPerSecond * 1024 / 10])];
            var chosen = new List<bool>();
            while (chosen.Count < 10 * seconds)
            {
                _idleTime.Advance(TimeSpan.FromMilliseconds(100));
                chosen.Add(choice.ChoosesTable(block));
            }

            return chosen;
        }
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public async Task Repeated_retries_leave_the_table_and_one_does_not(int retried, bool stays)
    {
        await using var node = NewNode(_storage);
        var log = await node.OpenAsync("ch", 1);
        for (var n = 0; n <= retried; n++)
        {
            _storage.Failures = n < retried ? 1 : 0;
            await log.Append("a").Durable;
        }

        Assert.Equal(stays, IsInTable(node));
    }

    [Theory]
    [InlineData(8, true)]
    [InlineData(1_900, false)]
    public async Task A_table_that_is_slow_and_never_fails_is_left(int callMs, bool stays)
    {
        await using var node = NewNode(_storage);
        var log = await node.OpenAsync("ch", 1);
        _storage.Latency = TimeSpan.FromMilliseconds(callMs);
        for (var n = 0; n < 10; n++)
        {
            await log.Append("a").Durable;
        }

        Assert.Equal(stays, IsInTable(node));
        Assert.Empty(node.FailingJobs);
        Assert.Equal(10, (await node.OpenAsync("ch", 2)).State.Texts.Count);
    }

    [Fact]
    public void A_slow_table_is_a_problem_only_if_it_is_slow_again_after_the_return()
    {
        var choice = ChoiceOf(NewIdleStore(new WalOptions { LowLatency = true }));
        Append(choice, 1_900, count: 8);
        Assert.Equal((false, null), (choice.PrefersTable, choice.Health.Problem));

        _idleTime.Advance(TimeSpan.FromMinutes(1));
        Append(choice, 1_900, count: 8);

        Assert.Equal("appends to the table take 1900 ms", choice.Health.Problem);
    }

    [Theory]
    [InlineData(3, 140, true)]
    [InlineData(3, 160, false)]
    [InlineData(1, 80, true)]
    [InlineData(1, 90, false)]
    public void A_table_is_slow_if_a_paced_write_to_a_blob_is_faster(int leaders, int appendMs, bool stays)
    {
        var store = NewIdleStore(new WalOptions { LowLatency = true, WritesPerSecond = 30 });
        store.Budget.Leaders = leaders;
        var choice = ChoiceOf(store);

        Append(choice, appendMs, count: 100);

        Assert.Equal(stays, choice.PrefersTable);
    }

    [Theory]
    [InlineData(9_000, 1, 0)]
    [InlineData(9_000, 1, 60_000)]
    [InlineData(150, 13, 0)]
    public void One_slow_append_or_a_short_hiccup_does_not_leave_the_table(int slowMs, int slowAppends, int idleMs)
    {
        var choice = ChoiceOf(NewIdleStore(new WalOptions { LowLatency = true }));

        for (var round = 0; round < 20; round++)
        {
            Append(choice, 10, count: 1_000 + round, idleMs);
            Append(choice, slowMs, slowAppends, idleMs);
            Assert.True(choice.PrefersTable);
        }
    }

    [Fact]
    public void A_table_that_stays_slow_is_tried_ever_more_rarely_until_it_has_been_fast_for_long()
    {
        var choice = ChoiceOf(NewIdleStore(new WalOptions { LowLatency = true }));

        Assert.Equal([1, 2, 4, 8, 16, 32, 32], Enumerable.Range(0, 7).Select(_ => MinutesAway()).ToList());
        Append(choice, 10, count: 40, idleMs: 60_000);
        Assert.Equal(1, MinutesAway());

        int MinutesAway()
        {
            Append(choice, 1_900, count: 8);
            var minutes = 0;
            for (; !choice.PrefersTable; minutes++)
            {
                _idleTime.Advance(TimeSpan.FromMinutes(1));
            }

            return minutes;
        }
    }

    [Fact]
    public async Task A_table_that_is_down_at_a_roll_costs_one_call_and_fails_no_write()
    {
        await WriteFirstDirectoryAsync();
        _storage.Failures = int.MaxValue;
        await using var node = NewNode(_storage);

        await (await node.OpenAsync("ch", 1)).Append("a").Durable;

        Assert.Equal(["a"], (await node.OpenAsync("ch", 2)).State.Texts);
        Assert.Equal(1, _storage.Calls);
    }

    [Fact]
    public async Task A_table_that_is_down_is_a_problem_until_a_write_returns_to_it()
    {
        await WriteFirstDirectoryAsync();
        _storage.Failures = int.MaxValue;
        await using var node = NewNode(_storage);
        var log = await node.OpenAsync("ch", 1);
        await log.Append("a").Durable;
        Assert.Equal(["low-latency"], node.FailingJobs);

        _storage.Failures = 0;
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
        await AppendUntilInTableAsync(node, text => log.Append(text).Durable);

        Assert.Empty(node.FailingJobs);
    }

    // The return is prepared beside the open blob, which takes the blocks until then.
    private static async Task<List<string>> AppendUntilInTableAsync(JournalNode node, Func<string, Task> appendAsync)
    {
        var texts = new List<string>();
        while (!IsInTable(node) && texts.Count < 1_000)
        {
            texts.Add($"return {texts.Count}");
            await appendAsync(texts[^1]);
        }

        Assert.True(IsInTable(node));
        return texts;
    }

    private static JournalNode NewNode(IWalStorage storage) =>
        new(storage, new WalOptions { LowLatency = true, RetryDelayMs = 0, RetryMaxDelayMs = 0 });

    // No journal runs on it, so only the test reads its clock.
    private static SegmentChoice ChoiceOf(WalStore store) => new(1, store.Wal, store.Budget);

    // A cluster's very first write of the directory looks for journals in the table, in case the row is lost.
    private async Task WriteFirstDirectoryAsync() =>
        await _storage.WriteDirectoryAsync(JournalDirectory.Empty with { Revision = 1 }, expected: null, default);

    private WalStore NewIdleStore(WalOptions options) => TestWalStore.On(_storage, options, _idleTime);

    // Ends early if the journal leaves the table.
    private void Append(SegmentChoice choice, int appendMs, int count, int idleMs = 0)
    {
        for (var n = 0; n < count && choice.PrefersTable; n++)
        {
            _idleTime.Advance(TimeSpan.FromMilliseconds(idleMs));
            var beganAt = _idleTime.GetTimestamp();
            _idleTime.Advance(TimeSpan.FromMilliseconds(appendMs));
            choice.Appended(beganAt);
        }
    }

    private static bool IsInTable(JournalNode node) =>
        node.Store.Directory.Known.Find(node.Journal.Current!.Id) is { TableSegments: [.., var last] } info && last == info.LastSegment;

    // Every call to the table gets the property first.
    private sealed class UnreliableTable(IWalStorage inner) : InterceptedStorage(inner), ILogInterceptor
    {
        public int Calls { get; private set; }

        /// <summary>How many of the next calls are lost.</summary>
        public int Failures { get; set; }

        public TimeSpan Latency { get; set; }

        public override IAppendBlobs TableSegments => Call();

        public async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
        {
            await Task.Delay(Latency, TestMachine.Time, ct);
            return await send();
        }

        private IAppendBlobs Call()
        {
            Calls++;
            var table = new InterceptedLogs(Inner, this).TableSegments;
            return Failures-- > 0 ? throw new WalStorageUncertainException("call the table") : table;
        }
    }
}
