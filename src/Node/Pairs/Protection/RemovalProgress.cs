using Baton.Core.Cluster;
using Baton.Core.Pairs.Protection;
using Baton.Node.Cluster;
using Baton.Node.Log;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Protection;

/// <summary>
/// Whether the secondaries have a channel's removals: a partition's new start, or the metadata through an LSN. A removal takes effect at
/// once, and without RPO 0 it succeeds without them. Its caller and the status then name those whose promotion would undo it.
/// </summary>
internal sealed class RemovalProgress(ChannelLog log, SecondaryProgress secondaries, MirrorRole role, TimeProvider time)
{
    private long _lastLsn;

    /// <summary>Whether <paramref name="secondary"/> has yet to confirm a removal of this leader.</summary>
    public bool IsUnaware(string secondary) => ConfirmedBy(secondary) < Volatile.Read(ref _lastLsn);

    /// <summary>The secondaries that lack a durable removal; null if none does.</summary>
    /// <param name="lsn">The partition's start, or the metadata's LSN.</param>
    /// <param name="waits">Gives those that are not away a moment to confirm it.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<IReadOnlyList<string>?> FindUnawareAsync(long lsn, bool waits, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var heard = secondaries.Moved;
            var unaware = (role.Mirror?.Secondaries ?? []).Select(s => s.ClusterId).Where(id => ConfirmedBy(id) < lsn).ToList();
            if (unaware.Count == 0)
            {
                return null;
            }

            if (!waits || unaware.TrueForAll(id => secondaries.ProblemOf(id) is not null)
                || TimeoutStreak.Wait - time.GetElapsedTime(began) is not { Ticks: > 0 } left)
            {
                Watermark.Raise(ref _lastLsn, lsn);
                return unaware;
            }

            await Waits.ForAnyAsync([heard], left, time, ct);
        }
    }

    private long ConfirmedBy(string secondary) =>
        secondaries.Of(secondary) is not { } ack ? 0 : MetadataChannel.Is(log.Name) ? ack.KeptLsn : ack.StartLsn;
}
