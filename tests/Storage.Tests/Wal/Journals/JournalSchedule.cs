using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>One schedule of nodes with journals on the storage model, with calls lost and delayed and callers killed.</summary>
internal sealed class JournalSchedule(int seed, JournalFault fault = JournalFault.None)
{
    private const int FaultsPerRun = 6;

    private readonly Random _random = new(seed);
    private readonly ModelWalStorage _model = new();

    public JournalActors Actors { get; } = new(() => Options(seed), switchesKinds: seed % 4 >= 2);

    /// <summary>A journal segment was in the table.</summary>
    public bool UsedTable { get; private set; }

    public List<string> Trace => _model.Trace;

    public async Task ExecuteAsync()
    {
        // Each begins some calls after the one before, so that there is something to take over.
        var starts = new Queue<Action>();
        for (var (n, nodes) = (0, _random.Next(3, 6)); n < nodes; n++)
        {
            var (name, script, channel) = ($"n{n}", _random.Next(), JournalActors.Channels[_random.Next(3)]);
            var isDirect = n == 0 && _random.Next(2) == 0;
            starts.Enqueue(() => Start(
                name, s => isDirect ? Actors.LeadDirectlyAsync(s, name, channel) : Actors.LeadAsync(s, name, script)));
        }

        starts.Enqueue(() => Start("watcher", s => Actors.WatchAsync(s, rounds: 3)));
        await ScheduleAsync(starts);
        await CheckEndAsync();
    }

    private static WalOptions Options(int seed) => new()
    {
        MaxSegmentBlocks = 3,
        MaxAttempts = 4,
        RetryDelayMs = 0,
        RetryMaxDelayMs = 0,
        RetainMs = 0,
        SnapshotsKept = 1,
        CheckpointBlocks = 2,
        MaxScannedBytes = seed % 3 == 0 ? 200 : long.MaxValue,
    };

    private void Start(string actor, Func<IWalStorage, Task> script) =>
        _model.Start(actor, storage => script(fault == JournalFault.None ? storage : new FaultyStorage(storage, fault)));

    private async Task ScheduleAsync(Queue<Action> starts)
    {
        var (actor, faults, steps) = ("", 0, 0);
        for (var waiting = await _model.SettleAsync(); waiting.Count + starts.Count > 0; waiting = await _model.SettleAsync())
        {
            Assert.True(steps++ < 20_000, "the schedule does not end");
            if (starts.Count > 0 && (waiting.Count == 0 || _random.Next(20) == 0))
            {
                starts.Dequeue()();
            }
            else if (_model.Late > 0 && _random.Next(10) == 0)
            {
                _model.TakeLate(_random.Next(_model.Late));
            }
            else
            {
                // In bursts: the others are paused meanwhile.
                actor = waiting.Contains(actor) && _random.Next(6) > 0 ? actor : waiting[_random.Next(waiting.Count)];
                var calls = _model.Waiting(actor);
                var nth = _random.Next(calls.Count);
                var isFault = faults < FaultsPerRun && _random.Next(25) == 0;
                faults += isFault ? 1 : 0;
                _model.Take(actor, nth, !isFault ? Fate.Done : calls[nth].Writes ? (Fate)_random.Next(1, 6) : Fate.CallLost);
            }
        }
    }

    private async Task CheckEndAsync()
    {
        await using var first = new JournalNode(_model.Direct(), Options(seed));
        var before = await Task.WhenAll(JournalActors.Channels.Select(c => first.OpenAsync(c, 1_000, writesState: seed % 2 == 0)));
        while (_model.Late > 0)
        {
            _model.TakeLate(_random.Next(_model.Late));
        }

        await using var last = new JournalNode(_model.Direct(), Options(seed));
        foreach (var (channel, log) in JournalActors.Channels.Zip(before.Select(l => l.State.Texts)))
        {
            var led = await last.OpenAsync(channel, 1_001);
            Assert.Equal(log, led.State.Texts);
            await Actors.ReadAsync(last.Store, channel, led.Writer.Manifest.FirstLsn, log.Count);

            // In this order: a writer that is closed and flushed may be trimmed away at once, and would then refuse a flush.
            await led.Writer.FlushAsync(CancellationToken.None);
            await led.Writer.DisposeAsync();
            Assert.Equal(WalEndReason.Closed, (await led.Writer.Ended).Reason);
        }

        // Flushed and closed, the own logs have everything, and no journal is left.
        await last.Current.TrimAsync(null);
        Assert.Empty(last.Store.Directory.Known.Channels);
        Assert.Empty(await _model.Direct().Segments.ListAsync(JournalFormat.Folder, CancellationToken.None));
        UsedTable = last.Store.Directory.Known.UsesTable;
        Assert.Empty(UsedTable ? await _model.Direct().TableSegments.ListAsync(JournalFormat.Folder, CancellationToken.None) : []);
        foreach (var (channel, log) in JournalActors.Channels.Zip(before.Select(l => l.State.Texts)))
        {
            await Actors.ReadAsync(last.Store, channel, (await last.Store.ReadManifestAsync(channel, default))!.FirstLsn, log.Count);
            Actors.Check(channel, log);
        }
    }
}
