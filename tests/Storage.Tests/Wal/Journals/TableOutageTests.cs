using Baton.Core.Cluster;
using Baton.Core.Log.Journals;
using Baton.Storage.Tests.Cache;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>Tables are down, and blobs work. <c>JournalledWriter.OwnLog.cs</c> tabulates what a failed flush leaves.</summary>
public sealed class TableOutageTests
{
    private const string Partition = "a";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ModelWalStorage _model = new();
    private readonly Tables _tables = new();

    [Theory, Tier(Tier.Gate)]
    [InlineData(Partition, 1)]
    [InlineData(Partition, 2)]
    [InlineData(MetadataChannel.Name, 1)]
    [InlineData(MetadataChannel.Name, 2)]
    public async Task Writes_go_on_from_the_opening_and_beyond_the_age_of_a_segment(string channel, int term)
    {
        if (term > 1)
        {
            await using var earlier = NewNode();
            await (await earlier.OpenAsync(channel, 1)).Append("inherited").Durable;
        }

        await using var node = NewNode();
        var log = await node.OpenAsync(channel, term, writesState: false);
        await TestMachine.UntilIdleAsync();
        _tables.IsDown = true;

        Assert.True(await node.Store.IsOpenAsync(log.Writer.AppendBlob ?? "none", default));
        await WriteAsync(log, seconds: 12 * 60, bytes: 8_000);

        _tables.IsDown = false;
        await AssertRecoversAsync(node, log);
        await node.WaitAsync(() => node.Current.Appender.End.Segment > 1, Second);
    }

    [Theory]
    [InlineData("opening", false)]
    [InlineData("opening", true)]
    [InlineData("roll", false)]
    [InlineData("roll", true)]
    public async Task A_segment_whose_listing_got_no_response_is_listed_by_the_next_flush(string step, bool isStored)
    {
        await using var node = NewNode();
        var log = await FailListingAsync(node, step, isStored);

        await WriteAsync(log, seconds: 3, bytes: 10);
        await Assert.ThrowsAsync<WalFaultedException>(() => log.Writer.FlushAsync(default));

        _tables.IsDown = false;
        await AssertRecoversAsync(node, log);
        Assert.Equal(step == "roll" ? 2 : 1, log.Writer.Manifest.Segments.Count);
    }

    [Theory]
    [InlineData("opening", false)]
    [InlineData("opening", true)]
    [InlineData("roll", false)]
    [InlineData("roll", true)]
    public async Task A_successor_that_comes_before_that_flush_has_every_record_and_fences_it(string step, bool isStored)
    {
        await using var node = NewNode();
        var log = await FailListingAsync(node, step, isStored);
        await log.Append("during the outage").Durable;
        await using var successor = new JournalNode(_model.Direct());

        var next = await successor.OpenAsync(Partition, 2);
        await next.Writer.FlushAsync(default);
        _tables.IsDown = false;

        await Assert.ThrowsAsync<WalFencedException>(() => log.Writer.FlushAsync(default));
        Assert.Equal(log.State.Texts, await successor.Store.ReadTextsAsync(Partition));
    }

    [Fact]
    public async Task Writes_wait_at_a_channels_share_of_the_memory_until_the_tables_are_back()
    {
        await using var node = NewNode(new WalOptions { MaxUnflushedBytes = 1 << 20 });
        var log = await node.OpenAsync(Partition, 1);
        _tables.IsDown = true;
        await WriteAsync(log, seconds: 3, bytes: 100_000);

        var waiting = log.Append("beyond the share").Durable;
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(5));
        Assert.False(waiting.IsCompleted);

        _tables.IsDown = false;
        await waiting.WaitAsync(3 * JournalBudget.Backoff, TestMachine.Time);
        await AssertRecoversAsync(node, log);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_full_journal_segment_takes_more_blocks_up_to_a_limit()
    {
        await using var node = NewNode();
        var log = await node.OpenAsync(Partition, 1);
        await log.Writer.FlushAsync(default);
        _tables.IsDown = true;

        await WriteMebibytesAsync(250);

        await Assert.ThrowsAsync<WalFaultedException>(() => WriteMebibytesAsync(10));

        async Task WriteMebibytesAsync(int mebibytes)
        {
            for (var written = 0; written < mebibytes; written += 2)
            {
                await log.Writer.Append([CachingLeader.Message(1, 2 << 20)]).Durable;
            }
        }
    }

    [Fact]
    public async Task A_spill_leaves_a_tail_in_memory_so_that_checkpoints_still_carry_it()
    {
        await using var node = NewNode(new WalOptions { MaxUnflushedBytes = 1 << 20 });
        var disk = node.AddDisk();
        var log = await node.OpenAsync(MetadataChannel.Name, 1);
        var partitions = await Task.WhenAll(Enumerable.Range(0, 20).Select(n => node.OpenAsync($"p{n}", 1)));
        await log.Append(new string('x', JournalBudget.TailBytes / 2)).Durable;

        await Task.WhenAll(partitions.Select(partition => partition.Append(new string('x', 25_000)).Durable));
        await node.WaitAsync(() => !disk.Files.IsEmpty);

        Assert.InRange(await log.Writer.WriteStateAsync(), JournalBudget.TailBytes / 2, JournalBudget.TailBytes);
    }

    private static async Task WriteAsync(LedLog log, int seconds, int bytes)
    {
        for (var n = 0; n < seconds; n++)
        {
            await log.Append(new string('x', bytes)).Durable.WaitAsync(Second, TestMachine.Time);
            await TestMachine.AdvanceAsync(Second);
        }
    }

    private JournalNode NewNode(WalOptions? options = null) =>
        new(new InterceptedLogs(_model.Direct(), _tables), options ?? new WalOptions());

    private async Task<LedLog> FailListingAsync(JournalNode node, string step, bool isStored)
    {
        var log = await node.OpenAsync(Partition, 1);
        await log.Append("before the outage").Durable;
        await (step == "roll" ? log.Writer.FlushAsync(default) : Task.CompletedTask);
        _tables.FailAt(call => call is { Kind: LogCallKind.WriteRow, Target: Partition }, isStored);
        await Assert.ThrowsAsync<WalFaultedException>(log.Writer.RollAsync);
        return log;
    }

    private async Task AssertRecoversAsync(JournalNode node, LedLog log)
    {
        await log.Append("after the outage").Durable;
        await node.WaitAsync(() => log.Writer.Unflushed.FlushedLsn >= log.Writer.LastDurableLsn - 1, 10 * Second);
        await log.Writer.FlushToSegmentsAsync(default);
        var reader = TestWalStore.On(_model.Direct(), new WalOptions());
        Assert.Equal(log.State.Texts, await reader.ReadTextsAsync(log.Writer.Channel));
    }

    private sealed class Tables : ILogInterceptor
    {
        private Func<LogCall, bool>? _isFirstToFail;
        private bool _isStored;

        public bool IsDown { get; set; }

        /// <summary>The outage begins with a call, which is carried out if <paramref name="isStored"/>.</summary>
        public void FailAt(Func<LogCall, bool> isFirst, bool isStored)
        {
            _isFirstToFail = isFirst;
            _isStored = isStored;
        }

        public async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
        {
            if (_isFirstToFail?.Invoke(call) == true)
            {
                _isFirstToFail = null;
                IsDown = true;
                await (_isStored ? send() : Task.CompletedTask);
            }

            return IsDown && call.Kind is LogCallKind.ReadRow or LogCallKind.WriteRow
                ? throw new WalStorageUncertainException(call.Target)
                : await send();
        }
    }
}
