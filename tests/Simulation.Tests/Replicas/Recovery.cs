using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Replicas;

/// <summary>The control plane's reconciliation of replicas, and its recovery sessions.</summary>
internal sealed class Recovery(World world, Region region)
{
    private const int ReadyLag = 10;

    private static readonly TimeSpan HeartbeatTimeout = Actor.Ticks(SimNode.HeartbeatTimeout);

    private readonly ReplicaRegistry _registry = new(new RecoveryLog());

    private Dictionary<string, ChannelReplicas> Known => _registry.State.Channels.ToDictionary(c => c.Channel, StringComparer.Ordinal);

    public async Task RunAsync(Actor actor)
    {
        for (var version = 0L; ; await actor.Sleep(20, 80))
        {
            if (version == region.State.Version && !Reports(actor).NeedPlan(region.State))
            {
                continue;
            }

            foreach (var intent in Plan(actor, region.State).Intents)
            {
                _registry.Apply(intent);
            }

            var active = Known.Values.SelectMany(c => c.Senders).Where(s => s.HasActiveSession);
            await Task.WhenAll(active.Select(sender => new RecoverySession(world, region, actor, sender).RunAsync(_registry)));
            var written = await region.ControlPlane.ChangeAsync("reconcile", region.Id, state => Plan(actor, state).State);
            version = written?.Version ?? 0;
        }
    }

    private ReplicaPlan Plan(Actor actor, ClusterState state) =>
        new ReplicaPlanner(new ReplicaReadiness(Reports(actor), Known), RecoveryBudget.Unlimited, sessionsAtOnce: 6, _ => null).Plan(state);

    private ReplicaReports Reports(Actor actor) => new(region.Beats, HeartbeatTimeout, ReadyLag, actor.GetUtcNow());
}
