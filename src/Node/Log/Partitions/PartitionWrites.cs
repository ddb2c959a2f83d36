using Baton.Core.Log.Wal;
using Baton.Core.Monitoring.Overview;

namespace Baton.Node.Log.Partitions;

/// <summary>Counts the messages that this leader appends, for the status page's rates and charts. The counts end with its term.</summary>
internal sealed class PartitionWrites(ChannelLog log, TimeProvider time) : IChannelObserver
{
    private readonly Lock _gate = new();

    /// <summary>Null until the first message, because most partitions of a large cluster are idle.</summary>
    private WriteCounts? _counts;

    /// <summary>The first step in which no earlier leader has written.</summary>
    public long CompleteFromStep { get; } = log.Machine.LastLsn == 0 ? 0 : WriteCounts.StepAt(time.GetUtcNow()) + 1;

    public void OnAppended(IReadOnlyList<WalRecord> records)
    {
        var (messages, bytes) = (0L, 0L);
        for (var i = 0; i < records.Count; i++)
        {
            if (records[i] is { Type: WalRecordType.KafkaBatch or WalRecordType.Message or WalRecordType.TxnBody } record)
            {
                messages += record.Positions;
                bytes += record.Payload.Length;
            }
        }

        if (messages > 0)
        {
            lock (_gate)
            {
                (_counts ??= new WriteCounts()).Add(WriteCounts.StepAt(time.GetUtcNow()), messages, bytes);
            }
        }
    }

    /// <inheritdoc cref="WriteCounts.AddTo"/>
    public void AddTo(long firstStep, Span<long> messages, Span<long> bytes)
    {
        lock (_gate)
        {
            _counts?.AddTo(firstStep, messages, bytes);
        }
    }
}
