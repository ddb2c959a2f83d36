using Baton.Storage.Tests.Wal.Interleaving;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;
using Baton.Storage.Wal.Unflushed;
using Baton.Storage.Wal.Writers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>A node as far as the journal goes. Its timers flush and trim only when the test lets time pass.</summary>
internal sealed class JournalNode : IAsyncDisposable
{
    private const int MaxSweeps = 1_000;

    private readonly SparseDisk _disk = new();

    public JournalNode(IWalStorage storage, WalOptions? options = null)
    {
        Store = TestWalStore.On(storage, options ?? WalTestExtensions.Quick);
        Spill = new SpillFiles(_disk, TestMachine.Time, NullLogger.Instance) { BudgetBytes = 0 };
        Journal = Store.NewJournal("node", opensAtOnce: 32, Spill);
    }

    public WalStore Store { get; }

    public NodeJournal Journal { get; }

    public SpillFiles Spill { get; }

    public Journal Current => Journal.Current!;

    public string[] FailingJobs => [.. Journal.Health().Where(job => job.Problem is not null).Select(job => job.Name)];

    public async Task<LedLog> OpenAsync(string channel, long term, bool writesState = true, IReadOnlyList<string>? replica = null)
    {
        var state = new LogState();
        var replay = state.ReplayOf(channel) with { Resume = manifest => state.Resume(replica, manifest) };
        var writer = await Journal.OpenAsync(channel, term, replay);
        var led = new LedLog(writer, (LogState)writer.Restored!);
        if (writesState)
        {
            writer.OfferState(led.CaptureAsync);
            await writer.WriteStateAsync();
        }

        return led;
    }

    /// <summary>Lets it spill.</summary>
    public SparseDisk AddDisk()
    {
        Spill.BudgetBytes = long.MaxValue;
        return _disk;
    }

    /// <summary>Runs the upkeep of the journal and of the disk until a condition holds, and moves the clock by a step each time.</summary>
    public async Task WaitAsync(Func<bool> holds, TimeSpan step = default)
    {
        for (var sweeps = 0; ; sweeps++)
        {
            _ = Spill.SweepAsync();
            await TestMachine.UntilIdleAsync();
            if (holds())
            {
                return;
            }

            Assert.True(sweeps < MaxSweeps, "the upkeep does not get there");
            await TestMachine.AdvanceAsync(step);
            Current.NeedsPlan.Set();
        }
    }

    public ValueTask DisposeAsync() => Journal.DisposeAsync();
}

/// <summary>An open channel, whose state is ahead of its log as a node's is.</summary>
internal sealed class LedLog(JournalledWriter writer, LogState state)
{
    private readonly Lock _gate = new();
    private Task _last = Task.CompletedTask;

    public JournalledWriter Writer => writer;

    public LogState State => state;

    public WalAppend Append(string text)
    {
        lock (_gate)
        {
            var append = writer.Append([WalTestExtensions.Message(text)]);
            state.Add(text);
            _last = append.Durable;
            return append;
        }
    }

    public async Task<WalSnapshot?> CaptureAsync(CancellationToken ct)
    {
        WalSnapshot snapshot;
        Task durable;
        lock (_gate)
        {
            (snapshot, durable) = (new WalSnapshot(state.Texts.Count, state.Content), _last);
        }

        await durable.WaitAsync(ct);
        return snapshot;
    }
}
