using System.Text.Json.Serialization;
using Baton.Cli.Access;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;

namespace Baton.Cli.Monitoring.Status;

/// <summary>A cluster at one moment, by all that its control plane says: what <c>status --json</c> prints.</summary>
/// <param name="At">The control plane's time.</param>
/// <param name="Configuration">How it replicates.</param>
/// <param name="Topology">Its nodes and channels.</param>
/// <param name="Replication">What it sends to others.</param>
/// <param name="Source">The cluster that this one follows; null where it follows none.</param>
/// <param name="Operations">What is under way.</param>
/// <param name="Problems">What is not as it should be, and what to do.</param>
internal sealed record ClusterSight(
    DateTimeOffset At,
    ReplicateConfigurationView Configuration,
    TopologyView Topology,
    IReadOnlyList<CdcTaskView> Replication,
    OtherCluster? Source,
    IReadOnlyList<Operation> Operations,
    IReadOnlyList<Problem> Problems)
{
    /// <summary>How far its topics are mirrored; null where the configuration names none.</summary>
    public MirrorStatus? Mirror { get; init; }

    /// <summary>The gateway's version; null where no gateway address is saved.</summary>
    public GatewayVersion? Gateway { get; init; }

    /// <summary>Whom that gateway has throttled; null if nobody, or if it did not tell. A quota at work is no problem.</summary>
    public ThrottledView? Throttled { get; init; }

    /// <summary>What it cannot serve.</summary>
    public required ServiceReport Service { get; init; }

    /// <summary>The channels whose replicas are catching up and are no problem yet; null if there is none.</summary>
    public IReadOnlyList<string>? CatchingUp { get; init; }

    /// <summary>What people call its channels.</summary>
    [JsonIgnore]
    public PartitionNames Names { get; init; } = PartitionNames.None;

    /// <summary>Waits for a failover or a new topic that is making progress, and returns the outcome.</summary>
    public static async Task<ClusterSight> SettledAsync(ClusterApi cluster, CancellationToken ct)
    {
        var replicas = new ReplicaCatchUp();
        var sight = await LookAsync(cluster, ServiceStatus.SettleTime, replicas, ct);
        if (sight.CatchingUp is null || sight.Service.IsStorageDown)
        {
            return sight;
        }

        do
        {
            await Task.Delay(ServiceStatus.PollInterval, Machine.Time, ct);
        }
        while (replicas.Observe(await cluster.CallAsync(TopologyRoutes.ReadTopology, ct)).Count > 0);

        return await LookAsync(cluster, ServiceStatus.SettleTime, replicas, ct);
    }

    /// <summary>Checks the service first, which may wait for a failover, so that the rest shows the outcome.</summary>
    public static async Task<ClusterSight> LookAsync(
        ClusterApi cluster, TimeSpan settleTime, ReplicaCatchUp replicas, CancellationToken cancellationToken)
    {
        var service = await ServiceStatus.ReadAsync(cluster, settleTime, cancellationToken);
        try
        {
            var sight = await ReadAsync(cluster, service, cancellationToken);
            sight = sight with { CatchingUp = replicas.Observe(sight.Topology) is { Count: > 0 } channels ? channels : null };
            return sight with { Problems = Problem.In(sight) };
        }
        catch (NoAnswerException) when (service is { IsStorageDown: true, Problems: [var storage, ..] })
        {
            throw new NoAnswerException(
                Printable.Plain($"The cluster's state cannot be read. {storage.Cause}"), Printable.Plain(storage.Fix));
        }
    }

    private static async Task<ClusterSight> ReadAsync(ClusterApi cluster, ServiceReport service, CancellationToken cancellationToken)
    {
        var configuration = cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, cancellationToken);
        var topology = cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        var tasks = cluster.CallAsync(PairRoutes.ReadCdcTasks, cancellationToken);
        var operations = OperationCommand.RunningAsync(cluster, cancellationToken);
        var gateway = GatewayVersion.ReadAsync(cluster, cancellationToken);
        await Task.WhenAll(configuration, topology, tasks, operations, gateway);
        var mirror = MirrorAsync(cluster, await configuration, cancellationToken);
        var names = PartitionNamesReader.ReadAsync(cluster, await topology, cancellationToken);
        var source = await OtherCluster.SourceAsync(cluster, await configuration, cancellationToken);
        IReadOnlyList<CdcTaskView> replication = [.. (await tasks).Tasks.Where(t => t.State != CdcTaskState.Ended)];
        var throttled = await gateway is { Responded: true } ? (await ThrottleReport.ReadAsync(cluster, cancellationToken)).View : null;
        return new ClusterSight(cluster.Now, await configuration, await topology, replication, source, await operations, [])
        {
            Mirror = await mirror,
            Gateway = await gateway,
            Throttled = throttled is { Clients.Count: > 0 } ? throttled : null,
            Names = await names,
            Service = service,
        };
    }

    /// <summary>How many copies of a channel could lead it now.</summary>
    public static int Ready(ChannelView channel) => channel.Replicas.Count(r => r.State == ReplicaProgress.InSync);

    // A promoted cluster has no topics in its configuration, and still reports on its former primary and the witness.
    public static async Task<MirrorStatus?> MirrorAsync(ClusterApi cluster, ReplicateConfigurationView view, CancellationToken ct)
    {
        var topics = view.Configuration?.Topics;
        if (topics is null && view is not { Role: ClusterRole.Standalone, Configuration: not null })
        {
            return null;
        }

        try
        {
            // A secondary that lists its partitions does not ask the primary what it has not sent.
            return await cluster.CallAsync(PairRoutes.ReadMirror.WithFlag(InQuery.Partitions, view.Role == ClusterRole.Primary), ct);
        }
        catch (CannotLookException e)
        {
            var problem = $"Mirroring could not be checked. {e.Message} {e.Advice}";
            return new MirrorStatus(topics, 0, TakesWrites: false, 0, 0, 0, [], [problem]);
        }
    }
}
