using System.Globalization;

namespace Baton.Cluster.Tests.Life;

/// <summary>How a life's clusters are set up.</summary>
internal enum Shape
{
    OneRegion,

    /// <summary>A pair whose operator promotes at a cut. Only here may acknowledged writes be lost.</summary>
    Asynchronous,

    /// <summary>A pair with RPO 0, and an operator.</summary>
    Rpo0,

    /// <summary>A pair with RPO 0 that promotes itself.</summary>
    Witness,
}

/// <summary>What happens in a life. One that does not apply when its time comes is left out, so any part of a life is a life.</summary>
internal enum EventKind
{
    /// <summary>Faults end, and everything is checked.</summary>
    Settle,

    // These are routine.
    CreateOrGrowTopic,
    DeleteTopic,
    RecreateTopic,
    RestoreTopic,
    ChangeReplicationFactor,
    ChangeUser,
    ChangeRights,
    AddMember,
    StopMember,
    KillMember,
    ZombieMembers,
    RestartStaticMembers,
    SwitchGroupProtocol,
    ConnectionStorm,

    /// <summary>The following audits try retries with further libraries, codecs and batch sizes, and in transactions.</summary>
    VaryRetries,

    /// <summary>The topic with a retention gets a steady stream, so that some message is nearly due whenever its start moves.</summary>
    StreamToExpiringTopic,

    /// <summary>Each paged log loses a page.</summary>
    LosePages,
    Replay,

    // These disturb.
    PauseClient,

    /// <summary>More than a journal block arrives at once, beside the other applications.</summary>
    BulkLoad,

    /// <summary>Appends take seconds while plain producers pipeline to several partitions. That is no outage.</summary>
    SlowStorageUnderBurst,

    /// <summary>A bit flips in a partition's segment, and the operator repairs it.</summary>
    DamageSegment,

    /// <summary>A bit flips in a journal, in a message as old as the event's duration. Then the journal's node gets SIGTERM.</summary>
    DamageJournal,

    /// <summary>The operator aborts a transaction whose producer then tries to commit it.</summary>
    AbortTransaction,

    /// <summary>Two transactions stay open through the next events, and then one commits and one aborts. A third times out.</summary>
    LongTransactions,
    RollingRestart,
    KillNode,

    /// <summary>The busiest node dies with one write that is stored and not acknowledged, and others behind it that are neither.</summary>
    KillNodeInWrite,
    KillAllNodes,
    KillGateway,
    KillControlPlane,

    /// <summary>The node's partitions have no leader until one of the two is back, while the others go on.</summary>
    KillNodeAndControlPlane,
    PauseNode,
    PauseGateway,
    PauseControlPlane,
    IsolateNode,
    CutNodeFromStorage,
    CutNodeFromPeers,

    /// <summary>The busiest node is replaced without hearing of it, and still reaches its logs and clients.</summary>
    ReplaceLiveLeader,
    StorageOutage,

    /// <summary>Table Storage throttles every call, while blobs work.</summary>
    TableOutage,

    /// <summary>Table Storage throttles the writes of journals, and nothing else.</summary>
    JournalTableThrottled,

    /// <summary>Blob Storage throttles every call, while tables work.</summary>
    BlobOutage,
    FlakyStorage,
    QueueOutage,
    LoseRegion,
    PauseRegion,
    IsolateRegion,

    // These need a pair.
    CutRegionsApart,
    CutWitness,

    /// <summary>The secondary's appends take half a second longer. That is no outage.</summary>
    SlowSecondary,

    /// <summary>Mirroring stalls, applications write and commit, and then the region is lost.</summary>
    LoseRegionAfterCommit,

    /// <summary>Some topics get RPO 0, and no promotion of the secondary may lose anything of theirs.</summary>
    ChooseTopics,
    UnchooseTopics,
    Switchover,
    Detach,
    Reattach,

    // These are procedures of the operator. Each begins with a healthy pair, meets no other fault, and is audited at once.

    /// <summary>As <see cref="LoseRegionAfterCommit"/>, but the operator promotes with <c>--keep-all</c>.</summary>
    KeepAll,

    /// <summary>One topic's mirroring stalls, another is restored, a transaction and a new group commit, and the primary is lost.</summary>
    LoseRegionAfterRestore,

    /// <summary>The secondary misses <c>baton rpo off</c>, the primary is lost, and the operator adds <c>--rpo-was-off</c>.</summary>
    LoseRegionAfterRpoOff,

    /// <summary>One cluster and the witness are lost, and the other cluster is promoted with the override.</summary>
    OverrideWitness,

    /// <summary>The primary is lost, and then its successor. The former primary takes its place back.</summary>
    TakeBack,

    /// <summary>The same, but the successor is lost before the former primary returns, and so cannot tell it.</summary>
    TakeBackUnheard,
    RotateSecret,

    /// <summary>One cluster is lost, and returns with a token that the other rejects.</summary>
    RotateSecretWithoutPeer,

    /// <summary>The primary is lost during the copy of an <see cref="AddedTopic"/>.</summary>
    LoseRegionAfterAddingTopic,

    /// <summary>Only the secondary is lost, and a monitor lists the groups at every broker that the primary names.</summary>
    LoseSecondary,
}

/// <summary>One event.</summary>
/// <param name="Number">Its place in the whole life.</param>
/// <param name="Kind">What happens.</param>
/// <param name="AtSecondary">Where: otherwise at the cluster that acknowledged last.</param>
/// <param name="Choice">Which node, gateway, topic or variant. Node 0 is the busiest.</param>
/// <param name="Duration">How long a fault lasts.</param>
/// <param name="Wait">The time until the next event.</param>
internal sealed record LifeEvent(int Number, EventKind Kind, bool AtSecondary, int Choice, TimeSpan Duration, TimeSpan Wait)
{
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Number,3} {Kind} {Choice}{(AtSecondary ? " at the secondary" : "")} for {Duration.TotalSeconds:0.#} s, "
        + $"then wait {Wait.TotalSeconds:0.#} s");
}

/// <summary>
/// Everything that a seed decides before a life begins.
/// <para>
/// A nightly seed picks one region, an asynchronous pair, RPO 0 with an operator, or a witness. It draws 18 events from a few kinds, and
/// has them happen twice. Promotions with a flag, take-backs, secret rotations, damage and slow storage meet no other fault.
/// </para>
/// </summary>
internal sealed record LifePlan(int Seed, Shape Shape, IReadOnlyList<string> Settings, IReadOnlyList<LifeEvent> Events)
{
    /// <summary>How many events are drawn. Zombie members come before them, and a <see cref="EventKind.Settle"/> after.</summary>
    public const int Length = 18;

    /// <summary>How many procedures end a life that has them.</summary>
    private const int ProcedureCount = 3;

    public static EventKind[] Procedures { get; } = [.. Enum.GetValues<EventKind>().Where(kind => kind > EventKind.Reattach)];

    public static EventKind[] RegionFaults { get; } =
        [EventKind.LoseRegion, EventKind.PauseRegion, EventKind.IsolateRegion, EventKind.LoseRegionAfterCommit];

    /// <summary>With the defaults, no life writes enough for a snapshot, a flush of the journal or a second segment.</summary>
    public static string[] SmallLogs { get; } = ["Node:SnapshotEveryRecords=100", "Wal:FlushAfterMs=20000", "Wal:MaxSegmentBlocks=200"];

    /// <summary>The setting with which a node chooses between the table and blobs by its load.</summary>
    public static string TableJournal => "Wal:LowLatency=true";

    /// <summary>Each flush is a segment, so a busy partition soon has a page.</summary>
    public static string[] PagedLogs { get; } = ["Node:SnapshotEveryRecords=100", "Wal:FlushAfterMs=1000", "Wal:MaxSegmentBlocks=2"];

    /// <summary>If set, the life starts with a topic that is three years old.</summary>
    public ManifestLayout? History { get; init; }

    /// <summary>The features that take effect before the first event.</summary>
    public Features SetUp { get; init; }

    /// <summary>All that meets in the life of a pair, unless it skips an event.</summary>
    public Features Features => Shape == Shape.OneRegion
        ? Features.None
        : Events.Where(next => Allows(next.Kind)).Aggregate(SetUp | Rpo | Features.Transactions, (all, next) => all | PromotionOf(next));

    private Features Rpo => Shape switch
    {
        Shape.Witness => Features.Rpo0 | Features.Witness,
        Shape.Rpo0 => Features.Rpo0,
        _ => SetUp.HasFlag(Features.LagLimit) ? Features.LagLimit : Features.RpoOff,
    };

    /// <summary>
    /// Draws the set-up and the events, which happen twice. Each life has only a few kinds of events, so that those meet each other often.
    /// Every other life of a pair ends with procedures. The first seeds are the <see cref="FixedLives"/>.
    /// </summary>
    public static LifePlan Draw(int seed)
    {
        if (seed < FixedLives.All.Count)
        {
            return FixedLives.All[seed];
        }

        var random = new Random(seed);
        var shape = (Shape)(seed % 4);
        var possible = Enum.GetValues<EventKind>().Except(Procedures)
            .Where(kind => shape != Shape.OneRegion || kind < EventKind.CutRegionsApart)
            .ToList();
        var routine = random.GetItems(possible.FindAll(IsRoutine).ToArray(), 5);
        List<EventKind> disturbances = [EventKind.Settle, .. random.GetItems(possible.Where(kind => kind > EventKind.Replay).ToArray(), 4)];
        if (shape != Shape.OneRegion)
        {
            disturbances.AddRange([.. random.GetItems(RegionFaults, 2), EventKind.SlowSecondary]);
        }

        var events = Enumerable.Range(0, Length)
            .Select(_ => random.Next(2) == 0 ? routine[random.Next(routine.Length)] : disturbances[random.Next(disturbances.Count)])
            .Select(kind => DrawEvent(random, kind))
            .ToList();
        events.Insert(0, DrawEvent(random, EventKind.ZombieMembers));
        events.Add(new LifeEvent(0, EventKind.Settle, false, 0, TimeSpan.Zero, TimeSpan.Zero));
        string[] settings = random.Next(4) == 0 ? ["Placement:LeaderPolicy=Spread"] : [];

        // As deployed, and in a third of the lives as a busy node has it.
        settings = seed % 3 == 0 ? settings : [.. settings, TableJournal];
        var setUp = DrawSetUp(random, shape) | (routine.Contains(EventKind.LosePages) ? Features.Pages : Features.None);
        var hasPages = setUp.HasFlag(Features.Pages);
        var plan = new LifePlan(seed, shape, !hasPages && random.Next(2) == 0 ? [.. settings, .. SmallLogs] : settings, [])
        {
            SetUp = setUp,
            History = hasPages ? random.GetItems([ManifestLayout.Paged, ManifestLayout.Flat], 1)[0] : null,
        };
        var ending = shape != Shape.OneRegion && seed / 4 % 2 == 1 ? plan.DrawProcedures(random, routine) : [];
        return plan with { Events = [.. events.Concat(events).Concat(ending).Select((drawn, n) => drawn with { Number = n })] };
    }

    /// <summary>Whether a procedure applies to this pair.</summary>
    public bool Allows(EventKind kind) => kind switch
    {
        EventKind.OverrideWitness => Shape == Shape.Witness,
        EventKind.LoseRegionAfterRpoOff => Rpo != Features.RpoOff,

        // Under RPO 0 no stalled topic holds the cut back.
        EventKind.LoseRegionAfterRestore => Shape == Shape.Asynchronous,

        // It ends with an operator's promotion.
        EventKind.LoseRegionAfterAddingTopic => Shape != Shape.Witness,

        // With an RPO, the primary is not healthy without its secondary.
        EventKind.LoseSecondary => Rpo == Features.RpoOff,
        _ => true,
    };

    public LifePlan Only(IEnumerable<int> numbers) => this with { Events = [.. Events.IntersectBy(numbers, e => e.Number)] };

    public override string ToString() =>
        $"seed {Seed}, {string.Join(", ", [$"{Shape}", $"set-up [{SetUp}]", .. Settings])}:\n{string.Join('\n', Events)}";

    private static bool IsRoutine(EventKind kind) => kind is > EventKind.Settle and <= EventKind.Replay;

    // Each feature is in half of the lives that can have it.
    private static Features DrawSetUp(Random random, Shape shape)
    {
        var possible = Features.Restore | Features.Compaction | Features.Pages | Features.Undo
            | (shape == Shape.OneRegion ? Features.None : Features.ChosenTopics | Features.Since)
            | (shape == Shape.Asynchronous ? Features.LagLimit : Features.None);
        return (Features)random.Next() & possible;
    }

    private Features PromotionOf(LifeEvent next) => next.Kind switch
    {
        EventKind.Switchover => Features.Switchover,
        EventKind.LoseRegionAfterCommit when !next.AtSecondary => Shape switch
        {
            Shape.Witness => Features.Automatic | Features.Lossless,
            Shape.Rpo0 => Features.Lossless,
            _ => Features.Cut,
        },
        EventKind.KeepAll => Features.KeepAll,
        EventKind.LoseRegionAfterRestore => Features.Cut,
        EventKind.LoseRegionAfterAddingTopic => Shape == Shape.Rpo0 ? Features.Lossless : Features.Cut,
        EventKind.LoseRegionAfterRpoOff => Features.RpoWasOff | Features.Cut,
        EventKind.OverrideWitness => Features.IgnoreWitness | Features.Cut,
        EventKind.TakeBack or EventKind.TakeBackUnheard => Features.TakeBack,
        _ => Features.None,
    };

    // Each follows a switchover or a routine event.
    private List<LifeEvent> DrawProcedures(Random random, EventKind[] routine) =>
    [
        .. random.GetItems(Array.FindAll(Procedures, Allows), ProcedureCount)
            .SelectMany(kind => new[] { random.Next(2) == 0 ? EventKind.Switchover : routine[random.Next(routine.Length)], kind })
            .Select(kind => DrawEvent(random, kind) with { AtSecondary = random.Next(2) == 0, Wait = TimeSpan.Zero }),
    ];

    private static LifeEvent DrawEvent(Random random, EventKind kind)
    {
        var (atSecondary, choice) = (random.Next(4) == 0, random.Next(2) == 0 ? 0 : random.Next(6));
        if (IsRoutine(kind))
        {
            return new LifeEvent(0, kind, AtSecondary: false, choice, TimeSpan.Zero, TimeSpan.FromMilliseconds(random.Next(3_000)));
        }

        // Most faults of a region last until its peer has been promoted.
        var isBrief = random.Next(RegionFaults.Contains(kind) ? 8 : 2) == 0;
        var duration = TimeSpan.FromMilliseconds(isBrief ? random.Next(200, 15_000) : random.Next(15_000, 35_000));

        // The next event comes at once, during this one, or around its end.
        var wait = random.Next(3) switch
        {
            0 => TimeSpan.FromMilliseconds(random.Next(1_500)),
            1 => duration * random.NextDouble(),
            _ => duration + TimeSpan.FromMilliseconds(random.Next(10_000)),
        };
        return new LifeEvent(0, kind, atSecondary, choice, duration, wait);
    }
}
