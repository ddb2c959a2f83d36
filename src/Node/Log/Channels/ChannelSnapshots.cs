using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Node.Log.Channels.Opening;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Channels;

/// <summary>Writes the snapshots from which a led channel is next opened, and trims the log behind them.</summary>
internal sealed partial class ChannelSnapshots(LedChannel led, ChannelDependencies shared) : IChannelObserver, IAsyncDisposable
{
    /// <summary>No snapshot is taken while pending acks hold more payload. The next opening then reads them from the log.</summary>
    private const long MaxOwedBytes = 16L * 1024 * 1024;

    /// <summary>How long the journal keeps a change of definitions. All changes of that time share one snapshot.</summary>
    private static readonly TimeSpan DefinitionsWithin = TimeSpan.FromSeconds(30);

    private readonly ChannelLog _log = led.Log;
    private readonly SnapshotWorker _worker = new(
        led.Name, shared.Settings.SnapshotEveryRecords, shared.SnapshotTurns, ct => led.Snapshots.WriteAndTrimAsync(ct), shared.Time,
        shared.Metrics, shared.Logger)
    {
        TakesEarly = led.Metadata is not null,
        Pace = led.Metadata is null ? TimeSpan.Zero : shared.Store.Budget.SlowestPace,
    };

    /// <summary>The content of a snapshot that may be partly written. A retry at the same LSN must have the same bytes.</summary>
    private volatile UnlistedSnapshot? _unlisted;

    /// <summary>A sweep lists all blobs of the log, so it runs once a term, and after a failure.</summary>
    private bool _isSwept;

    private long _heldLsn;

    public JobHealth Health => _worker.Health;

    /// <summary>Counts what the opening read towards the next snapshot, and offers the state to the journal.</summary>
    public void Begin(ChannelRecovery recovery)
    {
        _worker.Grown(recovery.Records + recovery.ResumedRecords, recovery.PayloadBytes);
        HoldDefinitions();
        _log.Storage.OfferState(CaptureStateAsync);
    }

    public void OnAppended(IReadOnlyList<WalRecord> records)
    {
        _worker.Grown(records.Count, records.Sum(r => (long)r.Payload.Length));
        HoldDefinitions();
        if (records.Any(record => record.Type == WalRecordType.AlterReplicateConfig))
        {
            // With the journal alone, its loss would take the channel out of the pair.
            _worker.TakeWithin(TimeSpan.Zero);
        }
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    /// <summary>Writes a snapshot of the present state. Returns its size; null where the channel has ended.</summary>
    public async Task<long?> WriteAsync(CancellationToken ct)
    {
        if (await CaptureAsync(ct) is not { } capture)
        {
            return null;
        }

        if (capture.OwedBytes > MaxOwedBytes)
        {
            throw new InvalidOperationException(
                $"{capture.State.Owed.Count} acks of {capture.OwedBytes} bytes are pending for the control plane; "
                + $"the limit is {MaxOwedBytes} bytes");
        }

        // The machine is ahead of the log. A snapshot must not hold records that never become durable.
        await capture.Durable.WaitAsync(ct);
        var content = _unlisted is { } retry && retry.Lsn == capture.Lsn
            ? retry.Content
            : (capture.Content with { SeekIndex = _log.Storage.CaptureSeekIndex() }).Encode();
        _unlisted = new UnlistedSnapshot(capture.Lsn, content);
        await _log.Storage.WriteSnapshotAsync(capture.Lsn, content, ct);
        _unlisted = null;
        shared.Metrics.SnapshotWritten();
        LogSnapshot(shared.Logger, led.Name, led.Term, capture.Lsn, content.Length);
        return content.Length;
    }

    /// <summary>Stores the present state so that the next opening needs no record that was written before.</summary>
    public async Task SaveStateAsync(CancellationToken ct)
    {
        if (!await _log.Storage.TrySaveStateAsync().WaitAsync(ct) && _log.Storage.LastDurableLsn > 0)
        {
            await _log.Storage.RollAsync();
            if (await WriteAsync(ct) is not null)
            {
                await PruneHistoryAsync(mayHaveOrphans: false, ct);
            }
        }
    }

    /// <summary>The metadata's own log has one copy of its definitions. The journal has the other, until a snapshot does.</summary>
    private void HoldDefinitions()
    {
        if (led.Metadata?.Head.LastDefinitionLsn is { } lsn && lsn > Math.Max(_heldLsn, _log.Storage.Manifest.SnapshotLsn))
        {
            _heldLsn = lsn;
            _log.Storage.HoldUntilSnapshot(lsn);
            _worker.TakeWithin(DefinitionsWithin);
        }
    }

    /// <summary>The state for the journal's checkpoint; null where there is none to write.</summary>
    private async Task<WalSnapshot?> CaptureStateAsync(CancellationToken ct)
    {
        if (await CaptureAsync(ct) is not { OwedBytes: <= MaxOwedBytes } capture)
        {
            return null;
        }

        await capture.Durable.WaitAsync(ct);
        var lastRecord = led.Replicas.KnownPosition(capture.Lsn);
        var seekIndex = _log.Storage.CaptureSeekIndex();
        var content = capture.Content with { EndLsn = capture.LastMessageLsn, LastRecord = lastRecord, SeekIndex = seekIndex };
        return new WalSnapshot(capture.Lsn, content.Encode());
    }

    private async Task<long?> WriteAndTrimAsync(CancellationToken ct)
    {
        var wasSwept = _isSwept;
        _isSwept = false;
        if (await WriteAsync(ct) is not { } size)
        {
            return null;
        }

        var historyLsn = await PruneHistoryAsync(mayHaveOrphans: !wasSwept, ct);

        // Partitions are trimmed by their topic's policy: see PartitionCleanup.
        if (shared.Policies.IsPlain(led.Name) && await _log.LockedAsync(_log.NeededFromLsn, ct: ct) is { } neededFromLsn)
        {
            var trim = await _log.Storage.TrimAsync(Math.Min(neededFromLsn, historyLsn), ct);
            if (trim.Segments > 0)
            {
                _log.Index.FollowManifest();
                LogTrimmed(shared.Logger, led.Name, led.Term, trim.Segments, trim.Bytes, trim.FirstLsn);
            }
        }

        // Deletes the blobs that unfinished openings and rolls orphaned.
        if (!wasSwept)
        {
            await shared.Store.SweepAsync(led.Name, LogProfiles.Of(led.Name), ct);
        }

        _isSwept = true;
        return size;
    }

    private Task<long> PruneHistoryAsync(bool mayHaveOrphans, CancellationToken ct) =>
        led.Metadata is { } metadata ? shared.History.PruneAsync(metadata, mayHaveOrphans, ct) : Task.FromResult(long.MaxValue);

    /// <summary>Captures the state under the lock, which blocks appends for some milliseconds. Null if the channel has ended.</summary>
    private Task<Capture?> CaptureAsync(CancellationToken ct) => _log.LockedAsync<Capture?>(CaptureLocked, ifEnded: () => null, ct);

    private Capture CaptureLocked()
    {
        var machine = _log.Machine;
        var state = new ChannelSnapshot(ChannelSnapshot.Present, machine.EncodeSnapshot(), Sizes: [], Owed: [], null, _log.Index.Encode())
        {
            Pending = led.Mirror.Cut.ForSnapshot(),
            Forgotten = machine.Forgotten,
            Digests = machine.EncodeDigests(),
            Skipped = machine.Skipped.Count > 0 ? machine.Skipped : null,
            IsUnused = machine.IsUnused ? true : null,
        };
        if (led is not { Partition: { } partition, PChannel: { } pchannel })
        {
            return new Capture(machine.LastLsn, state, led.Metadata!.Head, LastMessageLsn: null, _log.Tail);
        }

        pchannel.Sizes.Keep([.. machine.OpenTransactions.Select(t => t.TxnId)]);
        state = state with
        {
            Sizes = pchannel.Sizes.Sorted(),
            Owed = [.. pchannel.Acks.Owed().Select(o => new OwedAck(o.Lsn, o.BroadcastId, o.Request))],
            Aborts = partition.Transactions.EncodeAborts(),
        };
        var (all, committed) = partition.Kafka.Applied;
        long? lastMessageLsn = machine.OpenTransactionCount == 0 && all > 0 && all == committed ? all : null;
        return new Capture(machine.LastLsn, state, Metadata: null, lastMessageLsn, _log.Tail);
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Channel {Channel} (term {Term}): snapshot at LSN {Lsn}, {LengthBytes} bytes")]
    private static partial void LogSnapshot(ILogger log, string channel, long term, long lsn, int lengthBytes);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Channel {Channel} (term {Term}): deleted {Segments} segments, {LengthBytes} bytes; "
            + "the log now begins at LSN {FirstLsn}")]
    private static partial void LogTrimmed(ILogger log, string channel, long term, int segments, long lengthBytes, long firstLsn);

    private sealed record UnlistedSnapshot(long Lsn, byte[] Content);

    /// <param name="Lsn">The last LSN whose effect is in it.</param>
    /// <param name="State">Everything but the metadata, which is encoded outside the lock.</param>
    /// <param name="Metadata">The metadata, if the channel is its log.</param>
    /// <param name="LastMessageLsn">Where all Kafka readers find the end, if that is known. It saves the next leader a read.</param>
    /// <param name="Durable">Completes when the log has <paramref name="Lsn"/>.</param>
    private sealed record Capture(long Lsn, ChannelSnapshot State, MetadataState? Metadata, long? LastMessageLsn, Task Durable)
    {
        public long OwedBytes => State.Owed.Sum(o => (long)(o.Request.Message.Payload?.Length ?? 0));

        public ChannelSnapshot Content => State with { Metadata = Metadata is null ? null : MetadataSnapshot.Encode(Metadata) };
    }
}
