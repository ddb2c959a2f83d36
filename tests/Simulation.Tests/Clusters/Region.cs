using System.Diagnostics.CodeAnalysis;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Simulation.Tests.DataPath;
using Baton.Simulation.Tests.Replicas;
using Baton.Simulation.Tests.Replication;
using Baton.Simulation.Tests.Runtime;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>What a node reads with a heartbeat.</summary>
internal sealed record Tables(ClusterState State, ReplicateStanding Standing, IReadOnlyCollection<SeenBeat> Heartbeats);

/// <summary>A channel's leader as a caller last heard of it, with the process that has its address now.</summary>
internal sealed record Route(SimNode Node, long Incarnation, long Term);

/// <summary>One cluster: its storage account, its processes, and the routes that its callers have cached.</summary>
internal sealed class Region
{
    private readonly World _world;
    private readonly int _clockOffsetMs;
    private readonly Dictionary<string, SeenBeat> _heartbeats = new(StringComparer.Ordinal);
    private readonly Dictionary<(Actor Caller, Ledger Channel), (string NodeId, long Incarnation, long Term)> _routes = [];
    private readonly Dictionary<Actor, GatewayMonitor> _monitors;

    public Region(World world, string id, int clockOffsetMs)
    {
        (_world, Id, _clockOffsetMs) = (world, id, clockOffsetMs);
        (Storage, Metadata) = (NewActor($"{id}-storage"), new Ledger(world, id, MetadataChannel.Name));
        Partitions = [.. World.PartitionKeys.Select(key => new Ledger(world, id, $"{key.Topic}-{key.Partition}"))];
        Plain = [.. World.PlainChannels.Select(name => new Ledger(world, id, name))];
        Mirrored = [.. Partitions, Metadata];
        Channels = Mirrored.Concat(Plain).ToDictionary(c => c.Channel, StringComparer.Ordinal);
        (ControlPlane, Broadcasts, Recovery) = (new ControlPlane(world, this), new Broadcasts(world, this), new Recovery(world, this));
        _monitors = world.Gateways.ToDictionary(g => g, g => new GatewayMonitor(world, this, g));
        (Standing, State) = (new ReplicateStanding(0, false), ClusterState.Empty(id));
    }

    public string Id { get; }

    public Actor Storage { get; }

    /// <summary>The blobs and manifests, without a network in between.</summary>
    public IWalStorage Account { get; } = new ModelWalStorage().Direct();

    public Ledger Metadata { get; }

    public IReadOnlyList<Ledger> Partitions { get; }

    /// <summary>The partitions, and last the metadata.</summary>
    public IReadOnlyList<Ledger> Mirrored { get; }

    /// <summary>The channels without a topic, which carry broadcasts.</summary>
    public IReadOnlyList<Ledger> Plain { get; }

    public IReadOnlyDictionary<string, Ledger> Channels { get; }

    /// <summary>The latest process of each node.</summary>
    public Dictionary<string, SimNode> Nodes { get; } = new(StringComparer.Ordinal);

    public ControlPlane ControlPlane { get; }

    public Broadcasts Broadcasts { get; }

    public Recovery Recovery { get; }

    public ReplicaChecks Replicas => field ??= new(_world, this);

    public ClusterState State { get; private set; }

    public ReplicateStanding Standing { get; set; }

    public Dictionary<string, NodeBeat> Beats { get; } = new(StringComparer.Ordinal);

    /// <summary>Nothing in it restarts.</summary>
    public bool IsLost { get; set; }

    /// <summary>When the operator last promoted it by force.</summary>
    public DateTimeOffset PromotedAt { get; set; }

    public Region Peer => _world.Primary == this ? _world.Other : _world.Primary;

    public Actor NewActor(string name) => new(_world.Scheduler, name, _clockOffsetMs);

    public void Deploy(int nodes, bool ownsTopics)
    {
        Standing = Standing with { Mirror = ownsTopics ? new StoredRole(TopicFilter.All, null, []) : null };
        foreach (var id in Enumerable.Range(1, nodes).Select(n => $"{Id}{n}"))
        {
            State = ControlPlane.Join(State, Nodes[id] = new SimNode(_world, this, id, incarnation: 1));
            Heartbeat(id, []);
        }

        var replicas = _world.HasRealDataPath ? nodes : 1;
        var wanted = Plain.Select(c => new WantedChannel(c.Channel, 1))
            .Concat(Partitions.Select(c => new WantedChannel(c.Channel, replicas, TopicId: 1)));
        State = PartitionInitializer.InitializeMetadata(State, _world.Policy).State;
        State = PartitionInitializer.Initialize(State, [.. wanted], _world.Policy).State;
        ControlPlane.Start();
        Nodes.Values.ToList().ForEach(node => node.Start());
    }

    /// <summary>Kills all its processes.</summary>
    public void Lose()
    {
        IsLost = true;
        Nodes.Values.Select(n => n.Actor).Append(ControlPlane.Actor).ToList().ForEach(actor => actor.Kill(refuses: false));
    }

    /// <summary>Starts the node again if it is dead. Its disk may have been damaged meanwhile.</summary>
    public void Restart(string nodeId)
    {
        if (Nodes[nodeId] is { Actor.IsDead: true } before && !IsLost)
        {
            _world.Note("restart")?.Add(nodeId);
            var node = Nodes[nodeId] = new SimNode(_world, this, nodeId, incarnation: 0);
            node.Real?.Disk.Inherit(before.Real!.Disk, hasHostCrashed: !before.Actor.Refuses);
            node.Start();
        }
    }

    public Tables Heartbeat(string nodeId, IReadOnlyList<HeartbeatChannel> accounts)
    {
        _heartbeats[nodeId] = new SeenBeat(nodeId, Storage.GetUtcNow(), $"{_world.Scheduler.Now}");
        Beats[nodeId] = new NodeBeat(Storage.GetUtcNow(), accounts);
        return new Tables(State, Standing, [.. _heartbeats.Values]);
    }

    /// <summary>The conditional write of the cluster state.</summary>
    public bool TryWrite(ClusterState read, ClusterState next)
    {
        if (!ReferenceEquals(read, State) && _world.Fault != PlantedFault.StateWriteIsUnconditional)
        {
            _world.Note("conflict")?.Add(Id);
            return false;
        }

        foreach (var (name, channel) in next.Channels)
        {
            var was = State.Channels[name];
            var rises = channel.Term > was.Term || (channel.Term == was.Term && (channel.Leader is null || channel.Leader == was.Leader));
            _world.Check(Invariant.TermsAndEpochsRise, rises, () => $"{Id}/{name} goes from term {was.Term} to {channel.Term}");

            // A gateway may learn of a new leader before the old one does.
            foreach (var gateway in _world.Gateways.Where(_ => channel.Term > was.Term && _world.Scheduler.Chance(50)))
            {
                _routes.Remove((gateway, Channels[name]));
            }
        }

        Replicas.CheckInSync(State, next);
        State = next;
        return true;
    }

    /// <summary>The leader that the state names, if it has the channel open.</summary>
    public ILeader? Leader(Ledger channel) => State.Channels[channel.Channel] is { Leader: { } id, Term: var term }
        && Nodes[id] is { Actor.IsDead: false } node && node.Leader(channel) is { } led && led.Term == term
            ? led
            : null;

    /// <summary>Calls the node that last served <paramref name="caller"/>, which may have been replaced since.</summary>
    public async Task<T?> RouteAsync<T>(Actor caller, Ledger channel, Func<Route, Task<T?>> callAsync, bool isMonitored = true)
        where T : class
    {
        if (RouteOf(caller, channel) is not { } route)
        {
            await caller.Sleep(5);
            return null;
        }

        var monitor = isMonitored ? _monitors.GetValueOrDefault(caller) : null;
        monitor?.Begin(route.Node);
        var response = await callAsync(route);
        monitor?.End(route.Node, route.Incarnation, hasResponded: response is not null);
        return response ?? Forget<T>(caller, channel);
    }

    /// <summary>The same for a request to a modelled channel.</summary>
    [SuppressMessage("Usage", "MA0022", Justification = "No task means that the node does not lead the channel.")]
    public Task<T?> CallAsync<T>(Actor caller, Ledger channel, Func<ModelChannel, Task<T?>> serveAsync, int waitTicks = 0)
        where T : class =>
        SendAsync(caller, channel, node => node.Led(channel) is { IsServing: true } led ? serveAsync(led) : null, waitTicks);

    /// <summary>The same for an HTTP request to a partition on the real data path.</summary>
    [SuppressMessage("Usage", "MA0022", Justification = "No task means that the node does not lead the channel.")]
    public Task<T?> CallRealAsync<T>(Actor caller, Ledger channel, Func<RealLeader, Task<T>> serveAsync, int waitTicks = 0)
        where T : class => SendAsync(
            caller, channel, to => to.Real!.Leader(channel) is { } led ? RealNode.RespondAsync(() => serveAsync(led)) : null, waitTicks);

    /// <summary>The same for a gateway's read that takes no time. A node that is down gets it as a call, which fails.</summary>
    public T? Peek<T>(Actor caller, Ledger channel, Func<ModelChannel, T?> read)
        where T : class
    {
        var node = RouteOf(caller, channel)?.Node;
        if (node is { Actor.IsRunning: false })
        {
            _world.Scheduler.Start(CallAsync(caller, channel, _ => Task.FromResult<T?>(null)));
        }

        return (node is { Actor.IsRunning: true } && node.Led(channel) is { } led ? read(led) : null) ?? Forget<T>(caller, channel);
    }

    /// <summary>Reads every partition from storage, as a process that leads nothing does.</summary>
    public async Task CheckStorageAsync()
    {
        var store = new WalStore(Account, _world.WalOptions, Storage, NullLoggerFactory.Instance);
        foreach (var ledger in Partitions)
        {
            var (count, isSame) = (0, true);
            await foreach (var (lsn, term, record) in store.ReadAsync(ledger.Channel, 1, ledger.LastLsn, CancellationToken.None))
            {
                isSame &= new Entry(lsn, term, record, ledger.State) == ledger.Entries[count] && term == ledger.Entries[count++].Term;
            }

            _world.Check(Invariant.RecordsStay, isSame && count == ledger.Entries.Count, () => $"a reader finds another log in {ledger}");
        }
    }

    public override string ToString() => Id;

    private Task<T?> SendAsync<T>(Actor caller, Ledger channel, Func<SimNode, Task<T?>?> serve, int waitTicks)
        where T : class
    {
        return RouteAsync(caller, channel, AttemptAsync, isMonitored: waitTicks == 0);

        Task<T?> AttemptAsync(Route to) => _world.Network.CallAsync(
            caller, to.Node.Actor, () => serve(to.Node) ?? Task.FromResult<T?>(null), Network.CallTimeout + waitTicks);
    }

    private Route? RouteOf(Actor caller, Ledger channel)
    {
        if (!_routes.TryGetValue((caller, channel), out var route) && State.Channels[channel.Channel].Leader is { } leader)
        {
            route = _routes[(caller, channel)] = (leader, State.Nodes[leader].Incarnation, State.Channels[channel.Channel].Term);
        }

        return route.NodeId is null ? null : new(Nodes[route.NodeId], route.Incarnation, route.Term);
    }

    private T? Forget<T>(Actor caller, Ledger channel)
        where T : class
    {
        _routes.Remove((caller, channel));
        return null;
    }
}
