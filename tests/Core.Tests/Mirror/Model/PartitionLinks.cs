using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Wal;

namespace Baton.Core.Tests.Mirror.Model;

/// <summary>The fetches of all secondaries, in the order of the node's Fetcher and FetchHandler. Responses may be late or lost.</summary>
internal sealed class PartitionLinks(MirrorWorld world)
{
    private const int MaxInFlight = 6;

    private readonly List<Response> _inFlight = [];

    /// <summary>One request, whose response arrives at once or stays in flight.</summary>
    public void Fetch(Place copy, int maxBytes, bool isLate)
    {
        if (Serve(copy, maxBytes) is not { } response)
        {
            return;
        }

        if (!isLate)
        {
            Take(response, crashes: false);
            return;
        }

        _inFlight.Add(response);
        if (_inFlight.Count > MaxInFlight)
        {
            _inFlight.RemoveAt(world.Random.Next(_inFlight.Count));
        }
    }

    /// <summary>Any response in flight arrives, and may arrive again.</summary>
    public void Deliver()
    {
        if (world.Pick(_inFlight) is { } response)
        {
            Take(response, crashes: world.Chance(25));
            if (world.Chance(60))
            {
                _inFlight.Remove(response);
            }
        }
    }

    /// <summary>Retention deletes what neither readers nor secondaries need.</summary>
    public void Trim(Place place)
    {
        var log = place.Log;
        var needed = (place.Node.Standing.Mirror?.Secondaries ?? []).Select(s => log.Acks.GetValueOrDefault(s.ClusterId)?.Lsn + 1 ?? 1);
        log.Trim(needed.Append(log.WantedFromLsn).Min());
        world.Note("trim", $"{log}, stored from {log.FirstLsn}");
    }

    private Response? Serve(Place copy, int maxBytes)
    {
        if (copy.Node.Standing.Mirror?.Source is not { } primary || copy.Node.Metadata.Mirror is not { } state || state.Source != primary
            || world.Cluster(primary).Find(copy.Id) is not { } source
            || !source.Node.Serves(copy.Cluster.Id) || source.Node.Metadata.Mirror!.Epoch != state.Epoch)
        {
            return null;
        }

        var (log, end) = (source.Log, copy.Log.Machine.End);
        var plan = Plan();
        if (plan.Step == ShipmentStep.BeginEpoch)
        {
            if (!world.Admit(source))
            {
                return null;
            }

            plan = Plan();
        }

        var (version, hasDiverged) = (source.Node.Standing.Version, plan.Step != ShipmentStep.Send);
        log.Acks[copy.Cluster.Id] =
            new Ack(hasDiverged ? 0 : plan.KeptLsn, version, copy.Log.WantedFromLsn, hasDiverged || plan.KeptLsn < end.Lsn);
        return new Response(copy, copy.Node.Standing.Version, hasDiverged ? null : Ship(log, plan, end.Lsn, maxBytes), log.StartLsn);

        ShipmentPlan Plan() => world.Fault == PlantedFault.EpochsNotCompared
            ? ShipmentPlan.Of(log.Machine.End with { Epochs = [] }, source.Epoch, end with { Epochs = [] })
            : ShipmentPlan.Of(log.Machine.End, source.Epoch, end);
    }

    private IReadOnlyList<byte[]> Ship(ModelLog log, ShipmentPlan plan, long targetLsn, int maxBytes)
    {
        var shipment = new Shipment(targetLsn, plan.KeptLsn, maxBytes);
        if (plan.FromLsn < log.FirstLsn)
        {
            shipment.SkipTo(log.FirstLsn, log.Machine.End.Epochs);
            world.Count("skip");
        }

        foreach (var entry in log.Live.Where(e => e.Lsn >= plan.FromLsn))
        {
            var record = world.Fault == PlantedFault.ProducerIdsDropped ? entry.Record with { ProducerId = null } : entry.Record;
            if (!shipment.TryAdd(entry.Lsn, record))
            {
                break;
            }
        }

        return shipment.ToBatches();
    }

    private void Take(Response response, bool crashes)
    {
        var (copy, log) = (response.Copy, response.Copy.Log);
        if (response.Batches is null)
        {
            Retire(copy, response.Version);
            return;
        }

        if (copy.Node.Standing.Version != response.Version)
        {
            return;
        }

        foreach (var batch in response.Batches.Select(bytes => Planted(WalBatchCodec.Decode(bytes))))
        {
            var follows = batch.FirstLsn == log.Machine.LastLsn + 1;
            log.Acks.Clear();
            var prepared = log.Put(log.Machine.PrepareMirrored(batch));
            world.Rules.Check(Rule.Converges, prepared.Error is null || !follows, () => $"{log} refused a batch: {prepared.Error!.Detail}");
            world.Note(prepared.Error is not null ? "stale shipment" : prepared.Exclusive ? "void" : "ship", $"{log}");
            if (prepared.Error is not null)
            {
                return;
            }
        }

        if (!crashes && world.Fault != PlantedFault.LogStartNotMirrored)
        {
            log.WantedFromLsn = Math.Min(response.StartLsn, log.Machine.LastLsn + 1);
        }
    }

    private void Retire(Place copy, long version)
    {
        if (world.Fault != PlantedFault.DivergenceIgnored
            && copy.Cluster.Write(world.Date, new RetireTopic(copy.Topic.Name, copy.Topic.TopicId, version)) is null)
        {
            world.Note("diverged", $"{copy.Log}");
        }
    }

    private WalBatch Planted(WalBatch batch) => world.Fault == PlantedFault.ShipmentCutShort && batch.Records.Count > 1
        ? new WalBatch(batch.FirstLsn, [.. batch.Records.SkipLast(1)])
        : batch;

    /// <summary>Without batches where the log has diverged.</summary>
    private sealed record Response(Place Copy, long Version, IReadOnlyList<byte[]>? Batches, long StartLsn);
}
