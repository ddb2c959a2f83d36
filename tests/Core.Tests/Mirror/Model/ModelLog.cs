using System.Text;
using Baton.Core.Channels;
using Baton.Core.Wal;

namespace Baton.Core.Tests.Mirror.Model;

/// <summary>A record with its last LSN.</summary>
internal sealed record Entry(long Lsn, WalRecord Record)
{
    public long FirstLsn => Lsn - Record.Positions + 1;

    public bool IsMessage => Record.Type is WalRecordType.Message or WalRecordType.KafkaBatch or WalRecordType.TxnBody;

    /// <summary>The client's append that a message belongs to. All its messages have this as their payload.</summary>
    public string AppendId { get; } = Encoding.UTF8.GetString(Record.Payload.Span);

    public string Bytes { get; } = Convert.ToHexString(WalBatchCodec.Encode(1, [Record]));
}

/// <summary>What a secondary last said of a log, under which configuration version of the primary.</summary>
internal sealed record Ack(long Lsn, long Version, long StartLsn = 1, bool HasProblem = false);

/// <summary>One partition on one cluster: the real machine over a list, in place of the storage.</summary>
internal sealed class ModelLog(string clusterId, string channel)
{
    private readonly List<Entry> _entries = [];
    private readonly List<long> _batchEnds = [];

    public ChannelMachine Machine { get; private set; } = new(clusterId, channel);

    /// <summary>The first LSN that the storage still has.</summary>
    public long FirstLsn { get; private set; } = 1;

    public long WantedFromLsn { get; set; } = 1;

    public long StartLsn => Math.Max(FirstLsn, WantedFromLsn);

    public Dictionary<string, Ack> Acks { get; } = [];

    /// <summary>All that the storage has, void tails included.</summary>
    public IReadOnlyList<Entry> Stored => _entries;

    public IEnumerable<Entry> Live => _entries.Where(e => !IsVoid(e.Lsn));

    public IEnumerable<Entry> Readable => Live.Where(e => e.Lsn >= StartLsn && e.Record.Type != WalRecordType.Gap);

    public bool IsVoid(long lsn) => Machine.Voids.Any(v => v.FirstLsn <= lsn && lsn <= v.LastLsn);

    public Prepared<T> Put<T>(Prepared<T> prepared)
        where T : class
    {
        foreach (var record in prepared.Records)
        {
            _entries.Add(new Entry(Machine.LastLsn + record.Positions, record));
            Machine.Apply(_entries[^1].Lsn, record);
        }

        _batchEnds.Add(Machine.LastLsn);
        return prepared;
    }

    /// <summary>Deletes whole batches below <paramref name="lsn"/>.</summary>
    public void Trim(long lsn)
    {
        FirstLsn = Math.Max(FirstLsn, _batchEnds.LastOrDefault(end => end < Math.Min(lsn, Machine.LastConfirmedLsn + 1)) + 1);
        _entries.RemoveAll(e => e.Lsn < FirstLsn);
    }

    /// <summary>A new leader opens the log from a snapshot, and knows nothing of the secondaries.</summary>
    public void Reopen()
    {
        var restored = ChannelMachine.TryRestore(clusterId, channel, Machine.EncodeSnapshot(), out var problem);
        Assert.True(restored is not null, problem);
        Assert.Equal(Machine.Describe(), restored.Describe());
        Machine = restored;
        Acks.Clear();
    }

    public override string ToString() =>
        $"{clusterId}/{channel} {StartLsn}..{Machine.LastLsn} epochs [{string.Join(' ', Machine.End.Epochs.Select(e => e.Epoch))}]";
}
