using Baton.Core.Failover;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests;

/// <summary>Hits processes, the network and storage. A run has a bounded number of faults, so that the operator's commands end.</summary>
internal sealed class Faults(World world)
{
    private int _left = 8;
    private bool _hasLostNode;

    private Scheduler Scheduler => world.Scheduler;

    public async Task InjectAsync()
    {
        var most = Scheduler.Pick([40, 120, 300]);
        while (!await world.Actor.Until(() => world.IsCalm, Scheduler.Random.Next(1, most)) && _left-- > 0)
        {
            var region = Scheduler.Chance(60) ? world.Primary : Scheduler.Pick(world.Regions);
            if (!region.IsLost)
            {
                Inject(region, Scheduler.Pick([.. region.Nodes.Values]), Scheduler.Random.Next(5, Scheduler.Chance(50) ? 60 : 300));
            }
        }
    }

    /// <summary>Crashes the node in the middle of a step, sometimes.</summary>
    public bool CrashIn(SimNode node, string step)
    {
        var crashes = !world.IsCalm && Scheduler.Chance(step is "recover" or "lead" or "decision" ? 30 : 2) && _left-- > -3;
        if (crashes)
        {
            Crash($"crash in {step}", node, refuses: true, Scheduler.Random.Next(5, 60));
        }

        return crashes;
    }

    private void Inject(Region region, SimNode node, int ticks)
    {
        var (id, storage, control) = (node.Id, region.Storage, region.ControlPlane);
        switch (Scheduler.Random.Next(14))
        {
            case 0 or 1:
                Crash("process crash", node, refuses: true, ticks);
                break;
            case 2:
                Crash("host crash", node, refuses: false, ticks);
                break;
            case 3 when !_hasLostNode:
                _hasLostNode = true;
                Crash("host lost", node, refuses: false, int.MaxValue);
                break;
            case 3 or 4:
                world.Note("pause")?.Add($"{id} for {ticks}");
                node.Actor.PausedUntil = Math.Max(node.Actor.PausedUntil, Scheduler.Now + ticks);
                break;
            case 5:
                Cut("isolated", id, ticks, (from, to) => from.Name == id || to.Name == id);
                break;
            case 6:
                var fromStorage = Scheduler.Chance(50);
                Cut(fromStorage ? "cut off from storage" : "reaches only storage", id, ticks, (from, to) =>
                    (from.Name == id || to.Name == id) && (from == storage || to == storage) == fromStorage);
                break;
            case 7:
                var everyone = Scheduler.Chance(50);
                Cut(everyone ? "storage outage" : "storage responses lost", id, ticks, (from, to) =>
                    everyone ? to == storage : from == storage && to.Name == id);
                break;
            case 8 when Scheduler.Chance(50):
                world.Note("control plane pause")?.Add($"{region} for {ticks}");
                control.Actor.PausedUntil = Scheduler.Now + ticks;
                break;
            case 8:
                world.Note("control plane crash")?.Add($"{region} for {ticks}");
                control.Actor.Kill(refuses: true);
                After(ticks, control.Restart);
                break;
            case 9 or 10:
                world.Note("false suspicion")?.Add(id);
                control.Report(world.Gateways[0], new FailureEvidence(id, FailureEvidenceKind.Suspicion));
                break;
            case 11 or 12:
                MovePartition(region);
                break;
            default:
                var channel = Scheduler.Pick([.. region.Channels.Keys]);
                world.Note("stall")?.Add($"{channel} for {ticks}");
                world.Stall(channel, ticks);
                break;
        }
    }

    /// <summary>Gives one partition a new leader. The old one hears of that with its next heartbeat.</summary>
    private void MovePartition(Region region)
    {
        if (region.Leader(Scheduler.Pick(region.Partitions)) is { Node: var node } led)
        {
            world.Note("move")?.Add($"{led}");
            node.Report(new(node.Id, FailureEvidenceKind.CannotLead, node.Incarnation, [new(led.Ledger.Channel, led.Term)]));
        }
    }

    private void Crash(string kind, SimNode node, bool refuses, int ticks)
    {
        world.Note(kind)?.Add(node.Id);
        node.Actor.Kill(refuses);
        After(ticks, () => node.Region.Restart(node.Id));
    }

    private void Cut(string kind, string subject, int ticks, Func<Actor, Actor, bool> blocks)
    {
        world.Note(kind)?.Add($"{subject} for {ticks}");
        world.Network.Cut(blocks, ticks);
    }

    private void After(int ticks, Action action) => world.Actor.Sleep(ticks).OnCompleted(action);
}
