using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Wal;

namespace Baton.Core.Tests.Transactions.Model;

/// <summary>How one region follows the other while it is the secondary. The metadata and each partition lag on their own.</summary>
internal sealed class RegionLink(TransactionWorld world, Region own, Region source)
{
    /// <summary>Until when each partition, and last the metadata, gets nothing.</summary>
    public long[] StalledUntil { get; } = new long[TransactionWorld.OutputPartitions + 1];

    private Scheduler Scheduler => world.Scheduler;

    public void Start()
    {
        Scheduler.Start(CopyMetadataAsync());
        foreach (var (copy, original) in own.Partitions.Zip(source.Partitions))
        {
            Scheduler.Start(CopyPartitionAsync(copy, original));
        }
    }

    private bool IsServed(MetadataState state) => own.Role.Source is not null && source.HasSecondary
        && state.Mirror is { IsCopy: false } mirror && mirror.Version == source.Role.PrimarySince && mirror.Slots.Contains(own.Id);

    private async Task CopyMetadataAsync()
    {
        var (known, under) = (default(MetadataState), (Term: 0, Version: 0L));
        while (true)
        {
            await Scheduler.Until(() => Scheduler.Now >= StalledUntil[^1] && source.Metadata.AckedLsn < source.Metadata.Durable.LastLsn
                && IsServed(source.Metadata.Durable));
            known = under == (own.Metadata.Term, own.Standing.Version) ? known : null;
            under = (own.Metadata.Term, own.Standing.Version);
            var state = source.Metadata.Durable;
            var json = JsonSerializer.SerializeToUtf8Bytes(PortableMetadata.Between(known, state, source.Id), BatonJson.Options);
            var news = JsonSerializer.Deserialize<PortableMetadata>(json, BatonJson.Options)!;
            await Scheduler.Sleep(1, 4);
            known = null;
            if (under == (own.Metadata.Term, own.Standing.Version)
                && await own.WriteInBatchesAsync(
                    "sync", new MetadataSync(own.Metadata.Head, news, own.Id).Commands(source.Id, under.Version, new HashSet<string>()))
                && await own.Metadata.SettleAsync() && own.Standing.Version == under.Version)
            {
                (known, source.Metadata.AckedLsn) = (state, state.LastLsn);
            }
        }
    }

    private async Task CopyPartitionAsync(ModelPartition copy, ModelPartition original)
    {
        while (true)
        {
            await Scheduler.Until(() => original.AckedLsn < original.DurableLsn && Scheduler.Now >= StalledUntil[copy.Key.Partition]
                && IsServed(original.Copy) && copy.Copy.Mirror is { IsCopy: true } && copy.Epoch == original.Epoch
                && copy.DurableLsn == copy.Machine.LastLsn);
            var (version, end) = (own.Standing.Version, copy.Machine.End);
            var durable = new LogEnd(original.DurableLsn, 0, [.. original.Machine.End.Epochs.Where(e => e.Lsn <= original.DurableLsn)]);
            var plan = ShipmentPlan.Of(durable, original.Epoch, end);
            Assert.NotEqual(ShipmentStep.Diverged, plan.Step);
            original.AckedLsn = plan.KeptLsn == end.Lsn ? end.Lsn : -1;
            var shipment = new Shipment(end.Lsn, plan.KeptLsn, Scheduler.Chance(50) ? 1 : 1_000);
            if (plan.Step == ShipmentStep.BeginEpoch)
            {
                original.Admit();
            }
            else
            {
                _ = original.Live.Where(e => e.Lsn >= plan.FromLsn).All(e => shipment.TryAdd(e.Lsn, e.Record));
            }

            await Scheduler.Sleep(1, 4);
            foreach (var batch in shipment.ToBatches().Where(_ => own.Standing.Version == version))
            {
                var prepared = copy.Put(copy.Machine.PrepareMirrored(WalBatchCodec.Decode(batch)));
                world.Note(prepared.Exclusive ? "void" : "ship", $"{copy} {prepared.Error?.Detail}");
            }
        }
    }
}
