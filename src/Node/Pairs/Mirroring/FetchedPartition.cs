using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Partitions;
using Baton.Storage.Wal;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>A frame of a fetch's response: the parts, and their batches in order.</summary>
internal sealed record MirrorFrame(MirrorFetchHead Head, IReadOnlyList<byte[]> Batches);

/// <summary>One partition of a secondary's fetch, at the primary: how its log continues, and how far it has been sent.</summary>
/// <param name="asked">Its topic in the request.</param>
/// <param name="position">Its position in the request.</param>
/// <param name="led">Null if this node does not lead it.</param>
/// <param name="epoch">The epoch that its next record would have.</param>
internal sealed class FetchedPartition(TopicPositions asked, PartitionPosition position, Partition? led, long epoch)
{
    private volatile PartitionPosition _position = position;
    private long _sentLsn = position.End.Lsn;
    private long _readLsn;

    /// <summary>Its place among all partitions of the request.</summary>
    public int Index { get; init; }

    public TopicPositions Topic => asked;

    public Partition? Led => led;

    public long Epoch => epoch;

    /// <summary>As the secondary has last reported it.</summary>
    public PartitionPosition Position => _position;

    /// <summary>Where the secondary's log ends once it has appended all that was sent.</summary>
    public long SentLsn => Volatile.Read(ref _sentLsn);

    public MirrorOutcome Outcome { get; set; }

    /// <summary>How the log continues from <see cref="SentLsn"/>.</summary>
    public ShipmentPlan? Plan { get; set; }

    public LogStart? SkipsTo { get; set; }

    public long RemovedTombstoneLsn { get; set; }

    /// <summary>The start for its next part; null if the secondary's stays.</summary>
    public LogStart? Start { get; set; }

    /// <summary>What was read for its next part.</summary>
    public IReadOnlyList<byte[]> Batches { get; private set; } = [];

    /// <summary>The last record that was read. A request that ends with it needs no comparison.</summary>
    public (long Lsn, long TimeTick)? LastRead { get; private set; }

    /// <summary>Nothing more can be sent until the secondary has made a new request.</summary>
    public bool NeedsRequest { get; private set; }

    public bool HasUnsentRecords => led!.Log.LastDurableLsn >= Plan!.FromLsn;

    /// <summary>The positions that were not sent yet.</summary>
    /// <remarks>A restore's gaps do not count. But a secondary that lacks only such a gap has not caught up.</remarks>
    public long Behind => led!.Mirror.DurableEnd is var end && end.PositionsAfter(Plan!.KeptLsn) > 0
        ? Math.Max(1, LogGaps.Between(Plan.KeptLsn + 1, end.Lsn + 1, led.Log.Machine.Gaps))
        : 0;

    /// <summary>Takes a position whose log is the same as this one through <paramref name="keptLsn"/>.</summary>
    public void Acknowledge(string secondary, long version, PartitionPosition reported, long keptLsn)
    {
        _position = reported;
        var start = led!.Kafka.Start;
        led.Mirror.Secondaries.Acked(
            secondary,
            Math.Min(keptLsn, reported.DurableLsn),
            version,
            reported.KeepsStart(start) ? start.Lsn : reported.StartLsn,
            keptLsn < reported.End.Lsn ? "it has not voided its old tail yet" : null,
            reported.Cut,
            reported.IsPartial);
    }

    /// <summary>Reads <see cref="Batches"/>: whole appends, until they have <paramref name="maxBytes"/>.</summary>
    public async Task ReadAsync(int maxBytes, CancellationToken ct)
    {
        var (log, plan) = (led!.Log, Plan!);
        log.ThrowIfEnded();
        var (end, firstLsn) = (led.Mirror.DurableEnd, log.FirstLsn);
        var shipment = new Shipment(SentLsn, plan.KeptLsn, maxBytes);
        if (SkipsTo is { } start)
        {
            shipment.SkipTo(start.Lsn, end.Epochs, start);
        }
        else if (maxBytes > 0 && plan.FromLsn <= end.Lsn)
        {
            if (plan.FromLsn < firstLsn)
            {
                shipment.SkipTo(firstLsn, end.Epochs);
            }

            await foreach (var entry in log.RecordsAsync(Math.Max(plan.FromLsn, firstLsn), end.Lsn, ct))
            {
                if (!shipment.TryAdd(entry.Lsn, entry.Record))
                {
                    break;
                }

                LastRead = (entry.Lsn, entry.Record.TimeTick);
            }
        }

        // A pass that began before the secondary was attached may have removed a tombstone since the plan. The next request finds out.
        var lacksTombstone = led.Mirror.RemovedTombstoneLsn > Math.Max(plan.KeptLsn, RemovedTombstoneLsn);
        (Batches, _readLsn) = (lacksTombstone ? [] : shipment.ToBatches(), shipment.LastLsn);
        NeedsRequest = lacksTombstone || SkipsTo is not null;
    }

    /// <summary>Returns its next part, and moves what was read to <paramref name="batches"/>. That then counts as sent.</summary>
    public MirrorPart Send(List<byte[]> batches)
    {
        if (Outcome != MirrorOutcome.Shipped)
        {
            return new MirrorPart(Index, Outcome, Position.StartLsn);
        }

        var bytes = Batches.Sum(batch => batch.Length);
        if (bytes > 0)
        {
            batches.AddRange(Batches);
            (Batches, Plan) = ([], new ShipmentPlan(ShipmentStep.Send, _readLsn, _readLsn + 1));
            Volatile.Write(ref _sentLsn, _readLsn);
        }

        return new MirrorPart(Index, Outcome, Start?.Lsn ?? Position.StartLsn, bytes, Behind, RemovedTombstoneLsn)
        {
            Start = Start,
            Deletion = Start is not null && led!.LastDeletion is { } note && note.StartLsn > Position.StartLsn ? note : null,
            BaseLsn = led!.Mirror.DurableEnd.BaseLsnFor(Position.End),
        };
    }

    /// <summary>Turns a failure into its outcome, so that one partition does not hold up the others.</summary>
    public async ValueTask TryAsync(Func<Task> work, ILogger log)
    {
        try
        {
            if (led is not null)
            {
                await work();
                return;
            }
        }
        catch (Exception e) when (e is ApiException or WalTrimmedException)
        {
            log.LogDebug("Channel {Channel} is left out of a mirror fetch; the secondary retries: {Reason}", led!.Name, e.Message);
        }
        catch (Exception e) when (e is WalFaultedException or WalDamagedException)
        {
            log.LogWarning(e, "Failed to read channel {Channel} for a secondary, which retries", led!.Name);
        }

        (Outcome, Batches) = (MirrorOutcome.Retry, []);
    }
}
