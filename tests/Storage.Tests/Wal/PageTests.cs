using System.Globalization;
using Baton.Core.Log.Retention;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Store;

namespace Baton.Storage.Tests.Wal;

/// <summary>A log with a segment for each record, whose manifest is paged.</summary>
public sealed class PageTests
{
    private const string Channel = "ch";

    private readonly ModelWalStorage _model = new();
    private readonly Interceptor _calls = new();
    private readonly WalStore _store;

    public PageTests() => _store = NewStore();

    private IAppendBlobs Blobs => _model.Direct().Segments;

    [Theory, Tier(Tier.Gate)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Through_paging_retention_and_new_leaders_the_log_keeps_its_records_and_sums_and_no_other_blob(int seed)
    {
        var random = new Random(seed);
        var (earlyReader, firstLsn) = (NewStore(), 1L);
        for (var term = 1; term <= 8; term++)
        {
            await using var log = await WriteAsync(term, random.Next(14, 170));
            await PageAsync(log);
            firstLsn = term == 6 ? log.LastDurableLsn : random.NextInt64(firstLsn + 1, (firstLsn + log.LastDurableLsn) / 2);
            await EraseBelowAsync(log, firstLsn);

            Assert.Equal(Texts(firstLsn, log.LastDurableLsn), await earlyReader.ReadTextsAsync(Channel, firstLsn));
            await Assert.ThrowsAsync<WalTrimmedException>(() => NewStore().ReadTextsAsync(Channel, firstLsn - 1));
            Assert.InRange(log.Manifest.Segments.Count, 1, 2);
            Assert.Equal(log.LastDurableLsn - firstLsn + 1, log.Manifest.SegmentCount);
            Assert.Equal((log.Manifest.SegmentCount - 1) * log.OpenSegment.LengthBytes, log.Manifest.SealedBytes);
            Assert.Equal(0, await _store.SweepAsync(Channel, LogProfile.Default, default));
        }
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_crash_at_any_call_loses_nothing_and_the_sweep_deletes_what_it_left(bool erases, bool isApplied)
    {
        await PageAsync(await WriteAsync(1, 130));
        for (var (call, hasCrashed) = (1, true); hasCrashed; call++)
        {
            var log = await WriteAsync(2 * call, 13);
            _calls.CrashAt(call, isApplied);
            var failure = await Record.ExceptionAsync(() => erases ? EraseBelowAsync(log, log.Manifest.FirstLsn + 2) : PageAsync(log));
            hasCrashed = _calls.Restart();

            Assert.Equal(hasCrashed, failure is not null);
            await using var next = await WriteAsync((2 * call) + 1, 1);
            await NewStore().SweepAsync(Channel, LogProfile.Default, default);
            await AssertWholeAsync(next);
            Assert.Equal(next.Manifest.SegmentCount, (await NamesAsync(".seg")).Count);
            Assert.InRange((await NamesAsync(".page")).Count, 3, 2 + (next.LastDurableLsn / PageFormat.LeafEntries));
        }
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("paging", "sweep")]
    [InlineData("paging", "roll and sweep")]
    [InlineData("paging", "erase")]
    [InlineData("paging", "paging")]
    [InlineData("sweep", "paging")]
    [InlineData("erase", "paging")]
    [InlineData("roll and sweep", "paging")]
    public async Task Work_that_is_overtaken_at_any_call_loses_nothing(string slow, string fast)
    {
        await PageAsync(await WriteAsync(1, 130));
        for (var (call, wasReached) = (1, true); wasReached; call++)
        {
            await using var log = await WriteAsync(call + 1, 13);
            _calls.Before(call, () => RunAsync(fast, log));

            var failure = await Record.ExceptionAsync(() => RunAsync(slow, log));
            await TestMachine.UntilIdleAsync();
            wasReached = _calls.Restart();

            Assert.True(failure is null || (slow == "paging" && failure is WalFaultedException), failure?.ToString());
            await AssertWholeAsync(log);
        }

        async Task RunAsync(string work, JournalledWriter log)
        {
            await (work == "roll and sweep" ? AppendAsync(log, 1) : Task.CompletedTask);
            await (work switch
            {
                "paging" => PageAsync(log),
                "erase" => EraseBelowAsync(log, log.Manifest.FirstLsn + 1),
                _ => NewStore().SweepAsync(Channel, LogProfile.Default, default),
            });
        }
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("root", false)]
    [InlineData("leaves", false)]
    [InlineData("all", false)]
    [InlineData("all", true)]
    public async Task Lost_pages_are_rebuilt_once_and_orphaned_segments_stay_out(string lost, bool isDamaged)
    {
        await WriteAsync(1, 100);
        await WriteAsync(2, 0);
        await using var log = await WriteAsync(3, 200);
        await PageAsync(log);
        await EraseBelowAsync(log, 20);
        await Blobs.CreateAsync(new WalSegment(3, 50).BlobName(Channel), default);
        var root = log.Manifest.Segments[0].BlobName(Channel);
        foreach (var page in (await NamesAsync(".page")).Where(page => lost == "all" || (page == root) == (lost == "root")))
        {
            _model.Tamper(page, bytes => bytes[..^1]);
            await (isDamaged ? Task.CompletedTask : Blobs.DeleteAsync(page, default));
        }

        await NewStore().SweepAsync(Channel, LogProfile.Default, default);

        await AssertWholeAsync(log);
        Assert.Equal(281, (await NamesAsync(".seg")).Count);
        await AppendAsync(log, 13);
        await NewStore().Pages.PageAsync(log, long.MaxValue, _ => [], default);
        await AssertWholeAsync(log);
    }

    [Fact]
    public async Task A_lost_page_with_a_lost_segment_is_damage_and_the_sweep_deletes_nothing()
    {
        await using var log = await WriteAsync(1, 20);
        await PageAsync(log);
        await Blobs.DeleteAsync(Assert.Single(await NamesAsync(".page")), default);
        await Blobs.DeleteAsync(new WalSegment(1, 7).BlobName(Channel), default);

        await Assert.ThrowsAsync<WalDamagedException>(() => NewStore().SweepAsync(Channel, LogProfile.Default, default));

        Assert.Equal(19, (await NamesAsync(".seg")).Count);
        Assert.Equal(Texts(20, 20), await NewStore().ReadTextsAsync(Channel, 20));
    }

    [Fact]
    public async Task An_opening_without_a_snapshot_replays_the_pages()
    {
        await PageAsync(await WriteAsync(1, 140));
        List<(long Lsn, string Text)> replayed = [];

        await using var log = await NewStore().OpenAsync(Channel, 2, replayed);

        Assert.Equal(Texts(1, 140), replayed.Select(record => record.Text));
    }

    private static IEnumerable<string> Texts(long firstLsn, long lastLsn) =>
        Enumerable.Range((int)firstLsn, (int)(lastLsn - firstLsn + 1)).Select(lsn => lsn.ToString("D5", CultureInfo.InvariantCulture));

    private static async Task AppendAsync(JournalledWriter log, int records)
    {
        foreach (var text in Texts(log.LastDurableLsn + 1, log.LastDurableLsn + records))
        {
            await log.StoreAsync(text);
        }

        await log.WriteSnapshotAsync(log.LastDurableLsn, new byte[1], default);
    }

    private static async Task EraseBelowAsync(JournalledWriter log, long lsn)
    {
        await log.GiveUpBelowAsync(LogStart.At(lsn), default);
        for (var trims = 0; log.ObsoleteThroughLsn(long.MaxValue, long.MaxValue) > 0; trims++)
        {
            Assert.InRange(trims, 0, 8);
            await log.EraseAsync(long.MaxValue, long.MaxValue, default);
        }
    }

    private WalStore NewStore() => TestWalStore.On(
        new InterceptedLogs(_model.Direct(), _calls), new WalOptions { MaxSegmentBlocks = 2, RetryDelayMs = 0, RetryMaxDelayMs = 0 });

    private async Task<JournalledWriter> WriteAsync(long term, int records)
    {
        var log = await _store.OpenAsync(Channel, term, TestWalStore.Ignore);
        await AppendAsync(log, records);
        return log;
    }

    private Task PageAsync(JournalledWriter log) => _store.Pages.PageAsync(log, long.MaxValue, _ => [], default);

    private async Task<List<string>> NamesAsync(string suffix) =>
        [.. (await Blobs.ListAsync(Channel, default)).Where(name => name.EndsWith(suffix, StringComparison.Ordinal))];

    /// <summary>A rebuild would hide a page that was deleted by mistake, and it begins by listing blobs.</summary>
    private async Task AssertWholeAsync(JournalledWriter log)
    {
        var lists = _calls.Lists;
        var firstLsn = log.Manifest.FirstLsn;
        Assert.Equal(Texts(firstLsn, log.LastDurableLsn), await NewStore().ReadTextsAsync(Channel, firstLsn));
        Assert.Equal(lists, _calls.Lists);
    }

    private sealed class Interceptor : ILogInterceptor
    {
        private int _left = int.MaxValue;
        private bool _isApplied;
        private Func<Task>? _overtake;

        public int Lists { get; private set; }

        public void CrashAt(int call, bool isApplied)
        {
            _left = call;
            _isApplied = isApplied;
        }

        public void Before(int call, Func<Task> overtake)
        {
            _left = call;
            _overtake = overtake;
        }

        /// <summary>Returns whether the call was reached.</summary>
        public bool Restart() => Interlocked.Exchange(ref _left, int.MaxValue) <= 0;

        public async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
        {
            Lists += call.Kind == LogCallKind.List ? 1 : 0;
            var left = Interlocked.Decrement(ref _left);
            if (left <= 0 && _overtake is null)
            {
                await (left == 0 && _isApplied ? send() : Task.CompletedTask);
                throw new WalFaultedException("The process has crashed.");
            }

            // The other work may share the very load that is held here, so it runs only as far as it can.
            var overtaking = left == 0 ? _overtake!() : null;
            await (overtaking is null ? Task.CompletedTask : TestMachine.UntilIdleAsync());
            await (overtaking is { IsCompleted: true } ? overtaking : Task.CompletedTask);
            return await send();
        }
    }
}
