using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Witness;

/// <summary>One process of a node. It acts on the configuration and the metadata that it last heard, and hears each of them late.</summary>
internal sealed class PairedNode
{
    private const int Second = WitnessWorld.Second;

    private readonly WitnessWorld _world;
    private readonly PairedCluster _cluster;
    private readonly List<ChannelLeader> _led = [];
    private (LogRecord? Log, long At) _syncSeen;

    public PairedNode(WitnessWorld world, PairedCluster cluster, Actor actor)
    {
        (_world, _cluster, Actor, Watch) = (world, cluster, actor, new PeerWatch(world, cluster, this));
        (Heard, Metadata) = (cluster.Row.Standing.Redacted(), cluster.Logs[PairedCluster.Metadata]);
    }

    public Actor Actor { get; }

    public PeerWatch Watch { get; }

    /// <summary>False once its channels may fail over. It joins again with its next heartbeat.</summary>
    public bool IsMember { get; set; }

    /// <summary>Its heartbeats fail until then, and it stays a member.</summary>
    public long DeafUntil { get; set; }

    public ReplicateStanding Heard { get; private set; }

    public PairRole Role => Heard.Role!;

    public LogRecord Metadata { get; private set; }

    public bool TakesWrites => Role is not (PairRole.Replaced or PairRole.HandingOver);

    private long Now => _world.Scheduler.Now;

    public bool IsPrimaryIn(Epoch epoch) =>
        Role is not PairRole.Secondary && !Role.Basis.IsRedacted && epoch.Primary == _cluster.Id && epoch.Since == Role.Basis.PrimarySince;

    public async Task RunAsync()
    {
        while (!Actor.IsDead)
        {
            await Actor.Sleep(45, 55);
            foreach (var leader in _led)
            {
                leader.Acknowledge();
            }

            _led.RemoveAll(leader => !leader.IsCurrent);
            if (_cluster.Storage.IsRunning)
            {
                Heartbeat();
                Lead();
            }

            Watch.Sample(_led);
        }
    }

    /// <summary>As the metadata leader's <c>GET /mirror/in-sync</c>.</summary>
    public async Task<SyncProof?> ProveAsync()
    {
        var (version, phase) = (Heard.Version, _cluster.Logs[PairedCluster.Metadata].Sync.Phase);
        var isClose = IsPrimaryIn(Metadata.Epoch) && _cluster.Leaders[PairedCluster.Metadata] is { Secondary.HasWitness: true }
            && (_cluster.HaveAllHeard(version) || _world.Fault == PlantedFault.ProofAsksNoNode)
            && phase == (Role.Witness?.Phase == WitnessPhase.Alone ? SyncPhase.Off : SyncPhase.On)
            && Array.TrueForAll(_cluster.Leaders, leader => leader?.FetchedAt > Now - (2 * Second) && leader.Lag < 2 * Second);
        if (!isClose || Role.Witness is not { MayBeListed: true })
        {
            return new SyncProof(version, isClose, IsInSync: false);
        }

        LogRecord[] ends = [.. _cluster.Logs];
        for (var attempt = 0; attempt < 6 && !IsInSync(); attempt++)
        {
            await Actor.Sleep(25);
        }

        return new SyncProof(version, IsClose: true, IsInSync());

        bool IsInSync() => _world.Fault == PlantedFault.ProofWithoutBarrier
            || (_cluster.IsConfirmed(ends) && _cluster.Leaders[PairedCluster.Metadata]!.Secondary.HasSynchronousCut);
    }

    private void Heartbeat()
    {
        if (DeafUntil <= Now && _world.Scheduler.Chance(60))
        {
            (Heard, IsMember) = (_cluster.Row.Standing, true);
        }

        if (_cluster.Leaders[PairedCluster.Metadata]?.Node == this || _world.Scheduler.Chance(60))
        {
            Metadata = _cluster.Logs[PairedCluster.Metadata];
        }

        for (var channel = 0; IsMember && channel < PairedCluster.ChannelCount; channel++)
        {
            if (_cluster.Leaders[channel] is not { Node.IsMember: true } && _world.Scheduler.Chance(50))
            {
                _world.Note("leader")?.Add($"{Actor} leads channel {channel}");
                _led.Add(_cluster.Leaders[channel] = new ChannelLeader(_world, _cluster, this, channel));
            }
        }
    }

    private void Lead()
    {
        foreach (var leader in _led)
        {
            if (!leader.IsCurrent)
            {
                continue;
            }

            if (Role is PairRole.Secondary)
            {
                _world.Scheduler.Start(leader.FetchAsync());
                if (leader.Channel == PairedCluster.Plain && _cluster.Logs[leader.Channel].Change?.Id > _cluster.Row.Change.Id)
                {
                    _cluster.ControlPlane.Enqueue(_cluster.ControlPlane.ApplyArrivedAsync);
                }

                continue;
            }

            if (leader.Channel == PairedCluster.Metadata && Heard.Version >= _cluster.RoleVersion)
            {
                KeepMetadata(leader);
            }

            if (IsPrimaryIn(Metadata.Epoch))
            {
                leader.TakeWrite();
            }
        }
    }

    /// <summary>Begins the epoch, and then does as <c>SyncKeeper</c>.</summary>
    private void KeepMetadata(ChannelLeader leader)
    {
        var log = _cluster.Logs[PairedCluster.Metadata];
        if (!IsPrimaryIn(log.Epoch))
        {
            _world.Note("epoch")?.Add($"{Actor} begins epoch {log.Epoch.Number + 1}");
            var sync = Role.Basis.Origin is RoleOrigin.Switchover ? log.Sync : SyncState.Off;
            leader.Begin(new Epoch(log.Epoch.Number + 1, _cluster.Id, Role.Basis.PrimarySince), sync);
            (_cluster.RoleVersion, _cluster.CutBarrier) = (Heard.Version, null);
        }
        else
        {
            _syncSeen = _syncSeen.Log?.Epoch == log.Epoch && ReferenceEquals(_syncSeen.Log.Sync, log.Sync) ? _syncSeen : (log, Now);
            var next = log.Sync.Next(
                isWanted: Role is { MaxLagMs: 0, Peers.Count: > 0 },
                isKnown: log.Sync.Phase is not (SyncPhase.On or SyncPhase.Off) && leader.IsConfirmed(_syncSeen.Log!),
                isOverdue: Now - _syncSeen.At >= 2 * Second,
                nextId: log.Lsn,
                isAlone: Role.Witness?.Phase == WitnessPhase.Alone);
            if (next != log.Sync)
            {
                _world.Note("sync")?.Add($"{Actor} {next.Phase}");
                _cluster.Logs[PairedCluster.Metadata] = new LogRecord(log, Now, log.Epoch) { Sync = next };
            }
        }

        Metadata = _cluster.Logs[PairedCluster.Metadata];
    }
}
