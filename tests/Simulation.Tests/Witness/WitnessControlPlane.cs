using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Witness;

/// <summary>The handlers of a control plane. Each message runs on an instance of its own, and nothing keeps the instances apart.</summary>
internal sealed class WitnessControlPlane(WitnessWorld world, PairedCluster cluster)
{
    public const int TimerTicks = 300 * WitnessWorld.Second;

    private const int MaxSteps = 8;

    private readonly string _name = $"{cluster.Id}-control";

    /// <summary>A message on a queue. It may be late, and is lost with its region.</summary>
    public void Enqueue(Func<ControlPlaneInstance, Task> handleAsync)
    {
        if (cluster.IsUp)
        {
            world.Scheduler.Start(DeliverAsync(cluster.NewProcess(_name)));
        }

        async Task DeliverAsync(Actor actor)
        {
            await actor.Sleep(world.Scheduler.Chance(world.StallPercent) ? world.StallTicks() : world.Scheduler.Random.Next(1, 20));
            await handleAsync(new ControlPlaneInstance(world, cluster, actor));
        }
    }

    public async Task RunTimerAsync(Actor timer)
    {
        await timer.Sleep(1, TimerTicks);
        while (!timer.IsDead)
        {
            Enqueue(instance => ReconcileAsync(instance, lostBy: null));
            await timer.Sleep(TimerTicks);
        }
    }

    /// <summary>Takes the steps of <see cref="WitnessRules.Next"/> until none is left, or a call fails.</summary>
    public async Task ReconcileAsync(ControlPlaneInstance instance, PairedNode? lostBy)
    {
        for (var steps = 0; steps < MaxSteps && await instance.ReadRowAsync() is { Witness: not null } first; steps++)
        {
            if (await instance.SnapshotAsync(first) is not ({ Witness: not null } row, { Record: { } record } blob))
            {
                if (world.Fault == PlantedFault.AloneWithoutWitness && lostBy is not null && first.Witness.MayBeListed)
                {
                    await instance.WriteRowAsync(first, first.Forged(first.Witness with { Phase = WitnessPhase.Alone }, maxLagMs: null));
                }

                return;
            }

            var evidence = await CollectAsync(instance, row, lostBy);
            if (!await TakeAsync(instance, WitnessRules.Next(cluster.Id, row.Standing, record, evidence), row, blob))
            {
                return;
            }
        }
    }

    /// <summary>Puts in force the configuration that a secondary has in its log.</summary>
    public async Task ApplyArrivedAsync(ControlPlaneInstance instance)
    {
        if (await instance.ReadRowAsync() is { IsPrimary: false } row && cluster.Logs[PairedCluster.Plain].Change is { } change
            && change.Id > row.Change.Id)
        {
            await instance.WriteRowAsync(row, row.With(change, cluster.Id));
        }
    }

    public static async Task SupersedeAsync(ControlPlaneInstance instance, long version, Supersession superseded)
    {
        if (await instance.ReadRowAsync() is { Standing.Superseded: null } row && row.Version == version)
        {
            await instance.WriteRowAsync(row, row.After(new PairEvent.Superseded(superseded)));
        }
    }

    private async Task<WitnessEvidence> CollectAsync(ControlPlaneInstance instance, ConfigurationRow row, PairedNode? lostBy)
    {
        var now = instance.Actor.GetUtcNow();
        var evidence = new WitnessEvidence { Now = now, PausedUntil = cluster.PausedUntil > now ? cluster.PausedUntil : null };
        if (lostBy is not null)
        {
            var peer = await instance.CallAsync(lostBy.Actor, () => Task.FromResult<PeerReport?>(lostBy.Watch.Observe()));
            return evidence with { Peer = peer };
        }

        return row is { Role: PairRole.Primary { WantsRpoZero: true }, Witness: { Phase: not WitnessPhase.Protected } witness }
            && cluster.Leaders[PairedCluster.Metadata]?.Node is { } leader
            ? evidence with
            {
                IsHeld = witness.HeldBy is { } id && id == cluster.Operations.RunningId && world.Fault != PlantedFault.ReleaseIsNotHeld,
                Proof = await instance.CallAsync(leader.Actor, leader.ProveAsync, timeout: 2 * WitnessWorld.Second),
            }
            : evidence;
    }

    /// <summary>True if another step may follow.</summary>
    private async Task<bool> TakeAsync(ControlPlaneInstance instance, WitnessStep? step, ConfigurationRow row, WitnessBlob blob)
    {
        switch (step)
        {
            case WitnessStep.Write write:
                return await instance.WriteBlobAsync(blob, write.Record);
            case WitnessStep.Apply apply:
                var isConditional = world.Fault != PlantedFault.PhaseWriteIsUnconditional;
                return await instance.WriteRowAsync(row, row.After(apply.Event), isConditional);
            case WitnessStep.Promote:
                cluster.Operations.Promote("automatic promotion");
                break;
            case WitnessStep.Follow:
                cluster.Operations.Follow(row.Version);
                break;
            case WitnessStep.Refuse refuse:
                world.Note("not promoted")?.Add($"{cluster.Id}: {refuse.Reason}");
                break;
        }

        return false;
    }
}
