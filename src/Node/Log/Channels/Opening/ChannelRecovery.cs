using Baton.Core.Cluster;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Node.Log.Broadcasts;
using Baton.Node.Log.PChannels;
using Baton.Storage;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Channels.Opening;

/// <summary>What an opening makes of a log: the newest snapshot that can be taken, and every record behind it.</summary>
internal sealed partial class ChannelRecovery(string clusterId, string channel, ILogger log)
{
    /// <summary>A larger record is not kept for its checksum: a takeover replays all channels side by side.</summary>
    private const int MaxKeptBytes = 32 * 1024;

    private readonly List<PendingAck> _owed = [];
    private WalEntry? _last;
    private WalSeekIndex? _seekIndex;
    private LogPosition _storedLastRecord;

    /// <summary>When a leader began to open the log: see <see cref="ForgottenProducers.Unknown"/>.</summary>
    public DateTimeOffset OpenedAt { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>Hands a log on to this.</summary>
    public WalReplay Replay => new(TakeRecordAsync, TakeSnapshotAsync)
    {
        Profile = LogProfiles.Of(channel),
        Target = this,
        SeekIndex = () => _seekIndex,
        Outline = RecordOutlines.Encode,
        OnOutline = TakeOutline,
    };

    /// <summary>The rules, as far as the log has been handed on.</summary>
    public ChannelMachine Machine { get; private set; } = new(clusterId, channel);

    /// <summary>The catalogue, where the channel is its log; else null.</summary>
    public MetadataState? Metadata { get; private set; } = channel == MetadataChannel.Name ? MetadataState.Empty : null;

    /// <summary>Sizes of the transactions in it.</summary>
    public TransactionSizes Sizes { get; } = new();

    /// <summary>Where Kafka's clients find its end, as far as the records that were read tell.</summary>
    public ReadableEnds Ends { get; private set; } = new();

    /// <summary>The time index of the snapshot, if it has one, and of the records behind it.</summary>
    public TimeIndex Index { get; private set; } = new();

    /// <summary>The abort index, likewise.</summary>
    public AbortIndex Aborts { get; private set; } = new();

    /// <summary>The commit markers that a cut may lack, likewise.</summary>
    public Core.Pairs.Mirroring.PendingCommits Pending { get; private set; } = new();

    /// <summary>Acks that the control plane may never have had, in the log's order.</summary>
    public IReadOnlyList<PendingAck> Owed => _owed;

    /// <summary>LSN of the snapshot taken; 0 = none.</summary>
    public long SnapshotLsn { get; private set; }

    /// <summary>The log's last record, by which replicas verify their end; LSN 0 where it is not known.</summary>
    public LogPosition LastRecord => _last is { } last
        ? new LogPosition(last.Lsn, last.Term, WalRecordChecksum.Of(last.Record))
        : _storedLastRecord;

    /// <summary>Records read behind the snapshot.</summary>
    public int Records { get; private set; }

    /// <summary>Their payload.</summary>
    public long PayloadBytes { get; private set; }

    /// <summary>
    /// Takes a snapshot, in place of whatever it had, unless something is wrong with it. An older one, or the log itself, then says the
    /// same at more length.
    /// </summary>
    public ValueTask<bool> TakeSnapshotAsync(WalSnapshot snapshot)
    {
        var content = ChannelSnapshot.TryDecode(snapshot.Content.Span, out var problem);
        var forgotten = content?.Forgotten ?? ForgottenProducers.Unknown(OpenedAt);
        var machine = content is null
            ? null
            : ChannelMachine.TryRestore(
                clusterId, channel, content.Machine, out problem, limits: null, forgotten, content.Digests, content.Skipped,
                isUnused: content.IsUnused == true);
        if (machine is not null && machine.LastLsn != snapshot.Lsn)
        {
            (problem, machine) = ($"its state is at LSN {machine.LastLsn}", null);
        }

        var metadata = Metadata is null || machine is null ? null : MetadataSnapshots.TryDecode(content!, machine.LastLsn, out problem);
        if (content is null || machine is null || metadata is null != Metadata is null)
        {
            LogRefused(log, channel, snapshot.Lsn, problem ?? "unknown");
            return ValueTask.FromResult(false);
        }

        (Machine, Metadata, SnapshotLsn) = (machine, metadata, snapshot.Lsn);
        (Records, PayloadBytes) = (0, 0);
        Index = TimeIndex.TryDecode(content.TimeIndex ?? []) ?? new TimeIndex();
        Aborts = AbortIndex.Restore(content.Aborts, machine);
        Pending = new(content.Pending);
        Ends = new ReadableEnds();
        Ends.Begin(machine.OpenTransactions.Select(t => t.TxnId), content.KnownEndLsn(snapshot.Lsn));
        Sizes.Restore(content.Sizes);
        (_last, _seekIndex, _storedLastRecord) = (null, content.SeekIndex, content.LastRecord.GetValueOrDefault());
        _owed.Clear();
        _owed.AddRange(content.Owed.Select(o => new PendingAck(o.Lsn, o.BroadcastId, o.Request, Task.CompletedTask)));
        return ValueTask.FromResult(true);
    }

    /// <summary>Takes the next record.</summary>
    /// <exception cref="InvalidDataException">It cannot follow.</exception>
    public ValueTask TakeRecordAsync(WalEntry entry)
    {
        Apply(entry.Record, entry.Record.Payload.Length, ChannelTimeIndex.RangeOf(entry.Lsn, entry.Record));
        _last = entry;
        if (entry.Record.Payload.Length > MaxKeptBytes)
        {
            (_storedLastRecord, _last) = (LastRecord, null);
        }

        return ValueTask.CompletedTask;
    }

    private void TakeOutline(long term, ReadOnlyMemory<byte> outline)
    {
        foreach (var (record, payloadBytes, range) in RecordOutlines.Decode(outline, Machine.LastLsn + 1))
        {
            Apply(record, payloadBytes, range);
        }

        (_last, _storedLastRecord) = (null, new LogPosition(Machine.LastLsn, term, RecordOutlines.LastChecksum(outline.Span)));
    }

    // A message of a journalled channel may come as an outline, without its key and payload.
    private void Apply(WalRecord record, int payloadBytes, TimeRange range)
    {
        var lsn = range.LastLsn;
        if (Machine.Apply(lsn, record).Ack is { Source: not null } ack)
        {
            _owed.Add(new PendingAck(lsn, record.BroadcastId, ack, Task.CompletedTask));
        }

        Metadata = Metadata?.Apply(lsn, record);
        Sizes.Apply(record, payloadBytes);
        Ends.Apply(lsn, record, Machine);
        Aborts.Apply(lsn, record, Machine);
        Pending.Apply(lsn, record, Machine);
        Index.Add(range);
        Records++;
        PayloadBytes += payloadBytes;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Channel {Channel}: skipping the snapshot at LSN {Lsn}: {Problem}")]
    private static partial void LogRefused(ILogger log, string channel, long lsn, string problem);
}
