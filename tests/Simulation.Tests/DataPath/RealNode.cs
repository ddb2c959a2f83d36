using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Edge.Jobs;
using Baton.Edge.Links;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Log;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Replicas;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>The product's data path in one node process. It is driven as <see cref="Membership"/> and the link's endpoint do.</summary>
internal sealed class RealNode(World world, SimNode node)
{
    private readonly IServiceProvider _services = NodeServices.Of(world, node);
    private readonly Dictionary<Ledger, RealLeader> _leaders = [];
    private Action? _endMembership;
    private IReadOnlyList<Assignment>? _firstAssignments;

    public ChannelTable Channels => field ??= Get<ChannelTable>();

    public ReplicaTable Replicas => field ??= Get<ReplicaTable>();

    public SimulatedDisk Disk { get; } = new(world, node);

    public SimulatedDisk SpillDisk { get; } = new(world, node);

    /// <summary>The result of a handler; null for an error response.</summary>
    public static async Task<T?> RespondAsync<T>(Func<Task<T>> handleAsync)
        where T : class
    {
        try
        {
            return await handleAsync();
        }
        catch (Exception failure) when (failure is ApiException or WalFaultedException)
        {
            return null;
        }
    }

    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    public RealLeader? Leader(Ledger partition) => _leaders.GetValueOrDefault(partition) is { Led.Log.Ended: false } leader ? leader : null;

    public void Start()
    {
        Get<MetadataCopy>().Publish(node.Metadata);
        Get<MirrorRole>().Checked(new(Version: 0));
        world.Scheduler.Start(WatchOpeningsAsync());
        world.Scheduler.Start(MaintainReplicasAsync());
        world.Scheduler.Start(world.Scheduler.Chance(50) ? SpillAsync() : Task.CompletedTask);
    }

    /// <summary>What its heartbeat says.</summary>
    public List<HeartbeatChannel> Accounts()
    {
        var followed = Replicas.Heartbeats();
        node.Region.Replicas.CheckHeartbeat(node, followed);
        return
        [
            .. Channels.Held().Select(led => led.Heartbeat()),
            .. followed.Select(a => world.Fault == PlantedFault.LineageIsNotCompared ? a with { State = FollowState.Following } : a),
        ];
    }

    /// <summary>Follows the response to a heartbeat, before which it led <paramref name="held"/>.</summary>
    public void Follow(IReadOnlyList<Assignment> assignments, IReadOnlyList<LedChannel> held)
    {
        Get<CannotLead>().Heard(node.Incarnation);
        Get<StateFollower>().Follow(assignments);
        Channels.Release(held, assignments);
        Replicas.Follow(world.Fault == PlantedFault.FollowerMissesAssignments ? _firstAssignments ??= assignments : assignments);
        world.Scheduler.Start(_endMembership is null ? FollowStateAsync() : Task.CompletedTask);
    }

    /// <summary>Closes everything, before the node joins again.</summary>
    public Task LeaveAsync()
    {
        _endMembership?.Invoke();
        _endMembership = null;
        return Task.WhenAll(Channels.CloseAllAsync(), Replicas.CloseAllAsync());
    }

    public async Task ServeAsync(Stream connection)
    {
        await using var closing = connection;
        var server = new LinkServer(Get<BodyBudget>(), node.Actor, new NodeLog(world, node.Id));
        var end = await server.RunAsync(connection, CreateHandler, CancellationToken.None, CancellationToken.None);
        Assert.True(end.Fault != LinkFault.Invalid, end.Message);

        ILinkHandler CreateHandler(LinkApi api)
        {
            var handler = _services.GetServices<LinkRoute>().Single(route => route.Api == api).Create(_services, server);
            return api == LinkApi.Fetch ? new CheckedSession(world, node.Actor, handler) : handler;
        }
    }

    private async Task FollowStateAsync()
    {
        using var member = new CancellationTokenSource();
        _endMembership = member.Cancel;
        var following = Get<StateFollower>().RunAsync(node.Incarnation, member.Token);
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.Null(following.Exception);
    }

    // The workloads are too small to fill a node's memory.
    private async Task SpillAsync()
    {
        while (true)
        {
            await node.Actor.Sleep(20, 200);
            await (Get<NodeJournal>().Current?.Spill.WriteAsync() ?? Task.CompletedTask);
            if (world.Scheduler.Chance(20) && SpillDisk.List().Keys.ToList() is [_, ..] files)
            {
                SpillDisk.Delete(world.Scheduler.Pick(files));
            }
        }
    }

    // The runner would retry after an exception, which must fail the seed.
    private async Task MaintainReplicasAsync()
    {
        var job = Get<ReplicaUpkeep>().Jobs().Single();
        var bug = new TaskCompletionSource();
        using var loop = new JobLoop(job with { RunAsync = RunAsync }, node.Actor, world.Scheduler.Random, NullLogger.Instance);
        loop.Start();
        await bug.Task;

        async Task RunAsync(JobRun run)
        {
            try
            {
                await job.RunAsync(run);
            }
            catch (Exception e) when (e is not IOException)
            {
                bug.TrySetException(e);
            }
        }
    }

    private async Task WatchOpeningsAsync()
    {
        while (true)
        {
            await Channels.Opened;
            foreach (var (partition, ledger) in node.Region.Partitions.Index())
            {
                if (Channels.Find(ledger.Channel) is { } led && led != Leader(ledger)?.Led)
                {
                    var leader = _leaders[ledger] = new RealLeader(node, ledger, led);
                    world.Note("opened")?.Add($"{leader}");
                    ledger.Opened(led.Term, led.Log.LastDurableLsn);
                    world.Scheduler.Start(new MirrorClient(world, leader, partition).RunAsync());
                    world.Scheduler.Start(NoteEndAsync(leader));
                }
            }
        }
    }

    private async Task NoteEndAsync(RealLeader leader) =>
        world.Note(await leader.Led.Log.WaitEndAsync() == LeadershipEnd.Fenced ? "fenced" : "ended")?.Add($"{leader}");
}
