using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Node.Cluster;
using Baton.Simulation.Tests.Cuts;
using Baton.Simulation.Tests.DataPath;
using Baton.Simulation.Tests.Replication;
using Baton.Simulation.Tests.Runtime;
using Baton.Simulation.Tests.Transactions;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>One process of a node. It learns its channels and its cluster's role from heartbeats, so both may be stale.</summary>
internal sealed class SimNode
{
    public const int HeartbeatInterval = 50;
    public const int HeartbeatTimeout = 150;

    private static readonly PairRole NoRole = new StoredRole(null, null, []).ToRole();

    private readonly World _world;
    private readonly Dictionary<string, ModelChannel> _led = new(StringComparer.Ordinal);
    private readonly HeartbeatMonitor _monitor;
    private Scheduler.Wait? _untilHeartbeat;

    public SimNode(World world, Region region, string id, long incarnation)
    {
        (_world, Region, Id, Incarnation, Actor) = (world, region, id, incarnation, region.NewActor(id));
        (Standing, Metadata, Instance) = (region.Standing, region.Metadata.State, $"{world.NewId()}");
        (_monitor, Known) = (new HeartbeatMonitor(world, this), region.State);
        Real = world.HasRealDataPath ? new RealNode(world, this) : null;
    }

    public Region Region { get; }

    public string Id { get; }

    /// <summary>Differs between the processes of a node.</summary>
    public string Instance { get; }

    /// <summary>0 until it has joined.</summary>
    public long Incarnation { get; private set; }

    public Actor Actor { get; }

    public Uri Endpoint => field ??= new($"http://{Id}");

    /// <summary>Leads and follows its partitions; null in a run that models them.</summary>
    public RealNode? Real { get; }

    public ReplicateStanding Standing { get; private set; }

    /// <summary>The cluster state that it read last.</summary>
    public ClusterState Known { get; set; }

    public PairRole Role => Standing.Role ?? NoRole;

    public bool HasSecondary => Role.Secondaries.Count > 0;

    /// <summary>Its replica of the metadata, which lags.</summary>
    public MetadataState Metadata { get; private set; }

    public long Epoch => Metadata.Mirror?.Epoch ?? 0;

    public SyncState? Sync => Metadata.Mirror?.Sync;

    /// <summary>Whether acknowledgements and reads wait for the secondary in that role.</summary>
    public bool Waits(PairRole role) => role.Secondaries.Count > 0 && (role.MaxLagMs == 0 || Sync is { Waits: true });

    public bool ServesSecondary(MetadataState state) => HasSecondary
        && state.Mirror is { IsCopy: false } mirror && mirror.Version == Role.Basis.PrimarySince && mirror.Slots.Contains(Region.Peer.Id);

    public void LearnMetadata(long lsn)
    {
        if (lsn > Metadata.LastLsn)
        {
            Metadata = Region.Metadata.StateAt(lsn);
            Real?.Get<MetadataCopy>().Publish(Metadata);
        }
    }

    public bool AcceptsWrites(MetadataState state) => MirrorAccess.CheckWrite(Standing.Role, state.Mirror) is null;

    public ModelChannel? Led(Ledger channel) => _led.GetValueOrDefault(channel.Channel) is { IsOpen: true } led ? led : null;

    public ILeader? Leader(Ledger channel) => Real?.Leader(channel) ?? (ILeader?)Led(channel);

    public bool IsReal(Assignment assignment) => Real is not null && Region.Partitions.Contains(Region.Channels[assignment.Channel]);

    public void Start()
    {
        Real?.Start();
        _world.Scheduler.Start(SendHeartbeatsAsync());
        _world.Scheduler.Start(FollowMetadataAsync());
    }

    /// <summary>The control plane says that the state has changed.</summary>
    public void Hint() => _untilHeartbeat?.Wake();

    public void Report(FailureEvidence evidence) => Region.ControlPlane.Report(Actor, evidence);

    private async Task SendHeartbeatsAsync()
    {
        while (true)
        {
            var (held, accounts) = (Real?.Channels.Held(), Real?.Accounts() ?? []);
            var tables = await _world.Network.CallAsync(
                Actor, Region.Storage, () => Task.FromResult<Tables?>(Region.Heartbeat(Id, accounts)), isStorage: true);
            var mustJoin = tables is not null && (!Follow(tables) || Real?.Channels.TroubleAsync().IsCompleted == true);
            if (mustJoin)
            {
                await (Real?.LeaveAsync() ?? Task.CompletedTask);
                Incarnation = (await Region.ControlPlane.JoinAsync(this))?.Incarnation ?? 0;
            }
            else if (tables is not null)
            {
                Real?.Follow([.. Assignments.Answer(tables.State, Id, Incarnation).Assignments.Where(IsReal)], held!);
            }

            await (_untilHeartbeat = Actor.Sleep(tables is null || mustJoin ? 5 : HeartbeatInterval - _world.Scheduler.Random.Next(5)));
        }
    }

    /// <summary>False if the node must join.</summary>
    private bool Follow(Tables tables)
    {
        (Standing, Known) = (tables.Standing, tables.State);
        Real?.Get<HeardStanding>().Hear(Standing);
        var response = Assignments.Answer(tables.State, Id, Incarnation);
        var leads = response.Assignments.Where(a => a.Role == Assignments.Leader && !IsReal(a)).ToList();
        foreach (var led in _led.Values)
        {
            led.Ack = Role is not PairRole.Secondary ? led.Ack : SecondaryAck.None;
            if (!leads.Exists(a => (a.Channel, a.Term) == (led.Ledger.Channel, led.Term)))
            {
                led.End("it is no longer assigned");
            }
        }

        List<ChannelAtTerm> failed = [];
        foreach (var (channel, term) in leads.Select(a => (a.Channel, a.Term)))
        {
            if (_led.GetValueOrDefault(channel) is not { } led || led.Term < term)
            {
                _world.Scheduler.Start(LeadAsync(_led[channel] = new ModelChannel(_world, this, Region.Channels[channel], term)));
            }
            else if (led.HasEnded)
            {
                failed.Add(new ChannelAtTerm(channel, term));
            }
        }

        if (failed.Count > 0 && tables.State.Nodes.Count(n => n.Value.IsLive) == 1)
        {
            return false;
        }

        if (failed.Count > 0)
        {
            Report(new FailureEvidence(Id, FailureEvidenceKind.CannotLead, Incarnation, failed));
        }

        _monitor.Observe(tables, isMember: !response.MustRejoin);
        return !response.MustRejoin;
    }

    private async Task LeadAsync(ModelChannel led)
    {
        if (!await led.OpenAsync())
        {
            return;
        }

        if (Region.Plain.Contains(led.Ledger))
        {
            await new CdcSender(_world, led).RunAsync();
            return;
        }

        _world.Scheduler.Start(led.Ledger == Region.Metadata ? led.Coordinator.RunAsync() : new Partition(_world, led).RunAsync());
        await (led.Ledger == Region.Metadata ? new MetadataMirror(_world, led).RunAsync() : new PartitionFetcher(_world, led).RunAsync());
    }

    private async Task FollowMetadataAsync()
    {
        var log = Region.Metadata;
        while (true)
        {
            await Actor.Until(() => Metadata.LastLsn < log.LastLsn);
            await Actor.Sleep(1, _world.Scheduler.Chance(_world.Network.FaultPercent) ? 150 : 20);
            LearnMetadata(Math.Min(log.LastLsn, Metadata.LastLsn + _world.Scheduler.Random.Next(1, 30)));
        }
    }
}
