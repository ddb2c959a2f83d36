using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Tests.Wal.Interleaving;

/// <summary>One schedule: who does what, in which order the calls are taken, and what must hold after every call and in the end.</summary>
internal sealed class LogSchedule
{
    public const string Channel = "ch";
    private const int FaultsPerRun = 8;
    private readonly Random _random;
    private readonly ModelWalStorage _model = new();
    private readonly LogActors _actors;
    private readonly WalOptions _options;
    private int _faults;
    private WalManifest? _manifest;

    public LogSchedule(int seed)
    {
        _random = new Random(seed);
        _options = new WalOptions { MaxSegmentBlocks = 3, MaxAttempts = 6, RetryDelayMs = 0, RetryMaxDelayMs = 0, RetainMs = 0, SnapshotsKept = _random.Next(1, 3) };
        _actors = new LogActors(_options);
    }

    public List<string> Trace => _model.Trace;

    /// <summary>Where the log began in the end.</summary>
    public long FirstLsn => _manifest!.FirstLsn;

    /// <summary>How many blobs the sweeper took beside the others.</summary>
    public int Swept => _actors.Swept;

    public async Task ExecuteAsync()
    {
        if (_random.Next(3) > 0)
        {
            // Something to trim, so that it need not all come from writers that are being disturbed.
            var blocks = Enumerable.Repeat<LogActors.Step[]>([LogActors.Step.Append, LogActors.Step.Flush], 5).SelectMany(steps => steps);
            await _actors.WriteAsync(_model.Direct(), "before", 1, [.. blocks, LogActors.Step.Snapshot]);
        }

        var writers = _random.Next(2, 5);
        for (var n = 0; n < writers; n++)
        {
            var (name, term, script) = ($"w{n}", _random.Next(1, 6), Script());
            _model.Start(name, storage => _actors.WriteAsync(storage, name, term, script));
        }

        var (readerRounds, pinnerRounds, sweeperRounds) = (_random.Next(0, 8), _random.Next(0, 6), _random.Next(0, 40));
        var offset = _random.Next(0, 3);
        _model.Start("reader", storage => _actors.ReadAsync(storage, readerRounds));
        _model.Start("pinner", storage => _actors.PinAsync(storage, pinnerRounds, offset));
        _model.Start("sweeper", storage => _actors.SweepAsync(storage, sweeperRounds));
        await ScheduleAsync();
        await CheckEndAsync();
    }

    private List<LogActors.Step> Script()
    {
        var steps = new List<LogActors.Step>();
        for (var n = _random.Next(0, 10); n > 0; n--)
        {
            steps.Add(_random.Next(12) switch
            {
                < 5 => LogActors.Step.Append,
                < 7 => LogActors.Step.Snapshot,
                < 8 => LogActors.Step.Read,
                < 10 => LogActors.Step.Flush,
                _ => LogActors.Step.Trim,
            });
        }

        return steps;
    }

    private async Task ScheduleAsync()
    {
        for (var step = 0; await _model.SettleAsync() is { Count: > 0 } waiting; step++)
        {
            if (step > 5_000)
            {
                throw new InvalidOperationException("The schedule does not end.");
            }

            if (_model.Late > 0 && _random.Next(6) == 0)
            {
                _model.TakeLate(_random.Next(_model.Late));
            }
            else
            {
                var actor = waiting[_random.Next(waiting.Count)];
                var calls = _model.Waiting(actor);
                var nth = _random.Next(calls.Count);
                _model.Take(actor, nth, Fates(calls[nth].Writes));
            }

            await CheckNowAsync();
        }
    }

    private Fate Fates(bool writes)
    {
        if (_faults >= FaultsPerRun || _random.Next(8) != 0)
        {
            return Fate.Done;
        }

        _faults++;
        return writes ? (Fate)_random.Next(1, 6) : Fate.CallLost;
    }

    /// <summary>What must hold after every single call: all that is listed is there, all that is pinned is listed.</summary>
    private async Task CheckNowAsync()
    {
        var manifest = await ManifestAsync();
        if (manifest is null)
        {
            return;
        }

        Assert.True(
            _manifest is null || ReferenceEquals(_manifest, manifest) || (manifest.Revision > _manifest.Revision && manifest.Term >= _manifest.Term && manifest.FirstLsn >= _manifest.FirstLsn),
            $"{_manifest} was followed by {manifest}");
        _manifest = manifest;
        var (segments, snapshots) = (await BlobsAsync(_model.Direct().Segments), await BlobsAsync(_model.Direct().Snapshots));
        foreach (var s in manifest.Segments)
        {
            Assert.True(segments.Contains(s.BlobName(Channel)), $"segment {s.BlobName(Channel)} is listed and is not there");
        }

        foreach (var s in manifest.Snapshots)
        {
            Assert.True(snapshots.Contains(s.BlobName(Channel)), $"snapshot {s.BlobName(Channel)} is listed and is not there");
        }

        Assert.True(manifest.FirstLsn == 1 || manifest.Snapshots[0].Lsn >= manifest.FirstLsn - 1, "records are gone that no snapshot covers");
        Assert.True(manifest.Segments is not [var first, ..] || first.FirstLsn == manifest.FirstLsn, "the log does not begin where the manifest says");
        foreach (var pin in _actors.Pinned)
        {
            Assert.True(manifest.FirstLsn <= pin.Value, $"pinned from {pin.Value}, trimmed to {manifest.FirstLsn}");
        }
    }

    private async Task CheckEndAsync()
    {
        var log = await OpenAsync(1_000);
        while (_model.Late > 0)
        {
            _model.TakeLate(_random.Next(_model.Late));
            await CheckNowAsync();
        }

        Assert.Equal(log, await OpenAsync(1_001));
        await CheckNowAsync();
        var store = TestWalStore.On(_model.Direct(), _options);
        Assert.Equal(log.Skip((int)FirstLsn - 1), await store.ReadTextsAsync(Channel, FirstLsn));
        Assert.Equal(
            new WalHistory(FirstLsn, log.Count, log.Count, _manifest!.SnapshotLsn),
            await store.ReadHistoryAsync(Channel, CancellationToken.None));
        await CheckSnapshotsAsync(log);
        _actors.Check(log);

        // With nobody at work, the sweeper leaves what is listed and nothing else.
        await store.SweepAsync(Channel, LogProfile.Default, CancellationToken.None);
        Assert.Equal(
            _manifest.Segments.Select(s => s.BlobName(Channel)).Order(StringComparer.Ordinal), await BlobsAsync(_model.Direct().Segments));
        Assert.Equal(_manifest.Snapshots.Select(s => s.BlobName(Channel)), (await BlobsAsync(_model.Direct().Snapshots)).Snapshots());
    }

    private async Task CheckSnapshotsAsync(IReadOnlyList<string> log)
    {
        var snapshots = new WalSnapshots(_model.Direct(), new WalRetry(_options, TestMachine.Time));
        foreach (var entry in _manifest!.Snapshots)
        {
            var texts = LogState.Decode(await snapshots.ReadAsync(Channel, entry, CancellationToken.None));
            Assert.Equal(log.Take((int)entry.Lsn), texts);
        }
    }

    private async Task<IReadOnlyList<string>> OpenAsync(long term)
    {
        var state = new LogState();
        await using var journal = TestWalStore.On(_model.Direct(), _options).NewJournal("check", opensAtOnce: 1);
        await (await journal.OpenAsync(Channel, term, state.Replay)).FlushAsync(default);
        _actors.See("check", state);
        Assert.Equal((await ManifestAsync())!.SnapshotLsn, state.RestoredLsn);
        return state.Texts;
    }

    private async Task<WalManifest?> ManifestAsync() => (await _model.Direct().ReadManifestAsync(Channel, default))?.Manifest;

    private static Task<IReadOnlyList<string>> BlobsAsync(IAppendBlobs blobs) => blobs.ListAsync(Channel + "/", default);
}
