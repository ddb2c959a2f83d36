using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Wal;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Transactions;

namespace Baton.Simulation.Tests.Replication;

/// <summary>
/// How a secondary's leader fetches its channel from the primary's, in the order of the node's MetadataMirror, MetadataHandler and
/// FetchHandler. Each request acknowledges what the secondary has, and waits for more.
/// </summary>
internal sealed class MirrorFetcher(World world, LedChannel copy)
{
    private const int LongPollTicks = 60;

    private static readonly HashSet<string> NoTopics = [];

    /// <summary>The node that last sent metadata, and how far.</summary>
    private (Node? Source, long Lsn, long Version) _synced;

    private Node Node => copy.Node;

    private Region Source => Node.Region.Peer;

    private Ledger Original => Source.Channels[copy.Ledger.Channel];

    public async Task RunAsync()
    {
        while (await Node.Actor.Until(() => copy.HasEnded || Node.Role.Source is not null) && !copy.HasEnded)
        {
            var stall = world.StalledUntil.GetValueOrDefault(copy.Ledger.Channel) - world.Scheduler.Now;
            if (stall > 0 || !await (copy.Ledger == Node.Region.Metadata ? FetchMetadataAsync() : FetchRecordsAsync()))
            {
                await Node.Actor.Sleep(5, 20);
            }
        }
    }

    private bool IsServed(Node primary, MetadataState state) => primary.HasSecondary
        && state.Mirror is { IsCopy: false } mirror && mirror.Version == primary.Role.PrimarySince && mirror.Slots.Contains(Node.Region.Id);

    private static async Task<bool> LongPollAsync(LedChannel led, long lsn)
    {
        var version = led.Node.Standing.Version;
        await led.Node.Actor.Until(() => led.DurableLsn > lsn || led.HasEnded || led.Node.Standing.Version != version, LongPollTicks);
        return !led.HasEnded;
    }

    private async Task<bool> FetchMetadataAsync()
    {
        var (synced, version) = (_synced, Node.Standing.Version);
        _synced = default;
        var response = await Source.CallAsync(Node.Actor, Original, ServeAsync, LongPollTicks);
        if (response is not var (source, news) || Node.Standing.Version != version || copy.Head.Mirror?.Version > version)
        {
            return false;
        }

        if (world.Scheduler.Chance(10))
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(news, BatonJson.Options);
            news = JsonSerializer.Deserialize<PortableMetadata>(json, BatonJson.Options)!;
        }

        var commands = news.IsEmpty ? [] : new MetadataSync(copy.Head, news, Node.Region.Id).Commands(Source.Id, version, NoTopics);
        if (await copy.WriteInBatchesAsync("sync", commands) && await copy.SettleAsync(copy.Machine.LastLsn))
        {
            _synced = (source, news.Lsn, version);
        }

        return true;

        async Task<MetadataResponse?> ServeAsync(LedChannel led)
        {
            var sinceLsn = (synced.Source, synced.Version) == (led.Node, version) && synced.Lsn <= led.DurableLsn ? synced.Lsn : 0;
            if (!IsServed(led.Node, led.Durable))
            {
                return null;
            }

            if (sinceLsn == 0)
            {
                var all = PortableMetadata.Between(null, led.Durable, Source.Id);
                return await led.StillLeadsAsync() ? new(led.Node, all) : null;
            }

            led.Ack = (sinceLsn, led.Node.Standing.Version);
            return await LongPollAsync(led, sinceLsn) && IsServed(led.Node, led.Durable)
                ? new(led.Node, PortableMetadata.Between(led.Ledger.StateAt(sinceLsn), led.Durable, Source.Id))
                : null;
        }
    }

    private async Task<bool> FetchRecordsAsync()
    {
        var (version, end, epoch) = (Node.Standing.Version, copy.Machine.End, Node.Epoch);
        if (Node.Metadata.Mirror is not { IsCopy: true } || copy.DurableLsn < end.Lsn
            || await Source.CallAsync(Node.Actor, Original, ServeAsync, LongPollTicks) is not { } batches)
        {
            return false;
        }

        foreach (var batch in batches.Where(_ => Node.Standing.Version == version))
        {
            var prepared = copy.Put(copy.Machine.PrepareMirrored(WalBatchCodec.Decode(batch)));
            world.Note(prepared.Exclusive ? "void" : "ship")?.Add($"{copy} {prepared.Error?.Detail}");
            await copy.SettleAsync(copy.Machine.LastLsn);
        }

        return true;

        async Task<IReadOnlyList<byte[]>?> ServeAsync(LedChannel led)
        {
            if (!IsServed(led.Node, led.Node.Metadata) || led.Node.Epoch != epoch)
            {
                return null;
            }

            var durable = new LogEnd(led.DurableLsn, 0, [.. led.Machine.End.Epochs.Where(e => e.Lsn <= led.DurableLsn)]);
            var plan = ShipmentPlan.Of(durable, epoch, end);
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

            led.Ack = (plan.KeptLsn, plan.KeptLsn == end.Lsn ? led.Node.Standing.Version : 0);
            if (!await LongPollAsync(led, plan.FromLsn - 1))
            {
                return null;
            }

            var shipment = new Shipment(end.Lsn, plan.KeptLsn, world.Scheduler.Chance(30) ? 1 : 1_000);
            _ = led.Ledger.Live.Where(e => e.Lsn >= plan.FromLsn && e.Lsn <= led.DurableLsn).All(e => shipment.TryAdd(e.Lsn, e.Record));
            return shipment.ToBatches();
        }
    }

    private sealed record MetadataResponse(Node Source, PortableMetadata News);
}
