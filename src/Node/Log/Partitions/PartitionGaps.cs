using System.Collections.Concurrent;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Node.Pairs.Protection;

namespace Baton.Node.Log.Partitions;

/// <summary>The offsets of a led partition that promotions, restores and repairs have skipped.</summary>
internal sealed class PartitionGaps(ChannelLog log, ChannelMirror mirror, KafkaLog kafka)
{
    /// <summary>The last message before each gap, by the gap's first LSN. Cleanup only lowers it, so an old value skips nothing.</summary>
    private ConcurrentDictionary<long, long> LastMessages => field ??= new(concurrencyLevel: 1, capacity: 1);

    /// <inheritdoc cref="LogGaps.Of"/>
    public IReadOnlyList<LsnRange> Ranges() =>
        LogGaps.Of(mirror.DurableEnd.Epochs, log.Machine.Skipped.Concat(log.Storage.Manifest.RepairGaps ?? []));

    /// <summary>
    /// Moves a position over the gaps that follow it without a message in between. Aborted and open records count as messages, because the
    /// reader's isolation level is unknown. The position stays before a gap that the stable end has not passed.
    /// </summary>
    /// <exception cref="ApiException">As <see cref="KafkaLog.FetchAsync"/>.</exception>
    public async Task<long> PassAsync(long lsn, CancellationToken ct)
    {
        foreach (var gap in Ranges())
        {
            if (gap.LastLsn < lsn)
            {
                continue;
            }

            var ends = await kafka.EndsAsync(ct);
            if (ends.StableLsn <= gap.LastLsn || (lsn < gap.FirstLsn && lsn <= await LastMessageBeforeAsync(gap, ct)))
            {
                break;
            }

            lsn = gap.LastLsn + 1;
        }

        return lsn;
    }

    private async ValueTask<long> LastMessageBeforeAsync(LsnRange gap, CancellationToken ct)
    {
        if (!LastMessages.TryGetValue(gap.FirstLsn, out var lsn))
        {
            lsn = await kafka.LastRecordLsnAsync(gap.FirstLsn - 1, ct);
            LastMessages[gap.FirstLsn] = lsn;
        }

        return lsn;
    }
}
