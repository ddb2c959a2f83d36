using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Partitions;

namespace Baton.Node.Monitoring.Lag;

/// <summary>The lag at some positions, and the log in which it was measured.</summary>
internal sealed record MeasuredLag(ConsumerLag[] Lags, MeasuredLog Log);

/// <summary>Measures lag in one led partition, on both sides of its oldest open transaction. Not thread-safe.</summary>
/// <remarks>
/// <code>
/// the position is                       the messages from the transaction on are
/// before a transaction                  held
/// before a transaction that blocks      held, and lag
/// past its begin (read_uncommitted)     lag, as far as they are unread
/// </code>
/// </remarks>
internal sealed class PartitionLagReader(Partition led, TimeProvider time)
{
    private readonly TailReader _committed = new(led, Isolation.Committed);
    private readonly TailReader _all = new(led, Isolation.All);

    /// <exception cref="ApiException">The log cannot be read.</exception>
    public async Task<MeasuredLag> MeasureAsync(long[] positions, CancellationToken ct)
    {
        var ends = await led.Kafka.EndsAsync(ct);
        var open = await led.OpenTransactions.RefreshAsync(ct);
        var readable = await _committed.MeasureAsync(ends, positions, time, ct);
        var log = new MeasuredLog(ends.EndLsn - 1, open?.Session.TxnId);
        if (open is null)
        {
            return new(readable, log);
        }

        var beginLsn = open.Session.BeginLsn;
        var rest = await _all.MeasureAsync(ends, Array.ConvertAll(positions, lsn => Math.Max(lsn, beginLsn)), time, ct);
        return new([.. positions.Select((lsn, i) => lsn > beginLsn ? rest[i] : WithHeld(readable[i], rest[i]))], log);

        ConsumerLag WithHeld(ConsumerLag lag, ConsumerLag held) =>
            (open.BlockingSince is null ? lag : ConsumerLag.Sum([lag, held])) with { Held = held.Messages > 0 ? held.Messages : null };
    }
}
