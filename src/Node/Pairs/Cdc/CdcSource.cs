using System.Runtime.CompilerServices;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Node.Log;
using Baton.Node.Runtime;
using Baton.Storage.Wal;

namespace Baton.Node.Pairs.Cdc;

/// <summary>A led channel as its senders see it.</summary>
/// <param name="ClusterId">This cluster.</param>
/// <param name="Channel">The channel.</param>
/// <param name="Term">The term that it is led at.</param>
/// <param name="Log">Its durable records.</param>
/// <param name="Progress">Moves with them.</param>
/// <param name="LastDurableLsn">How far they go.</param>
/// <param name="FirstLsn">Where they begin.</param>
/// <param name="Configuration">The configuration in force on it; it may be ahead of what is durable.</param>
/// <param name="Taken">What it holds of other clusters.</param>
internal sealed record CdcSource(
    string ClusterId,
    string Channel,
    long Term,
    ReadLog Log,
    Signal Progress,
    Func<long> LastDurableLsn,
    Func<long> FirstLsn,
    Func<ReplicateConfiguration?> Configuration,
    Func<IReadOnlyList<TakenHistory>> Taken)
{
    /// <summary>Is told when a target has everything through an LSN: writes may wait for that.</summary>
    public Action<string, long>? Acked { get; init; }

    /// <summary>
    /// The record that holds <paramref name="lsn"/>, which may be any LSN of a Kafka batch; null where it has been deleted, or there is
    /// none yet.
    /// </summary>
    public async Task<WalRecord?> FindAsync(long lsn, CancellationToken ct) => (await EntryAsync(lsn, ct))?.Record;

    /// <summary>The time tick of one LSN. A Kafka batch carries the tick of its last LSN; the others count down from there.</summary>
    public async Task<long?> TimeTickAsync(long lsn, CancellationToken ct) =>
        TimeTickOf(await EntryAsync(lsn, ct), lsn);

    /// <summary>The same for the log's first LSN, which may also be that of a repair's wide gap.</summary>
    public async Task<long?> FirstTimeTickAsync(long firstLsn, CancellationToken ct) =>
        TimeTickOf(await EntryAsync(firstLsn, LastDurableLsn(), ct), firstLsn);

    private static long? TimeTickOf(WalEntry? entry, long lsn) => entry is { } found ? found.Record.TimeTick - (found.Lsn - lsn) : null;

    // A read leaves out a record that ends after its upper bound.
    private Task<WalEntry?> EntryAsync(long lsn, CancellationToken ct) =>
        EntryAsync(lsn, Math.Min(LastDurableLsn(), lsn + WalRecord.MaxPositions - 1), ct);

    private async Task<WalEntry?> EntryAsync(long lsn, long throughLsn, CancellationToken ct)
    {
        try
        {
            await foreach (var entry in Log(lsn, throughLsn, ct))
            {
                return entry;
            }
        }
        catch (WalTrimmedException)
        {
            // Nobody can tell any more what it was.
        }

        return null;
    }

    /// <summary>What is delivered of the records from one LSN through another, in delivery order, and where each record has been passed.</summary>
    /// <param name="order">Has taken every record before them, or none.</param>
    /// <param name="fromLsn">The first.</param>
    /// <param name="throughLsn">The last.</param>
    /// <param name="ct">Gives up.</param>
    public async IAsyncEnumerable<DeliveryStep> StepsAsync(DeliveryOrder order, long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var entry in Log(fromLsn, throughLsn, ct))
        {
            var delivery = order.Take(entry.Lsn, entry.Record);
            foreach (var message in delivery.Messages)
            {
                yield return new DeliveryStep(message, entry.Lsn, false);
            }

            if (delivery.ReadBack is { } back
                && (back.FromLsn < FirstLsn()
                    || await Log(back.FromLsn, back.ThroughLsn, ct).AnyAsync(e => e.Record.Type == WalRecordType.Gap, ct)))
            {
                foreach (var message in back.Instead)
                {
                    yield return new DeliveryStep(message, entry.Lsn, false);
                }
            }
            else if (delivery.ReadBack is not null)
            {
                await foreach (var earlier in Log(delivery.ReadBack.FromLsn, delivery.ReadBack.ThroughLsn, ct))
                {
                    if (delivery.ReadBack.Take(earlier.Lsn, earlier.Record) is { } message)
                    {
                        yield return new DeliveryStep(message, entry.Lsn, false);
                    }
                }

                yield return new DeliveryStep(delivery.ReadBack.Commit, entry.Lsn, false);
            }

            yield return new DeliveryStep(null, entry.Lsn, delivery.Ends);
        }
    }
}

/// <summary>A message to be delivered, or, without one, that a record has been passed.</summary>
/// <param name="Message">The message.</param>
/// <param name="Lsn">The record that delivers it.</param>
/// <param name="Ends">The direction is over behind it.</param>
internal readonly record struct DeliveryStep(ReadMessage? Message, long Lsn, bool Ends);
