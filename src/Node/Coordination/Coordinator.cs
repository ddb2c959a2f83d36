using Baton.Core.Coordination.Transactions;
using Baton.Core.Monitoring.Status;
using Baton.Node.Coordination.Groups;
using Baton.Node.Coordination.Transactions;
using Baton.Node.Metadata;
using Baton.Node.Metadata.Store;
using Baton.Node.Metadata.Topics;
using Baton.Node.Restore;

namespace Baton.Node.Coordination;

/// <summary>
/// The owner of topics, groups and transactions for one term of this node as the metadata leader. What it has in memory ends with the term.
/// The next coordinator starts from the metadata alone.
/// </summary>
internal sealed class Coordinator
{
    private readonly ImportCutover _cutover;

    public Coordinator(MetadataLog log, IServiceProvider services)
    {
        Log = log;
        Sessions = Create<GroupSessions>();
        Func<string, bool> isInUse = Sessions.IsInUse;
        Store = Create<MetadataStore>(log, (MetadataStore store) => Create<IdleEviction>(store, isInUse));
        var skipper = Create<OffsetSkipper>(Store);
        var initializer = Create<TopicInitializer>(Store, skipper);
        Mirrored = Create<MirroredWriter>(Store, initializer);
        Placement = Create<PlacementSync>(Store, initializer, Create<TopicNamer>(Store));
        Factors = Create<ReplicationFactorSync>(Store);
        CleanupHolds = Create<CleanupHoldWriter>(Store, log);
        ClassicGroups = Create<ClassicGroups>(Store, Sessions);
        ConsumerGroups = Create<ConsumerGroups>(Store, Sessions, ClassicGroups);
        Starts = Create<GroupStarts>(Store);
        UnreadPartitions = Create<UnreadPartitions>(Store);
        GroupAdmin = Create<GroupAdmin>(Store, Sessions, ClassicGroups, ConsumerGroups);
        _cutover = Create<ImportCutover>(Store, log);
        var fence = Create<RestoreFence>(Store, ClassicGroups);
        Commands = Create<CommandWriter>(Store, initializer, GroupAdmin, fence, _cutover, Factors);
        Eraser = Create<RemnantEraser>(Store, Commands);
        Deadlines = Create<RemnantDeadlines>(Store, Eraser);
        Commits = Create<UnchangedCommits>();
        Transactions = Create<TransactionDecisions>(Store);
        Finisher = Create<TransactionFinisher>(Store, Transactions);
        TransactionAdmin = Create<TransactionAdmin>(Store, Transactions, Finisher);
        var secondaries = Create<RestoreSecondaries>(_cutover);
        RestoreRunner = Create<RestoreRunner>(Store, Commands, initializer, skipper, fence, secondaries, GroupAdmin);
        Restores = Create<RestoreRequests>(Store, Commands, RestoreRunner);

        T Create<T>(params object[] ofThisTerm) => ActivatorUtilities.CreateInstance<T>(services, ofThisTerm);
    }

    /// <summary>For mirroring, which keeps its progress there. Writes go through <see cref="Store"/>.</summary>
    public MetadataLog Log { get; }

    /// <summary>Every write, and every read.</summary>
    public MetadataStore Store { get; }

    /// <summary>The commands of <c>POST /metadata/commands</c>: topics, users, ACLs.</summary>
    public CommandWriter Commands { get; }

    /// <summary>Plans, begins, ends and lists restores.</summary>
    public RestoreRequests Restores { get; }

    /// <summary>Swaps and opens their topics.</summary>
    public RestoreRunner RestoreRunner { get; }

    /// <summary>Erases deleted topics and unfinished copies.</summary>
    public RemnantEraser Eraser { get; }

    /// <summary>Has them erased when a deadline requires it.</summary>
    public RemnantDeadlines Deadlines { get; }

    /// <summary>Has changed replication factors applied.</summary>
    public ReplicationFactorSync Factors { get; }

    public CleanupHoldWriter CleanupHolds { get; }

    /// <summary>The commands that mirroring derives from the primary's metadata and from the cluster's role.</summary>
    public MirroredWriter Mirrored { get; }

    /// <summary>Keeps the nodes and leaders in the metadata equal to the cluster state.</summary>
    public PlacementSync Placement { get; }

    /// <summary>The groups in memory, of both protocols.</summary>
    public GroupSessions Sessions { get; }

    public ClassicGroups ClassicGroups { get; }

    public ConsumerGroups ConsumerGroups { get; }

    /// <summary>An operator's resets and deletions of groups.</summary>
    public GroupAdmin GroupAdmin { get; }

    /// <summary>The offset commits that this term has acknowledged.</summary>
    public UnchangedCommits Commits { get; }

    /// <summary>Where groups begin to read partitions on which they have not committed.</summary>
    public GroupStarts Starts { get; }

    /// <summary>Gives groups offsets in the partitions in which they have handled no message yet.</summary>
    public UnreadPartitions UnreadPartitions { get; }

    public TransactionDecisions Transactions { get; }

    /// <summary>Writes the markers of decided transactions.</summary>
    public TransactionFinisher Finisher { get; }

    public TransactionAdmin TransactionAdmin { get; }

    public IEnumerable<ServiceProblem> Problems() =>
        [.. Store.Eviction.Problems(), .. Sessions.Problems(), .. _cutover.Problems(), .. RestoreRunner.Problems()];

    /// <summary>Expires idle groups and transactional ids. A secondary gets the deletions from its primary.</summary>
    public async Task SweepAsync()
    {
        if (Store.CheckRole() is null && Store.Cached.IsRecovered())
        {
            await Store.Eviction.ExpireAsync(GroupAdmin.SubscribedTopics);
            ClassicGroups.Sweep();
            ConsumerGroups.Sweep();
        }
    }

    /// <summary>Sends the members that wait for a response to the next coordinator, once the term is over.</summary>
    public async Task EndWithTermAsync()
    {
        await Log.Log.WaitEndAsync().ConfigureAwait(false);
        Sessions.Present.End();
    }
}
