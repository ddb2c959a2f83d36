using System.Runtime.CompilerServices;
using Baton.Core.Cluster;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Edge.Status;
using Baton.Node.Log.Channels;
using Baton.Node.Metadata;
using Baton.Node.Metadata.Topics;

namespace Baton.Node.Coordination;

/// <summary>Creates the <see cref="Coordinator"/> of each term in which this node leads the metadata, and runs its jobs.</summary>
internal sealed class Coordinators(ChannelTable channels, IServiceProvider services) : IJobSource, IProblemSource
{
    private const string Move = "Fix the cause, or try `baton move __metadata`.";
    private const string PlacementFix = "Run `baton doctor`. Topics may lack leaders, and deleted ones keep their channels meanwhile.";
    private const string FactorFix = "Run `baton doctor`. Topics keep their previous number of replicas meanwhile.";
    private const string CompletionFix = "Check the leaders of the transaction's partitions. Committed reads wait for it.";

    private readonly Lock _gate = new();
    private readonly ConditionalWeakTable<MetadataLog, Coordinator> _byTerm = [];

    /// <summary>Null unless this node leads the metadata.</summary>
    public Coordinator? Current => channels.Metadata is { } log ? Of(log) : null;

    /// <exception cref="ApiException">NotLeader.</exception>
    public Coordinator Require() => Of(channels.Led(MetadataChannel.Name).Metadata!);

    public Coordinator Of(MetadataLog log)
    {
        lock (_gate)
        {
            if (!_byTerm.TryGetValue(log, out var coordinator))
            {
                coordinator = new Coordinator(log, services);
                _byTerm.Add(log, coordinator);
                _ = coordinator.EndWithTermAsync();
            }

            return coordinator;
        }
    }

    /// <summary>A job that runs during each term of this node as the metadata leader.</summary>
    public Job JobOfTerm(string name, string fix, Func<Coordinator, JobRun, Task> runAsync) =>
        new(name, fix, run => Current is { } coordinator ? runAsync(coordinator, run) : Task.CompletedTask) { Scope = Term };

    public IEnumerable<Job> Jobs() =>
    [
        JobOfTerm("metadata-sync", PlacementFix, SyncPlacementAsync) with
        {
            Interval = PlacementSync.Interval,
            Backoff = new ExponentialBackoff(FirstMs: 200, MaxMs: 5_000),
        },
        JobOfTerm("replication-factors", FactorFix, (c, run) => c.Factors.RunAsync(run)) with
        {
            Interval = PlacementSync.Interval,
            DelaysFirstRun = true,
            Backoff = new ExponentialBackoff(FirstMs: 1_000, MaxMs: 30_000),
        },
        JobOfTerm("idle-expiry", $"{Move} Idle groups and transactional ids stay meanwhile.", SweepAsync) with
        {
            Interval = TimeSpan.FromMinutes(1),
            DelaysFirstRun = true,

            // By the process's clock: a scan of all groups and ids at the start of a term would compete with the failover.
            Scope = null,
        },
        JobOfTerm("member-expiry", $"{Move} Dead members keep partitions, and large groups do not rebalance.", ExpireMembersAsync) with
        {
            Interval = TimeSpan.FromMilliseconds(250),
        },
        JobOfTerm("transaction-completion", CompletionFix, (c, run) => c.Finisher.RunAsync(run)) with { Interval = TimeSpan.Zero },
        JobOfTerm("restores", $"{Move} Clients of swapped topics wait meanwhile.", (c, run) => c.RestoreRunner.RunAsync(run)) with
        {
            Interval = TimeSpan.Zero,
        },
        JobOfTerm("cleanup-holds", $"{Move} Upgraded topics keep all records.", (c, run) => c.CleanupHolds.RunAsync(run.Token)) with
        {
            Interval = TimeSpan.FromMinutes(1),
        },
        DeadlineJob("deleted-topic-search", (c, run) => c.Deadlines.SearchAsync(run)),
        DeadlineJob("deleted-topic-erasure", (c, run) => c.Deadlines.EraseAsync(run)),
    ];

    public IEnumerable<ServiceProblem> Problems() => Current?.Problems() ?? [];

    private static Task SweepAsync(Coordinator coordinator, JobRun run) => coordinator.SweepAsync().WaitAsync(run.Token);

    private static Task ExpireMembersAsync(Coordinator coordinator, JobRun run)
    {
        coordinator.ClassicGroups.TakeOver();
        return coordinator.ConsumerGroups.TickAsync(run.Token).WaitAsync(run.Token);
    }

    private Job DeadlineJob(string name, Func<Coordinator, JobRun, Task> runAsync) =>
        JobOfTerm(name, "Check that the node may read and delete blobs. Deleted topics outlast max.compaction.lag.ms.", runAsync) with
        {
            Interval = RemnantDeadlines.Interval,
            DelaysFirstRun = true,
            HungAfter = TimeSpan.FromHours(6),
        };

    private async Task SyncPlacementAsync(Coordinator coordinator, JobRun run)
    {
        // Gateways follow the route, so no client waits for the new leaders to be in the metadata.
        await channels.YieldToClientsAsync(run.Token);
        await coordinator.Placement.RunAsync(run);
    }

    private JobScope Term()
    {
        var opened = channels.Opened;
        return channels.Metadata is { } led ? new(IsActive: true, led.Log.WaitEndAsync()) : new(IsActive: false, opened);
    }
}
