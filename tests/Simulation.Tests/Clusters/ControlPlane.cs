using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>The function app. Its handlers run concurrently, and a crash ends them all. Its tables survive.</summary>
internal sealed class ControlPlane(World world, Region region)
{
    private static readonly TimeSpan SuspicionCooldown = Actor.Ticks(300);

    public Actor Actor { get; private set; } = region.NewActor($"{region.Id}-control");

    public void Restart()
    {
        if (Actor.IsDead && !region.IsLost)
        {
            Actor = region.NewActor(Actor.Name);
            Start();
        }
    }

    public void Start()
    {
        world.Scheduler.Start(region.Broadcasts.RunAsync(Actor));
        world.Scheduler.Start(world.HasRealDataPath ? region.Recovery.RunAsync(Actor) : Task.CompletedTask);
    }

    public ClusterState Join(ClusterState state, SimNode node) => ClusterMembership.Join(
        state,
        node.Id,
        node.Endpoint,
        zone: null,
        capacity: null,
        node.Instance,
        world.Policy,
        Releases.Current).State;

    public Task<NodeState?> JoinAsync(SimNode node) => world.Network.CallAsync(node.Actor, Actor, async () =>
    {
        // As the real join does, so that no heartbeat of the previous incarnation counts for this one.
        region.Beats.Remove(node.Id);
        return (await ChangeAsync("join", node.Id, state => Join(state, node)))?.Nodes[node.Id];
    });

    public void Report(Actor reporter, FailureEvidence evidence) => world.Network.Send(reporter, Actor, () => world.Scheduler.Start(
        ChangeAsync(
            evidence.Kind.ToString(),
            evidence.NodeId,
            state => FailoverPlanner.Plan(state, evidence, SuspicionCooldown, Actor.GetUtcNow(), world.Policy).State)));

    /// <summary>Reads, plans and writes, twice at most. Returns the state with the change; null after two conflicts.</summary>
    public async Task<ClusterState?> ChangeAsync(string kind, string subject, Func<ClusterState, ClusterState> plan)
    {
        for (var (actor, attempt) = (Actor, 0); attempt < 2; attempt++)
        {
            var read = region.State;
            var next = plan(read);
            if (ReferenceEquals(next, read))
            {
                return read;
            }

            await actor.Sleep(1, world.Scheduler.Chance(world.Network.FaultPercent * 3) ? 60 : 3);
            if (region.TryWrite(read, next))
            {
                world.Note(kind)?.Add($"{subject}: {string.Join(", ", next.Channels.Select(c => Shown(c.Key, c.Value)))}");
                var leaders = next.Channels.Where(c => c.Value.Term > read.Channels[c.Key].Term).Select(c => c.Value.Leader);
                foreach (var node in leaders.OfType<string>().Distinct().Select(id => region.Nodes[id]))
                {
                    world.Network.Send(actor, node.Actor, node.Hint);
                }

                return next;
            }
        }

        return null;

        static string Shown(string name, ChannelState channel) =>
            $"{name} {channel.Leader}:{channel.Term}{string.Concat(channel.Replicas.Select(r => $" {r.NodeId} {r.State}"))}";
    }
}
