using Baton.Core.Coordination.Transactions;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests;

/// <summary>
/// Attaches, changes the RPO, switches over, and promotes after the loss of a region. It promotes a secondary only once that has had all
/// that the primary had when it was attached.
/// </summary>
internal sealed class Operator(World world)
{
    private bool _wantsRpoZero = world.Mode == Mirroring.Synchronous || (world.Mode == Mirroring.Changing && world.Scheduler.Chance(80));

    public bool AwaitsHalfSync { get; private set; }

    private Scheduler Scheduler => world.Scheduler;

    private Region Primary => world.Primary;

    private Region Other => world.Other;

    public async Task RunAsync()
    {
        await world.Actor.Sleep(50, world.IsPaired ? 100 : 600);
        for (var rounds = Scheduler.Chance(20) ? 2 : 1; rounds > 0 && world.IsPaired; rounds--)
        {
            await world.Actor.Sleep(0, 150);
            while (world.Mode == Mirroring.Changing && Scheduler.Chance(25))
            {
                world.Stall(Primary.Metadata.Channel, Scheduler.Chance(50) ? 0 : Scheduler.Random.Next(200));
                ToggleRpo(Primary);
                await world.Actor.Sleep(10, 150);
            }

            await (Scheduler.Chance(rounds > 1 ? 40 : 10) ? SwitchOverAsync() : LoseRegionAsync(rounds > 1 || Scheduler.Chance(35)));
        }

        await world.Actor.Sleep(1, 60);
    }

    public async Task AttachAsync()
    {
        var configuration = Pair(Primary, Other);
        Other.Broadcasts.Configure(configuration);
        await world.ExpectAsync(() => Other.Broadcasts.IsIdle, "the secondary's configuration");
        if (world.Mode == Mirroring.Changing && await HasJumpedAloneAsync())
        {
            GiveUpOther();
            return;
        }

        Primary.Broadcasts.Configure(configuration);
        await WaitForSecondaryAsync();
    }

    /// <summary>The secondary has the kind of cut that the configuration asks for.</summary>
    public bool HasCut() => Other.Metadata.State.Cut?.IsSynchronous == _wantsRpoZero
        && Primary.Metadata.State.Mirror!.Sync?.Phase == (_wantsRpoZero ? SyncPhase.On : SyncPhase.Off);

    /// <summary>Promotes the secondary now, if the operator waits for its metadata to be half written.</summary>
    public bool PromoteIfAwaited()
    {
        if (!AwaitsHalfSync)
        {
            return false;
        }

        world.Note("half synced")?.Add($"{Other}");
        world.Stall(Other.Metadata.Channel);
        AwaitsHalfSync = false;
        return true;
    }

    /// <summary>Every leader of the primary knows its role, and the secondary has all that it has appended.</summary>
    public bool IsDrained() => Primary.Mirrored.All(c => Informed(c) is { } led && HasAcked(led, led.LastLsn));

    public bool HasBroadcasts(IEnumerable<long> lsns) => Other.Plain.Zip(lsns).All(c => c.First.Machine.Checkpoint?.Lsn >= c.Second);

    private static bool HasAcked(ILeader led, long lsn) =>
        !led.Ack.HasTail && led.Ack.Version == led.Node.Standing.Version && led.Ack.Lsn >= lsn;

    private ILeader? Informed(Ledger channel) =>
        Primary.Leader(channel) is { } led && ReferenceEquals(led.Node.Standing, Primary.Standing) ? led : null;

    private ReplicateConfiguration Pair(Region source, Region target, string? token = null)
    {
        return new([Cluster(source, token), Cluster(target, null)], new ReplicateTopology([new ReplicateEdge(source.Id, target.Id)]))
        {
            Topics = TopicFilter.All,
            MaxLagMs = _wantsRpoZero ? 0 : null,
        };

        static ReplicateCluster Cluster(Region region, string? token) =>
            new(region.Id, $"http://{region.Id}.example", World.PlainChannels, token);
    }

    private async Task WaitForSecondaryAsync()
    {
        await world.ExpectAsync(
            () => Primary.Broadcasts.IsIdle && Primary.Standing.Role!.Secondaries.Count > 0
                && Primary.Mirrored.All(c => Informed(c) is not null),
            "the primary's configuration");
        var (ends, plainEnds) = (Primary.Mirrored.Select(c => (c, c.LastLsn)).ToList(), Primary.Plain.Select(c => c.LastLsn).ToList());
        await world.ExpectAsync(
            () => ends.TrueForAll(end => Informed(end.c) is { } led && HasAcked(led, end.LastLsn))
                && HasBroadcasts(plainEnds) && Other.Broadcasts.IsIdle && HasCut(),
            "the secondary to catch up");
    }

    private async Task SwitchOverAsync()
    {
        await WaitForSecondaryAsync();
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

    private void ToggleRpo(Region at)
    {
        _wantsRpoZero = !_wantsRpoZero;
        at.Broadcasts.Configure(Pair(at, at.Peer));
    }

    /// <summary>No gap covers such a jump, so the old primary would copy the topic anew. That is not simulated.</summary>
    private async Task<bool> HasJumpedAloneAsync()
    {
        await world.ExpectAsync(
            () => Other.Partitions.All(p => Other.Leader(p) is { Node.Role: PairRole.Secondary } led && led.LastLsn == led.DurableLsn),
            "the last writes");
        return Other.Partitions.Zip(Primary.Partitions).Any(p => p.First.Machine.End.Epochs.Except(p.Second.Machine.End.Epochs).Any());
    }

    private void GiveUpOther()
    {
        world.Note("given up")?.Add($"{Other}");
        Other.Lose();
        world.IsPaired = false;
    }

    private async Task LoseRegionAsync(bool failsBack)
    {
        var old = Primary;
        await LagAsync();
        world.Note("region lost")?.Add($"{old}");
        if (Scheduler.Chance(50))
        {
            old.Lose();
        }
        else if (Scheduler.Chance(50))
        {
            world.Network.Cut((from, to) => (from.Name[0], to.Name[0]) is ('a', 'b') or ('b', 'a'), Scheduler.Random.Next(50, 300));
        }

        if (world.Mode == Mirroring.Changing && _wantsRpoZero && Scheduler.Chance(30))
        {
            ToggleRpo(old);
        }

        world.SwapRegions();
        var lostAtLsn = old.Metadata.LastLsn;
        var (guarantee, epoch) = (await PromoteAsync(), Primary.Metadata.State.Mirror!.Epoch);
        await world.Actor.Sleep(failsBack ? 0 : 40, 100);
        world.Rules.CheckReads(old);
        if (failsBack)
        {
            old.IsLost = false;
            old.ControlPlane.Restart();
            old.Nodes.Keys.ToList().ForEach(old.Restart);
            old.Partitions.ToList().ForEach(p => p.StartLsn = 0);
            await AttachAsync();
        }
        else
        {
            GiveUpOther();
        }

        var wasFenced = old.Metadata.Entries.Any(e => e.Lsn >= lostAtLsn && e.State.Mirror?.Sync?.Phase == SyncPhase.Unconfirmed);
        world.Rules.Promoted(epoch, guarantee == Guarantee.Lossless && wasFenced ? Guarantee.Atomic : guarantee);
    }

    /// <summary>Returns what the operator may expect. Only after a change of the RPO does it take the cluster's word for that.</summary>
    private async Task<Guarantee> PromoteAsync()
    {
        PromotionMode? asked = Scheduler.Chance(85) ? null : Scheduler.Pick([PromotionMode.Cut, PromotionMode.KeepAll]);
        Primary.Broadcasts.Promote(asked);
        await world.ExpectAsync(() => Primary.Broadcasts.IsIdle, "the promotion");
        Primary.Broadcasts.CheckWhole();
        await world.ExpectAsync(
            () => Informed(Primary.Metadata) is ModelChannel led && led.Node.AcceptsWrites(led.Durable) && led.Durable.IsRecovered(),
            "the recovery of transactions");
        world.EndStalls();
        world.Workload.CheckStart(Primary);

        var (report, promotion) = (Primary.Metadata.State.Transactions.Recovery, Primary.Metadata.State.Mirror!.Promotion);
        (string Kind, int? Count)[] counts =
            [("named", report.TornCount), ("completed", report.Completed), ("aborted", report.Aborted), ("continued", report.Continued)];
        world.Happened.UnionWith(counts.Where(c => c.Count > 0).Select(c => c.Kind));
        if (asked is null && (world.Mode == Mirroring.Synchronous || promotion?.Mode == PromotionMode.Lossless))
        {
            // A log that has jumped gets a large one.
            var gaps = Primary.Partitions.Select(p => p.Entries.LastOrDefault(e => e.Gap is not null))
                .Select(e => e?.Lsn > SmallGapBound.JumpLsns ? 0 : e?.Record.Positions);
            world.Check(Invariant.GapIsSmall, gaps.Max() <= 2 * SmallGap.Span, () => $"{Primary} has a large gap");
            return Guarantee.Lossless;
        }

        return asked == PromotionMode.KeepAll ? Guarantee.None : Guarantee.Cut;
    }

    /// <summary>Lets channels fall behind, so that the promotion finds transactions, broadcasts and configurations in part.</summary>
    private async Task LagAsync()
    {
        var togglesRpo = world.Mode == Mirroring.Changing && Scheduler.Chance(80);
        foreach (var channel in Primary.Channels.Keys.Where(_ => Scheduler.Chance(togglesRpo ? 50 : 30)))
        {
            world.Stall(channel);
        }

        if (togglesRpo)
        {
            await world.Actor.Sleep(0, 40);
            ToggleRpo(Primary);
            await world.Actor.Sleep(0, 20);
            world.Stall(Primary.Metadata.Channel, _wantsRpoZero || Scheduler.Chance(30) ? 0 : int.MaxValue);
            if (await world.Actor.Until(() => Primary.Metadata.State.Mirror!.Sync!.Phase == SyncPhase.Unconfirmed, 80)
                && Scheduler.Chance(50))
            {
                // Before all clients have met the fence.
                await world.Actor.Sleep(5, 45);
                return;
            }
        }

        AwaitsHalfSync = Scheduler.Chance(30);
        var awaitsHalfSync = AwaitsHalfSync;
        await world.Actor.Until(() => awaitsHalfSync && !AwaitsHalfSync, Scheduler.Random.Next(150));
        AwaitsHalfSync = false;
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
