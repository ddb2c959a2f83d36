using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Transactions;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests;

/// <summary>
/// Attaches, switches over, and promotes after the loss of a region. It promotes a secondary only once that has had all that the primary
/// had when it was attached.
/// </summary>
internal sealed class Operator(World world)
{
    private bool _awaitsHalfSync;

    private Scheduler Scheduler => world.Scheduler;

    private Region Primary => world.Primary;

    private Region Other => world.Other;

    public async Task RunAsync()
    {
        for (var rounds = Scheduler.Chance(25) ? 2 : 1; rounds > 0; rounds--)
        {
            await world.Actor.Sleep(50, 250);
            if (world.Mode == Mirroring.None)
            {
                await world.Actor.Sleep(100, 300);
            }
            else
            {
                await (!world.HasLongLag && Scheduler.Chance(25) ? SwitchOverAsync() : LoseRegionAsync());
            }
        }

        await world.Actor.Sleep(1, 60);
    }

    public async Task AttachAsync()
    {
        var configuration = Pair(Primary, Other);
        Other.Broadcasts.Configure(configuration);
        await world.ExpectAsync(() => Other.Broadcasts.IsIdle, "the secondary's configuration");
        Primary.Broadcasts.Configure(configuration);
        await WaitForSecondaryAsync();
    }

    /// <summary>Promotes the secondary now, if the operator waits for its metadata to be half written.</summary>
    public bool PromoteIfAwaited()
    {
        if (!_awaitsHalfSync)
        {
            return false;
        }

        world.Note("half synced")?.Add($"{Other}");
        world.StalledUntil[Other.Metadata.Channel] = long.MaxValue;
        _awaitsHalfSync = false;
        return true;
    }

    /// <summary>Every leader of the primary knows its role, and the secondary has all that it has appended.</summary>
    public bool IsDrained() => Primary.Mirrored.All(c => Informed(c) is { } led && HasAcked(led, led.Machine.LastLsn));

    public bool HasBroadcasts(IEnumerable<long> lsns) => Other.Plain.Zip(lsns).All(c => c.First.Machine.Checkpoint?.Lsn >= c.Second);

    private static bool HasAcked(LedChannel led, long lsn) => led.Ack.Version == led.Node.Standing.Version && led.Ack.Lsn >= lsn;

    private LedChannel? Informed(Ledger channel) =>
        Primary.Leader(channel) is { } led && ReferenceEquals(led.Node.Standing, Primary.Standing) ? led : null;

    private ReplicateConfiguration Pair(Region source, Region target, string? token = null)
    {
        return new([Cluster(source, token), Cluster(target, null)], new ReplicateTopology([new ReplicateEdge(source.Id, target.Id)]))
        {
            Topics = TopicFilter.All,
            MaxLagMs = world.Mode == Mirroring.Synchronous ? 0 : null,
        };

        static ReplicateCluster Cluster(Region region, string? token) =>
            new(region.Id, $"http://{region.Id}.example", World.PlainChannels, token);
    }

    private async Task WaitForSecondaryAsync()
    {
        await world.ExpectAsync(
            () => Primary.Broadcasts.IsIdle && Primary.Standing.Mirror!.Secondaries.Count > 0
                && Primary.Mirrored.All(c => Informed(c) is not null),
            "the primary's configuration");
        var (ends, plainEnds) = (Primary.Mirrored.Select(c => (c, c.LastLsn)).ToList(), Primary.Plain.Select(c => c.LastLsn).ToList());
        await world.ExpectAsync(
            () => ends.TrueForAll(end => Informed(end.c) is { } led && HasAcked(led, end.LastLsn))
                && HasBroadcasts(plainEnds) && Other.Broadcasts.IsIdle,
            "the secondary to catch up");
    }

    private async Task SwitchOverAsync()
    {
        world.Note("switchover")?.Add($"to {Other}");
        Primary.Standing = Primary.Standing with { Mirror = Primary.Standing.Mirror! with { HandingOverTo = Other.Id } };
        await world.ExpectAsync(() => world.Fault == PlantedFault.SwitchoverWithoutDrain || IsDrained(), "the drain");
        if (world.Fault != PlantedFault.SwitchoverWithoutDrain)
        {
            world.Rules.CheckEqual(Primary, Other);
        }

        Primary.Broadcasts.Configure(Pair(Other, Primary));
        world.SwapRegions();
        await WaitForSecondaryAsync();
    }

    private async Task LoseRegionAsync()
    {
        var old = Primary;
        await LagAsync();
        world.Note("region lost")?.Add($"{old}");
        if (Scheduler.Chance(40))
        {
            old.IsLost = true;
            old.Nodes.Values.Select(n => n.Actor).Append(old.ControlPlane.Actor).ToList().ForEach(actor => actor.Kill(refuses: false));
        }
        else if (Scheduler.Chance(50))
        {
            world.Network.Cut((from, to) => (from.Name[0], to.Name[0]) is ('a', 'b') or ('b', 'a'), Scheduler.Random.Next(50, 300));
        }

        world.SwapRegions();
        Primary.Broadcasts.Promote();
        await world.ExpectAsync(() => Primary.Broadcasts.IsIdle, "the promotion");
        Primary.Broadcasts.CheckWhole();
        await world.ExpectAsync(
            () => Informed(Primary.Metadata) is { } led && led.Node.AcceptsWrites(led.Durable) && led.Durable.IsRecovered(),
            "the recovery of transactions");
        world.StalledUntil.Clear();
        var report = Primary.Metadata.State.Transactions.Recovery;
        world.Rules.Named.UnionWith(report.Torn.Select(t => t.ProducerId));
        var mayName = world.Mode != Mirroring.Synchronous;
        world.Check(Invariant.NoneNamedWithoutLoss, mayName || report.TornCount == 0, () => $"{report.Torn[0]}");
        world.Happened.UnionWith(new[] { ("named", report.TornCount), ("completed", report.Completed), ("aborted", report.Aborted) }
            .Where(count => count.Item2 > 0).Select(count => count.Item1));

        await world.Actor.Sleep(0, 100);
        world.Rules.CheckReads(old);
        if (old.IsLost)
        {
            old.IsLost = false;
            old.ControlPlane.Restart();
            old.Nodes.Keys.ToList().ForEach(old.Restart);
        }

        await AttachAsync();
    }

    /// <summary>Lets channels fall behind, so that the promotion finds transactions, broadcasts and configurations in part.</summary>
    private async Task LagAsync()
    {
        if (world.HasLongLag && !world.Happened.Contains("merge"))
        {
            world.StalledUntil[Primary.Partitions[0].Channel] = long.MaxValue;
            await world.Actor.Until(() => world.Happened.Contains("merge"), 20_000);
        }

        foreach (var channel in Primary.Channels.Keys.Where(_ => Scheduler.Chance(30)))
        {
            world.StalledUntil[channel] = long.MaxValue;
        }

        _awaitsHalfSync = Scheduler.Chance(30);
        var awaitsHalfSync = _awaitsHalfSync;
        await world.Actor.Until(() => awaitsHalfSync && !_awaitsHalfSync, Scheduler.Random.Next(150));
        _awaitsHalfSync = false;
        if (Scheduler.Chance(35))
        {
            Primary.Broadcasts.Configure(Pair(Primary, Other, token: $"token-{world.NewId()}"));
        }
        else if (!Scheduler.Chance(50) || !Primary.Broadcasts.TrySend())
        {
            return;
        }

        await world.Actor.Sleep(5, 40);
    }
}
