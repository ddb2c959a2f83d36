using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Replication;

/// <summary>
/// The control plane's broadcasts, changes of configuration and forced promotions. One loop runs them in turn, in place of the cluster's
/// lock. All progress is in this object's fields, which stand for tables, so a restarted loop goes on.
/// </summary>
internal sealed class Broadcasts(World world, Region region)
{
    private readonly SortedDictionary<long, BroadcastTask> _tasks = [];
    private readonly Dictionary<long, ConfigOrigin> _origins = [];
    private readonly Dictionary<string, ReplicateCheckpoint?> _lastReplicated = new(StringComparer.Ordinal);
    private long _forcedId;
    private PromotionMode? _promoteAs;
    private int _unfinished;

    public ReplicateConfigurationMeta Meta { get; private set; } = ReplicateConfigurationMeta.Empty;

    /// <summary>The replication tasks that are deleted, by channel and the LSN of their configuration.</summary>
    public HashSet<(string Channel, long Lsn)> EndedEdges { get; } = [];

    public bool IsIdle => _unfinished == 0 && !AreAcksOwed;

    private bool AreAcksOwed => region.Plain[0].OwedAcks.Count + region.Plain[1].OwedAcks.Count > 0;

    private DateTimeOffset Now => region.Storage.GetUtcNow();

    /// <summary>A client's broadcast, unless the cluster refuses it or its lock is taken.</summary>
    public bool TrySend()
    {
        var isAdmitted = IsIdle && ReplicateAdmission.CheckBroadcast(Meta, region.Id, null, World.PlainChannels) is null;
        if (isAdmitted)
        {
            Create("broadcast", new BroadcastMessage("note", World.PlainChannels, [], [1]));
        }

        return isAdmitted;
    }

    public void Configure(ReplicateConfiguration configuration, bool forced = false) => Create(
        forced ? "promote" : "configure",
        new BroadcastMessage(
            BroadcastMessage.AlterReplicateConfigKind,
            [VChannels.Control(World.PlainChannels[0]), .. World.PlainChannels.Skip(1)],
            ResourceLocks.ExclusiveCluster,
            AlterReplicateConfig: new AlterReplicateConfig(configuration, forced)));

    public void Promote(PromotionMode? mode)
    {
        (_promoteAs, region.PromotedAt) = (mode, Now);
        var alone = new ReplicateConfiguration([Meta.Configuration!.Find(region.Id)]);
        Assert.Equal(new ForceUpdateDecision.Proceed(), ForceUpdateCheck.Check(alone, Meta, region.Id, enabled: true));
        Configure(alone, forced: true);
    }

    public async Task RunAsync(Actor actor)
    {
        while (await actor.Until(() => !IsIdle))
        {
            await actor.Sleep(1, world.Scheduler.Chance(world.IsCalm ? 0 : 20) ? 40 : 6);
            ReceiveAcks(world.Scheduler.Pick(region.Plain));
            if (_tasks.Values.FirstOrDefault(t => t.State == BroadcastState.Pending) is { } own)
            {
                await DeliverAsync(actor, own.BroadcastId);
                await (own.Message.AlterReplicateConfig is { Forced: true } ? CompletePromotionAsync(actor, own) : Task.CompletedTask);
                Finish(own.BroadcastId);
            }
            else if (_tasks.Values.FirstOrDefault(t => t.State == BroadcastState.Replicated) is { } first && BroadcastRules.AllAcked(first))
            {
                Finish(first.BroadcastId);
            }
        }
    }

    /// <summary>Checks the logs while no broadcast can be in flight.</summary>
    public void CheckWhole()
    {
        var ids = region.Plain
            .Select(log => log.Entries.Where(e => e.Record.Type is WalRecordType.Broadcast or WalRecordType.AlterReplicateConfig))
            .Select(entries => string.Join(' ', entries.Select(e => e.Record.BroadcastId).Order()))
            .ToList();
        world.Check(Invariant.BroadcastIsWhole, ids[0] == ids[1], () => $"{region} has broadcasts [{ids[0]}] and [{ids[1]}]");
    }

    private void Create(string kind, BroadcastMessage message)
    {
        Assert.Null(BroadcastRules.Check(message, World.PlainChannels));
        var id = world.NewId();
        (_tasks[id], _unfinished) = (BroadcastRules.Create(id, message, Now), _unfinished + 1);
        world.Note(kind)?.Add($"{region} {id} {string.Join(' ', message.AlterReplicateConfig?.Configuration.Edges ?? [])}");
    }

    private void ReceiveAcks(Ledger channel)
    {
        while (channel.OwedAcks.TryDequeue(out var owed))
        {
            var (id, (vchannel, ack, message, source)) = owed;
            _unfinished += _tasks.ContainsKey(id) ? 0 : 1;
            _tasks[id] = BroadcastRules.Ack(_tasks.GetValueOrDefault(id), id, vchannel, ack, message, Now);
            _origins[id] = new ConfigOrigin(source!.ClusterId, Math.Max(source.TimeTick, _origins.GetValueOrDefault(id)?.TimeTick ?? 0));
        }
    }

    private async Task DeliverAsync(Actor actor, long id)
    {
        while (_tasks[id] is { PendingVChannels: [_, ..] pending, Message: var message })
        {
            var vchannel = world.Scheduler.Pick(pending);
            var prepared = await region.CallAsync(actor, region.Channels[VChannels.ChannelOf(vchannel)], async led =>
            {
                var put = led.Put(led.Machine.PrepareControl(new ControlRequest(id, vchannel, message), led.Node.Actor.Now));
                world.Note("control")?.Add($"{led}: {id} {put.Error?.Detail}");
                return await led.SettleAsync(put.DurableLsn) ? put : null;
            });
            if (prepared?.Answer is not { } result)
            {
                await actor.Sleep(5, 20);
                continue;
            }

            _tasks[id] = BroadcastRules.Ack(_tasks[id], id, vchannel, result.Ack, message, Now);
            _lastReplicated[vchannel] = result.LastReplicated;
        }
    }

    private async Task CompletePromotionAsync(Actor actor, BroadcastTask forced)
    {
        // A channel delivers the acks that it owes before it responds to a change of configuration.
        region.Plain.ToList().ForEach(ReceiveAcks);
        if (_forcedId < forced.BroadcastId)
        {
            var left = new LeftSource(region.Peer.Id, _lastReplicated.Values.Max(at => at?.TimeTick ?? 0), null);
            Store(forced.BroadcastId, new(forced.Message.AlterReplicateConfig!.Configuration, Meta.Version, true, Now, left));
            _forcedId = forced.BroadcastId;
        }

        foreach (var (task, _, marksIgnored) in BroadcastRules.Supplement(_tasks.Values, forced.BroadcastId))
        {
            world.Note(marksIgnored ? "ignore" : "supplement")?.Add($"{region} {task.BroadcastId}");
            _tasks[task.BroadcastId] = marksIgnored ? BroadcastRules.MarkIgnored(task) : task;
            await (world.Fault == PlantedFault.BroadcastsNotCompleted ? Task.CompletedTask : DeliverAsync(actor, task.BroadcastId));
            Finish(task.BroadcastId);
        }
    }

    /// <summary>The callback of a broadcast, and its tombstone.</summary>
    private void Finish(long id)
    {
        var hasArrived = _tasks[id].State == BroadcastState.Replicated && world.Fault != PlantedFault.ArrivalTakenForLocal;
        if (_tasks[id].Message.AlterReplicateConfig is { } change)
        {
            var decision = ConfigArrival.Decide(Meta, region.Id, change, hasArrived ? _origins[id] : null);
            world.Note(decision.Outcome.ToString())?.Add($"{region} {id} {decision.Reason}");
            if (decision.Outcome == ConfigArrivalOutcome.Accept)
            {
                Store(id, Meta with { Configuration = change.Configuration, ForceUpdated = false, ForceUpdateTimestamp = null });
            }
        }

        (_tasks[id], _unfinished) = (BroadcastRules.Tombstone(_tasks[id], Now), _unfinished - 1);
    }

    private void Store(long id, ReplicateConfigurationMeta next)
    {
        world.Check(Invariant.ForcedConfigurationStays, id > _forcedId, () => $"{region} stores {id} after forced {_forcedId}");
        next = next with { Version = Meta.Version + 1 };
        region.Standing = region.Standing.After(next.ForceUpdated
            ? new PairEvent.Forced(null, id, _promoteAs, WonBy: null, SkippedWitness: false)
            : PairEvent.Of(next.Configuration!, region.Id));
        Meta = next;
        world.Note("stored")?.Add($"{region} version {Meta.Version}, {region.Standing.Role?.GetType().Name}");
        foreach (var node in region.Nodes.Values.Where(_ => world.Scheduler.Chance(70)))
        {
            world.Network.Send(region.ControlPlane.Actor, node.Actor, node.Hint);
        }
    }
}
