using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Transactions;

namespace Baton.Simulation.Tests.Replication;

/// <summary>
/// How a secondary's leader fetches its partition from the primary's, in the order of the node's Fetcher and FetchHandler. Each request
/// acknowledges what the secondary has, and waits for more.
/// </summary>
internal sealed class PartitionFetcher(World world, ModelChannel copy)
{
    public const int LongPollTicks = 60;

    private SimNode Node => copy.Node;

    private bool CanFetch => Node.Role is PairRole.Secondary && Node.Metadata.Mirror is { IsCopy: true } && !world.IsStalled(copy.Ledger);

    public async Task RunAsync()
    {
        while (await Node.Actor.Until(() => copy.HasEnded || CanFetch) && await copy.SettleAsync(copy.Machine.LastLsn))
        {
            if (!CanFetch || !await FetchAsync())
            {
                await Node.Actor.Sleep(5, 20);
            }

            new PartitionReads(world, copy).ReadAsCopy();
        }
    }

    private async Task<bool> FetchAsync()
    {
        var (version, source) = (Node.Standing.Version, Node.Region.Peer);
        var request = new Request(copy.Machine.End, Node.Epoch, copy.Ledger.StartLsn);
        var shipped = await source.CallAsync(
            Node.Actor, source.Channels[copy.Ledger.Channel], led => ServeAsync(led, request), LongPollTicks);
        if (shipped is null || world.IsStalled(copy.Ledger))
        {
            return false;
        }

        foreach (var batch in shipped.Batches.Where(_ => Node.Standing.Version == version))
        {
            var prepared = copy.Put(copy.Machine.PrepareMirrored(WalBatchCodec.Decode(batch)));
            world.Note(prepared.Exclusive ? "void" : "ship")?.Add($"{copy} {prepared.Error?.Detail}");
            await copy.SettleAsync(copy.Machine.LastLsn);
        }

        if (Node.Standing.Version == version && Node.Region.Leader(copy.Ledger) == copy)
        {
            copy.Ledger.StartLsn = Math.Min(shipped.StartLsn, copy.DurableLsn + 1);
        }

        return true;
    }

    private async Task<Shipped?> ServeAsync(ModelChannel led, Request request)
    {
        if (!led.Node.ServesSecondary(led.Node.Metadata) || led.Node.Epoch != request.Epoch)
        {
            return null;
        }

        var durable = new LogEnd(led.DurableLsn, 0, [.. led.Machine.End.Epochs.Where(e => e.Lsn <= led.DurableLsn)]);
        var (plan, version) = (ShipmentPlan.Of(durable, request.Epoch, request.End), led.Node.Standing.Version);
        if (plan.Step == ShipmentStep.BeginEpoch)
        {
            new Partition(world, led).Admit();
            return null;
        }

        if (plan.Step == ShipmentStep.Diverged)
        {
            // A replaced leader has an older log than its secondary. Any other divergence would cost the secondary its topic.
            world.Check(Invariant.CopiesAreEqual, !await led.StillLeadsAsync(), () => $"{copy} has diverged from {led}");
            return null;
        }

        led.Ack = new(plan.KeptLsn, version, world.Scheduler.Now, HasTail: plan.KeptLsn < request.End.Lsn);
        await led.Node.Actor.Until(
            () => led.DurableLsn >= plan.FromLsn || led.HasEnded || led.Node.Standing.Version != version, LongPollTicks);
        if (led.HasEnded)
        {
            return null;
        }

        var shipment = new Shipment(request.End.Lsn, plan.KeptLsn, world.Scheduler.Chance(30) ? 1 : 1_000);
        _ = led.Ledger.Live.Where(e => e.Lsn >= plan.FromLsn && e.Lsn <= led.DurableLsn).All(e => shipment.TryAdd(e.Lsn, e.Record));
        return new Shipped(shipment.ToBatches(), led.Cut.StartToShip(request.StartLsn));
    }

    private sealed record Request(LogEnd End, long Epoch, long StartLsn);

    private sealed record Shipped(IReadOnlyList<byte[]> Batches, long StartLsn);
}
