using Baton.Core.Http.Messages;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.DataPath;

namespace Baton.Simulation.Tests.Applications;

/// <summary>A consumer that is behind. The real data path serves it from the cache, a replica, an old journal or a segment.</summary>
internal sealed class Replayer(World world)
{
    public async Task RunAsync()
    {
        for (var scheduler = world.Scheduler; !world.IsCalm; await world.Actor.Sleep(1, 60))
        {
            var (region, partition) = (scheduler.Pick(world.Regions), scheduler.Random.Next(World.PartitionCount));
            if (region.Partitions[partition].Entries is [_, ..] entries)
            {
                var isolation = scheduler.Pick([Isolation.All, Isolation.Committed]);
                await new FetchClient(world, world.Gateways[0], region, partition, isolation).ReadAsync(scheduler.Pick(entries).Lsn);
            }
        }
    }

    /// <summary>Ends when it has read every committed batch.</summary>
    public async Task ReadAllAsync(Region region, int partition)
    {
        var client = new FetchClient(world, world.Gateways[0], region, partition);
        for (var (next, lastLsn) = (1L, region.Partitions[partition].Committed()[^1].Lsn); next <= lastLsn; await world.Actor.Sleep(1))
        {
            next = await client.ReadAsync(next) is { Batches: [.., var last] } ? last.Lsn + 1 : next;
        }
    }
}
