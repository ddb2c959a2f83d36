using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Replicas;

/// <summary>The control plane's reconciliation of replicas, and its recovery sessions.</summary>
internal sealed class Recovery(World world, Region region)
{
    private const int ReadyLag = 10;

    private static readonly TimeSpan HeartbeatTimeout = Actor.Ticks(Node.HeartbeatTimeout);

    private readonly ReplicaRegistry _registry = new(new RecoveryLog());

    /// <summary>The one channel that has replicas.</summary>
    public Ledger Log => region.Partitions[0];

    public bool AreInSync =>
        region.State.Channels[Log.Channel].Replicas.All(r => r.State == ReplicaProgress.InSync || region.Nodes[r.NodeId].Actor.IsDead);

    private long Tick => world.Scheduler.Now;

    private Dictionary<string, ChannelReplicas> Known => _registry.State.Channels.ToDictionary(c => c.Channel, StringComparer.Ordinal);

    public RecordMark? MarkAt(long count) =>
        Log.Entries.ElementAtOrDefault((int)count - 1) is { } entry ? new RecordMark(entry.Term, entry.Record.TimeTick) : null;

    public Task<RetainedHistory?> ReadHistoryAsync(Actor caller, long? term) => region.CallAsync(caller, Log, led =>
        Task.FromResult(led.Term == (term ?? led.Term) && Replica.CountOf(led) is var n ? new RetainedHistory(n, 0, n) : null));

    public async Task RunAsync(Actor actor)
    {
        for (var version = 0L; ; await actor.Sleep(20, 80))
        {
            if (version == region.State.Version && !Plan(actor).IsDue(region.State))
            {
                continue;
            }

            foreach (var intent in Plan(actor).Intents(region.State, Known, RecoveryBudget.Unlimited, sessionsAtOnce: 4))
            {
                _registry.Apply(intent);
            }

            foreach (var sender in Known.Values.SelectMany(c => c.Senders).Where(s => s.HasActiveSession))
            {
                var run = RecoveryRun.Start(sender, Tick);
                while (!run.IsOver)
                {
                    var step = await StepAsync(actor, run) ?? run.Refused("no response", Tick);
                    world.Note(run.Next.Kind.ToString())?.Add($"{sender.Replica}: {string.Join(", ", step.Events.Select(e => e.Event))}");
                    run = step.Run;
                }

                _registry.Settle(run);
            }

            var written = await region.ControlPlane.ChangeAsync("reconcile", region.Id, state =>
                Plan(actor).WithReadiness(state, ReplicaSets.Repair(state, region.Beats, HeartbeatTimeout, actor.GetUtcNow()), Known));
            version = written?.Version ?? 0;
        }
    }

    /// <summary>Checks a write of the cluster state. A restarted node's disk counts from its join.</summary>
    public void CheckInSync(ClusterState before, ClusterState next)
    {
        var channel = next.Channels[Log.Channel];
        foreach (var node in channel.Replicas.Where(r => r.State == ReplicaProgress.InSync).Select(r => region.Nodes[r.NodeId]))
        {
            var was = before.Channels[Log.Channel].Replicas.Any(r => r.NodeId == node.Id && r.State == ReplicaProgress.InSync);
            var (common, least) = (CommonCount(node.Replica), was ? 0 : Log.Entries.Count(e => e.Term < channel.Term));
            world.Check(
                Invariant.NoFalseInSync,
                next.Nodes[node.Id].Instance != node.Instance || (common == node.Replica.Disk.Count && common >= least),
                () => $"{node.Id} is in sync with {node.Replica.Disk.Count} records, {common} of them right, and needs {least}");
        }
    }

    private RecoveryPlan Plan(Actor actor) => new(region.Beats, HeartbeatTimeout, ReadyLag, actor.GetUtcNow());

    private int CommonCount(Replica replica) => replica.Disk.TakeWhile((mark, i) => mark == MarkAt(i + 1)).Count();

    /// <summary>Does what the session asks for next; null if the replica or the leader does not respond.</summary>
    private async Task<RunStep?> StepAsync(Actor actor, RecoveryRun run)
    {
        var (next, key) = (run.Next, run.Sender.Replica);
        switch (next.Kind)
        {
            case RecoveryActionKind.Connect:
                return await OnReplicaAsync(_ => run.Connected(Tick));
            case RecoveryActionKind.Handshake:
                return await OnReplicaAsync(replica => replica.Position) is { } position
                    && await ReadHistoryAsync(actor, run.Sender.Epoch) is { } history
                        ? run.Handshaken(
                            position,
                            history,
                            world.Fault == PlantedFault.LineageIsNotCompared ? position.Last : MarkAt(position.FlushedLsn),
                            Tick)
                        : null;
            case RecoveryActionKind.FindCommon:
                return await OnReplicaAsync(replica => run.CommonFound(CommonCount(replica), Tick));
            case RecoveryActionKind.Pin:
                return run.Pinned(Tick);
            case RecoveryActionKind.Truncate:
                var unready = await region.ControlPlane.ChangeAsync("unready", key.ReplicaId, s => RecoveryPlan.WithoutReadiness(s, key));
                return unready is null ? null : await OnReplicaAsync(replica =>
                {
                    replica.Disk.RemoveRange((int)next.TargetLsn, Math.Max(0, replica.Disk.Count - (int)next.TargetLsn));
                    return run.Truncated(replica.Disk.Count, Tick);
                });
            case RecoveryActionKind.CatchUp:
                return await OnReplicaAsync(replica =>
                {
                    replica.CopyThrough(Math.Min(next.TargetLsn, replica.Disk.Count + world.Scheduler.Random.Next(1, 20)));
                    return run.Progressed(Math.Min(replica.Disk.Count, next.TargetLsn), 0, Tick);
                });
            case RecoveryActionKind.Verify:
                return await OnReplicaAsync(
                    replica => run.Verified(replica.Disk.ElementAtOrDefault((int)next.TargetLsn - 1), MarkAt(next.TargetLsn), Tick));
            default:
                Assert.Equal(RecoveryActionKind.Unpin, next.Kind);
                return run.Unpinned();
        }

        Task<T?> OnReplicaAsync<T>(Func<Replica, T> serve)
            where T : class
        {
            var (node, step) = (region.Nodes[key.ReplicaId], world.NewId());
            return world.Network.CallAsync(actor, node.Actor, () =>
            {
                var isCurrent = node.Incarnation == run.Sender.Endpoint.Version && step > node.Replica.Step;
                node.Replica.Step = Math.Max(step, node.Replica.Step);
                return Task.FromResult(isCurrent ? serve(node.Replica) : null);
            });
        }
    }
}
