using Baton.Core.Metadata;
using Baton.Core.Replication;
using Baton.Node.Broadcasts;
using Baton.Storage.Wal;

namespace Baton.Node.Channels;

/// <content>Snapshots of the channel, from which its next opening goes on, and what may be deleted behind them.</content>
internal sealed partial class LedChannel
{
    /// <summary>Payload of owed acks up to which a snapshot is taken. Beyond it the control plane is away and many large broadcasts came meanwhile: the next opening reads them in the log.</summary>
    private const long MaxOwedBytes = 16L * 1024 * 1024;

    private readonly SnapshotWorker _snapshots;

    /// <summary>The content of a snapshot that may be partly written. A retry at the same LSN must have the same bytes.</summary>
    private volatile UnlistedSnapshot? _unlisted;

    /// <summary>Writes a snapshot of the present state. Returns its size; null where the channel has ended.</summary>
    public async Task<long?> WriteSnapshotAsync(CancellationToken ct)
    {
        if (await CaptureAsync(ct) is not { } capture)
        {
            return null;
        }

        if (capture.OwedBytes > MaxOwedBytes)
        {
            throw new InvalidOperationException(
                $"{capture.Owed.Count} acks of {capture.OwedBytes} bytes are pending for the control plane; "
                + $"the limit is {MaxOwedBytes} bytes");
        }

        // The machine is ahead of the log. A snapshot of what the log then never got would be a lie.
        await capture.Durable.WaitAsync(ct);
        var content = _unlisted is { } retry && retry.Lsn == capture.Lsn ? retry.Content : capture.Content.Encode();
        _unlisted = new UnlistedSnapshot(capture.Lsn, content);
        await _writer.WriteSnapshotAsync(capture.Lsn, content, ct);
        _unlisted = null;
        _around.Metrics.SnapshotWritten();
        LogSnapshot(_around.Log, Name, Term, capture.Lsn, content.Length);
        return content.Length;
    }

    /// <summary>The state for the journal's checkpoint; null where there is none to write.</summary>
    private async Task<WalSnapshot?> CaptureStateAsync(CancellationToken ct)
    {
        if (await CaptureAsync(ct) is not { OwedBytes: <= MaxOwedBytes } capture)
        {
            return null;
        }

        await capture.Durable.WaitAsync(ct);
        var content = capture.Content with { LastMessageLsn = capture.LastMessageLsn, LastRecord = KnownPosition(capture.Lsn) };
        return new WalSnapshot(capture.Lsn, content.Encode());
    }

    private async Task<long?> TakeSnapshotAsync(CancellationToken ct)
    {
        if (await WriteSnapshotAsync(ct) is not { } size)
        {
            return null;
        }

        // Partitions are trimmed by their topic's policy: see PartitionCleanup.
        if (_around.Policies.IsPlain(Name) && await CleanupBoundsAsync() is { } bounds)
        {
            var trim = await _writer.TrimAsync(bounds.NeededFromLsn, ct);
            if (trim.Segments > 0)
            {
                Index.ForgetTrimmed();
                LogTrimmed(_around.Log, Name, Term, trim.Segments, trim.Bytes, trim.FirstLsn);
            }
        }

        // What openings and rolls left behind that never came to their end.
        await _store.SweepAsync(Name, ct);
        return size;
    }

    /// <summary>The state, taken in the channel's turn: nobody appends for the milliseconds that this takes. Null where the channel has ended.</summary>
    private async Task<Capture?> CaptureAsync(CancellationToken ct)
    {
        await _exclusive.WaitAsync(ct);
        try
        {
            if (Ended)
            {
                return null;
            }

            var owed = _acks.Owed();
            _sizes.Keep([.. _machine.OpenTransactions.Select(t => t.TxnId)]);
            return new Capture(_machine.LastLsn, _machine.EncodeSnapshot(), _sizes.Sorted(), owed, _metadata?.Head, Index.Encode(), _tail)
            {
                LastMessageLsn = _machine.OpenTransactionCount == 0 && Kafka.Applied is ( > 0 and var all, var committed) && all == committed
                    ? all
                    : null,
            };
        }
        finally
        {
            _exclusive.Release();
        }
    }

    /// <summary>
    /// The lowest LSN that is still needed; null where nothing may go. Committed readers read an open transaction back from its begin, a broadcast stays to be seen until the control plane
    /// knows of it, and other clusters need what they do not have yet. A channel that has just turned secondary keeps everything: its new source sends the first record when it has taken this log up to that turn.
    /// </summary>
    private long? NeededFromLsn(IReadOnlyList<PendingAck> owed)
    {
        if (_machine is { Role: ClusterRole.Secondary, Checkpoint.TimeTick: 0 } || Cdc.NeededFromLsn(_machine.Configuration) is not { } cdc
            || MirrorNeedsFromLsn() is not { } mirror)
        {
            return null;
        }

        var unconfirmed = Math.Min(_machine.LastConfirmedLsn + 1, Math.Min(cdc, mirror));
        return owed.Count == 0 ? unconfirmed : Math.Min(unconfirmed, owed[0].Lsn);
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
    /// <param name="Machine">The rules' state.</param>
    /// <param name="Sizes">Sizes of open transactions.</param>
    /// <param name="Owed">Acks owed.</param>
    /// <param name="Metadata">The catalogue, where the channel is its log.</param>
    /// <param name="TimeIndex">The time index.</param>
    /// <param name="Durable">Completes when the log has <paramref name="Lsn"/>.</param>
    private sealed record Capture(
        long Lsn,
        byte[] Machine,
        SortedDictionary<long, long> Sizes,
        IReadOnlyList<PendingAck> Owed,
        MetadataState? Metadata,
        byte[] TimeIndex,
        Task Durable)
    {
        public long OwedBytes => Owed.Sum(o => (long)(o.Request.Message.Payload?.Length ?? 0));

        /// <summary>Where all of Kafka's readers find the end, if that is known. It saves a successor a read of the log.</summary>
        public long? LastMessageLsn { get; init; }

        public ChannelSnapshot Content => new(
            ChannelSnapshot.Present,
            Machine,
            Sizes,
            [.. Owed.Select(o => new OwedAck(o.Lsn, o.BroadcastId, o.Request))],
            Metadata is null ? null : MetadataSnapshot.Encode(Metadata),
            TimeIndex);
    }
}
