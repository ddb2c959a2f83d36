using Baton.Core.Log.Producers;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.DataPath;
using Baton.Simulation.Tests.Runtime;
using Baton.Simulation.Tests.Transactions;

namespace Baton.Simulation.Tests.Clients;

/// <summary>The region and the gateway that the clients of one application process use.</summary>
internal sealed class Connection(World world)
{
    public Region Region { get; private set; } = world.Primary;

    public Actor Gateway { get; private set; } = world.Gateways[0];

    /// <summary>It sends nothing more. Its gateway's attempts may still arrive.</summary>
    public bool HasCrashed { get; set; }

    /// <summary>Another process has been started in its place.</summary>
    public bool IsReplaced { get; set; }

    public bool IsRunning => !HasCrashed && !world.IsCalm;

    private Scheduler Scheduler => world.Scheduler;

    /// <summary>One attempt. A modelled partition asks for the batch when the request arrives.</summary>
    public Task<Produced?> ProduceAsync(Region to, int partition, Func<KafkaBatch> batch, ClientTransaction? sentIn) =>
        world.HasRealDataPath
            ? new ProduceClient(world, Gateway, to, partition).SendAsync(batch())
            : to.CallAsync(Gateway, to.Partitions[partition], led => new Partition(world, led).ProduceAsync(batch(), sentIn));

    /// <summary>Repeats a request until it has a response. Null if the process crashes first, or gives up.</summary>
    public async Task<T?> RetryAsync<T>(Func<Region, Task<T?>> attemptAsync, int giveUpPercent = 0)
        where T : class
    {
        // Sometimes it pauses for longer than a transaction may last.
        await Gateway.Sleep(0, Scheduler.Random.Next(1_000) < world.Network.FaultPercent * 2 ? 300 : 1);
        for (var backoff = 5; !HasCrashed; backoff = Math.Min(2 * backoff, 40))
        {
            // An old primary that lives on keeps its clients for a while. Each gateway has routes of its own.
            Gateway = Scheduler.Chance(20) ? Scheduler.Pick(world.Gateways) : Gateway;
            Region = Region.Standing.Mirror?.Source is not null || Scheduler.Chance(backoff + 10) ? world.Primary : Region;
            if (await attemptAsync(Region) is var response && (response is not null || Scheduler.Chance(giveUpPercent)))
            {
                return response;
            }

            await Gateway.Sleep(1, backoff);
        }

        return null;
    }
}
