using Baton.Core.Log.Wal;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Journals;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>A node whose channels have states and outlines as large as those of partitions after a day of load.</summary>
internal sealed class AgedLeader(IWalStorage storage, int paceMs = 0) : IAsyncDisposable
{
    /// <summary>A full time index and a hundred producers.</summary>
    public const int StateBytes = 48 * 1024;

    private const int OutlineBytes = 80;
    private static readonly WalRecord[] Records = [WalTestExtensions.Message(new string('x', 200))];

    private int _next;
    private int _captures;

    public JournalNode Node { get; } = new(storage, new WalOptions { PaceMs = paceMs, FlushAfterMs = 86_400_000 });

    public Journal Journal => Node.Journal.Current!;

    public List<JournalledWriter> Writers { get; } = [];

    public int Captures => Volatile.Read(ref _captures);

    public IEnumerable<long> Ends => Writers.Select(w => w.LastDurableLsn);

    public async Task OpenAsync(int channels, long term, string topic = "p") =>
        Writers.AddRange(await Task.WhenAll(Enumerable.Range(0, channels).Select(n => OpenAsync($"{topic}{n}", term))));

    public Task ProvideStatesAsync() => Task.WhenAll(Writers.Select(writer => writer.SaveStateAsync(_ =>
    {
        Interlocked.Increment(ref _captures);
        return Task.FromResult<WalSnapshot?>(new(writer.LastDurableLsn, new byte[StateBytes]));
    })));

    /// <summary>Appends to the next channels in turn, or to the first only, and lets an interval pass.</summary>
    public async Task WriteAsync(int batches, bool inTurn = true)
    {
        var durable = Node.Journal.Together(() => Task.WhenAll(
            Enumerable.Range(0, batches).Select(_ => Writers[inTurn ? _next++ % Writers.Count : 0].Append(Records).Durable)));

        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(paceMs));
        await durable;
        await Journal.Checkpoints.Published;
    }

    public ValueTask DisposeAsync() => Node.DisposeAsync();

    private async Task<JournalledWriter> OpenAsync(string channel, long term)
    {
        var lsn = 0L;
        var writer = await Node.Journal.OpenAsync(channel, term, new WalReplay(OnRecord, OnState)
        {
            Outline = batch => batch[..OutlineBytes].ToArray(),
            OnOutline = (_, outline) => Assert.Equal(++lsn, BitConverter.ToInt64(outline.Span[WalBatchCodec.PrefixSizeBytes..])),
        });
        Assert.Equal(lsn, writer.LastDurableLsn);
        return writer;

        ValueTask OnRecord(WalEntry entry)
        {
            Assert.Equal(++lsn, entry.Lsn);
            return ValueTask.CompletedTask;
        }

        ValueTask<bool> OnState(WalSnapshot state)
        {
            lsn = state.Lsn;
            return ValueTask.FromResult(true);
        }
    }
}
