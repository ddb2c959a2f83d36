using System.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Recovery;
using Baton.Kafka.Records;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>A record with its last LSN. Two are equal if they hold the same at the same LSN, whichever term wrote them.</summary>
/// <param name="Lsn">Its last LSN.</param>
/// <param name="Term">The term that wrote it.</param>
/// <param name="Record">The record.</param>
/// <param name="State">The metadata behind it; empty on other channels.</param>
internal sealed record Entry(long Lsn, long Term, WalRecord Record, MetadataState State)
{
    /// <summary>What its producer sent. On the real data path that is in a record batch, which begins with a base offset of 0.</summary>
    public string Text => field ??= Encoding.UTF8.GetString(Record.Payload.Span is [0, ..]
        ? RecordBatch.First(Record.Payload).Records(int.MaxValue).First().Value!.Value.Span
        : Record.Payload.Span);

    public long FirstLsn => Lsn - Record.Positions + 1;

    public RecordMark Mark => field ??= new(Term, WalRecordChecksum.Of(Record));

    public LogGap? Gap => field ??= Record.Type == WalRecordType.Gap ? LogGap.Of(Record) : null;

    public bool Equals(Entry? other) => other is { Record: var its } && Lsn == other.Lsn
        && (Record.Type, Record.TimeTick, Record.Positions, Record.TxnId) == (its.Type, its.TimeTick, its.Positions, its.TxnId)
        && Record.Payload.Span.SequenceEqual(its.Payload.Span);

    public override int GetHashCode() => Lsn.GetHashCode();
}

/// <summary>
/// Every record of one channel that storage has accepted. It is kept outside the storage, and checks each record and each opening against
/// all earlier ones.
/// </summary>
internal sealed class Ledger(World world, string cluster, string channel)
{
    private readonly List<Entry> _entries = [];
    private readonly Dictionary<long, Entry> _byLsn = [];
    private readonly Dictionary<string, long> _batchLsns = new(StringComparer.Ordinal);
    private readonly HashSet<long> _openedTerms = [];
    private (long Term, long Lsn) _fence;
    private long _forcedId;

    public string Channel => channel;

    public IReadOnlyList<Entry> Entries => _entries;

    /// <summary>The records that are not void.</summary>
    public List<Entry> Live { get; } = [];

    /// <summary>Of a modelled channel, the leader that has fenced all others.</summary>
    public ModelChannel? Writer { get; set; }

    public ChannelMachine Machine { get; } = new(cluster, channel);

    public ReadableEnds Ends { get; } = new();

    public PendingCommits Commits { get; } = new();

    /// <summary>How far any leader has known it to be durable.</summary>
    public long PublishedLsn { get; set; }

    /// <summary>How far committed readers have read it on a secondary with a cut.</summary>
    public long ReadAsCopyLsn { get; set; }

    /// <summary>Where a stage has deleted its input to. Other flows share the partition, so nothing is removed.</summary>
    public long StartLsn { get; set; }

    /// <summary>When its replication continues.</summary>
    public long StalledUntil { get; set; }

    public long LastLsn => Machine.LastLsn;

    public MetadataState State { get; private set; } = MetadataState.Empty;

    /// <summary>The acks of replicated broadcasts that the control plane has not received yet.</summary>
    public Queue<(long BroadcastId, BroadcastAckRequest Request)> OwedAcks { get; } = [];

    /// <summary>The configuration record with which the channel last began to replicate.</summary>
    public Entry? EdgeRecord { get; private set; }

    public Entry? At(long lsn) => _byLsn.GetValueOrDefault(lsn);

    public MetadataState StateAt(long lsn) => lsn == 0 ? MetadataState.Empty : _entries[(int)lsn - 1].State;

    /// <summary>The committed batches before the first open one. The first marker or gap that ends a batch decides.</summary>
    public List<Entry> Committed(long fromLsn = 0, long throughLsn = long.MaxValue)
    {
        var (batches, open) = (new List<Entry>(), new List<Entry>());
        foreach (var entry in Live.Where(e => e.Lsn <= throughLsn))
        {
            if (entry.Record.Type == WalRecordType.KafkaBatch)
            {
                (entry.Lsn >= fromLsn ? batches : null)?.Add(entry);
                (entry.Record.TxnId != 0 ? open : null)?.Add(entry);
                continue;
            }

            var marker = TransactionMarker.Of(entry.Record);
            for (var i = open.Count - 1; i >= 0; i--)
            {
                var txnId = open[i].Record.TxnId;
                if (entry.Gap is { } gap ? gap.Open?.Any(t => t.TxnId == txnId) != true : marker?.TxnId == txnId)
                {
                    (marker is { Commit: true } ? null : batches)?.Remove(open[i]);
                    open.RemoveAt(i);
                }
            }
        }

        return open is [var first, ..] ? batches.FindAll(e => e.Lsn < first.Lsn) : batches;
    }

    public void Note(Entry entry)
    {
        if (entry.Lsn <= LastLsn || entry.Lsn - entry.Record.Positions != LastLsn)
        {
            var isKnown = entry.Equals(At(entry.Lsn));
            world.Check(Invariant.RecordsStay, isKnown, () => $"{this} has another record at LSN {entry.Lsn} in term {entry.Term}");
            return;
        }

        world.Check(
            Invariant.OneLeaderAppends,
            entry.Term >= _fence.Term,
            () => $"term {entry.Term} appends to {this}, which term {_fence.Term} has opened at LSN {_fence.Lsn}");
        var (epoch, configuration, record) = (Math.Max(Machine.Epoch, State.Mirror?.Epoch ?? 0), Machine.Configuration, entry.Record);
        var applied = Machine.Apply(entry.Lsn, record);
        Commits.Apply(entry.Lsn, record, Machine);
        Ends.Apply(entry.Lsn, record, Machine);
        _entries.Add(_byLsn[entry.Lsn] = entry);
        if (entry.Gap is { } gap)
        {
            Live.RemoveAll(e => e.Lsn > gap.KeptLsn);
            var isKept = gap.KeptLsn >= ReadAsCopyLsn && gap.Open?.Any(t => t.FirstLsn <= ReadAsCopyLsn) != true;
            world.Check(Invariant.ReadIsKept, isKept, () => $"{this} takes back what it has served through {ReadAsCopyLsn}");
        }

        Live.Add(entry);
        State = entry.State;
        world.Check(Invariant.TermsAndEpochsRise, Math.Max(Machine.Epoch, State.Mirror?.Epoch ?? 0) >= epoch, () => $"{this} left {epoch}");
        world.Check(Invariant.NoAbortedRead, Ends.Committed <= Machine.LastConfirmedLsn, () => $"{this} shows an open batch");
        if (record.Type == WalRecordType.KafkaBatch)
        {
            NoteBatch(entry);
        }
        else if (applied.Ack is { } ack)
        {
            NoteBroadcast(entry, ack, configuration);
        }
    }

    /// <summary>A leader has opened the log.</summary>
    public void Opened(long term, long lastLsn)
    {
        world.Check(Invariant.OneLeaderAppends, _openedTerms.Add(term), () => $"{this} was opened twice in term {term}");
        var missed = _entries.Find(e => e.Lsn > lastLsn);
        world.Check(Invariant.RecordsStay, lastLsn <= LastLsn && !(missed?.Term < term), () => $"term {term} opens {this} at {lastLsn}");
        _fence = term > _fence.Term ? (term, lastLsn) : _fence;
    }

    public override string ToString() => $"{cluster}/{channel}@{LastLsn}";

    private bool IsVoid(long lsn) => Machine.Voids.Any(v => v.FirstLsn <= lsn && lsn <= v.LastLsn);

    private void NoteBatch(Entry entry)
    {
        var isNew = !_batchLsns.TryGetValue(entry.Text, out var first) || IsVoid(first);
        world.Check(Invariant.RecordsStay, isNew, () => $"{this} repeats {entry.Text} of LSN {first}");
        _batchLsns[entry.Text] = entry.Lsn;
        var other = (world.Primary.Id == cluster ? world.Other : world.Primary).Channels[channel]._entries
            .Find(e => e.Lsn >= entry.FirstLsn && e.FirstLsn <= entry.Lsn && e.Record.Type == WalRecordType.KafkaBatch);
        world.Check(Invariant.OneMessagePerOffset, (other ?? entry) == entry, () => $"{this} has {entry.Text} in place of {other!.Text}");
    }

    // The operator draws ids in the order of its commands.
    private void NoteBroadcast(Entry entry, BroadcastAckRequest ack, ReplicateConfiguration? before)
    {
        var id = entry.Record.BroadcastId;
        if (ack.Source is not null)
        {
            OwedAcks.Enqueue((id, ack));
        }

        if (!ReferenceEquals(before, Machine.Configuration))
        {
            world.Check(Invariant.ForcedConfigurationStays, id >= _forcedId, () => $"{this} applies {id} after forced {_forcedId}");
            _forcedId = ack.Message.AlterReplicateConfig!.Forced ? id : _forcedId;
            EdgeRecord = !Replicates(before) && Replicates(Machine.Configuration) ? entry : EdgeRecord;
        }

        bool Replicates(ReplicateConfiguration? configuration) => ReplicateRoles.TargetsOf(configuration, cluster).Count > 0;
    }
}
