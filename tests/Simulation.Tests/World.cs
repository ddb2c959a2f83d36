using Baton.Core.Cluster.Balancing;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Simulation.Tests.Applications;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.DataPath;
using Baton.Simulation.Tests.Runtime;
using Baton.Simulation.Tests.Transactions;
using Baton.Storage.Wal;

namespace Baton.Simulation.Tests;

/// <summary>Whether the run has a secondary, and whether writes wait for it.</summary>
internal enum Mirroring
{
    None,
    Asynchronous,
    Synchronous,

    /// <summary>The operator switches RPO 0 on and off.</summary>
    Changing,
}

/// <summary>One run: two regions with clients, faults and an operator, driven by one seed.</summary>
internal sealed class World
{
    public const string Topic = "data";
    public const int PartitionCount = 3;

    /// <summary>Much longer than all faults of a run together.</summary>
    private const int SettleTicks = 6_000;

    private readonly int _seed;
    private readonly Invariant? _only;
    private readonly Faults _faults;
    private readonly Operator _operator;
    private long _ids;

    /// <param name="seed">Decides everything.</param>
    /// <param name="trace">Gets the events; null for none.</param>
    /// <param name="plant">A mistake to make, and the only invariant to check; null for none and all.</param>
    public World(int seed, TextWriter? trace = null, Plant? plant = null)
    {
        (Scheduler, Fault, _seed, _only) = (new Scheduler(seed), plant?.Fault ?? PlantedFault.None, seed, plant?.Invariant);
        (Network, Trace) = (new Network(Scheduler), trace is null ? null : new Trace(Scheduler, trace));
        (Actor, Gateways) = (new Actor(Scheduler, "operator"), [new Actor(Scheduler, "gateway1"), new Actor(Scheduler, "gateway2")]);
        Mode = ModeOf(seed);
        IsPaired = Mode != Mirroring.None;
        HasRealDataPath = plant?.HasRealDataPath ?? IsReal(seed);
        Policy = Scheduler.Chance(70) ? LeaderPolicy.Spread : LeaderPolicy.PreferCoordinator;
        WalOptions = new WalOptions
        {
            FlushAfterMs = Scheduler.Pick([1_000, 4_000, 600_000, 600_000]),
            PaceMs = HasRealDataPath ? Scheduler.Pick([0, 0, 50]) : 0,
            LowLatency = plant is null && seed % 7 < 2,
            MaxAttempts = 4,
            CheckpointBlocks = 6,
            GiveUpMs = 1_000,
            ReadRangeBytes = 64 * 1024,

            // A timer rounds up to a whole tick, which removes the jitter that the seed does not decide.
            RetryDelayMs = Actor.MsPerTick,
            RetryMaxDelayMs = Actor.MsPerTick,
        };

        // The clocks never differ by whole ticks, so the regions do not assign a transaction id in the same millisecond.
        (Primary, Other) = (new Region(this, "a", 0), new Region(this, "b", Scheduler.Pick([-3_505, -5, 1_505])));
        (Rules, _faults, _operator) = (new TransactionRules(this), new Faults(this), new Operator(this));
        Workload = new Workload(this);
    }

    public static IReadOnlyList<PartitionKey> PartitionKeys { get; } =
        [.. Enumerable.Range(0, PartitionCount).Select(p => new PartitionKey(Topic, p))];

    public static IReadOnlyList<string> PlainChannels { get; } = ["x", "y"];

    public Scheduler Scheduler { get; }

    public Network Network { get; }

    public Trace? Trace { get; }

    /// <summary>Runs the operator and the faults. No fault hits it.</summary>
    public Actor Actor { get; }

    public IReadOnlyList<Actor> Gateways { get; }

    public Mirroring Mode { get; }

    /// <summary>Partitions and their replicas run the product's code, at several times the cost of the model.</summary>
    public bool HasRealDataPath { get; }

    public GatewayLinks Links => field ??= new(this);

    public LeaderPolicy Policy { get; }

    public WalOptions WalOptions { get; }

    public PlantedFault Fault { get; }

    public TransactionRules Rules { get; }

    public Workload Workload { get; }

    /// <summary>The region that the operator means to be the primary. The other may still accept writes.</summary>
    public Region Primary { get; private set; }

    public Region Other { get; private set; }

    public IReadOnlyList<Region> Regions => IsPaired ? [Primary, Other] : [Primary];

    /// <summary>False without a secondary, and once the operator has given up an old primary.</summary>
    public bool IsPaired { get; set; }

    public bool AwaitsHalfSync => _operator.AwaitsHalfSync;

    /// <summary>Faults have stopped.</summary>
    public bool IsCalm { get; private set; }

    /// <summary>The kinds of events that have happened.</summary>
    public HashSet<string> Happened { get; } = [];

    public static Mirroring ModeOf(int seed) =>
        (seed % 10) switch { 0 => Mirroring.None, <= 3 => Mirroring.Synchronous, <= 6 => Mirroring.Asynchronous, _ => Mirroring.Changing };

    public static bool IsReal(int seed) => seed % 17 == 0;

    public static long OffsetOf(MetadataState state, string group, int partition) =>
        state.Groups.GetValueOrDefault(group)?.OffsetOf(Topic, partition)?.Offset ?? 0;

    /// <summary>The first failure, or null.</summary>
    public Task<Exception?> RunAsync() => Scheduler.RunAsync(MainAsync());

    public long NewId() => ++_ids;

    public bool IsStalled(Ledger channel) => channel.StalledUntil > Scheduler.Now;

    /// <summary>Stops the replication of a channel in both directions.</summary>
    public void Stall(string channel, int ticks = int.MaxValue) => Primary.Channels[channel].StalledUntil =
        Other.Channels[channel].StalledUntil = Math.Max(Other.Channels[channel].StalledUntil, Scheduler.Now + ticks);

    public void EndStalls() => Primary.Channels.Values.Concat(Other.Channels.Values).ToList().ForEach(c => c.StalledUntil = 0);

    public void SwapRegions() => (Primary, Other) = (Other, Primary);

    /// <summary>Counts an event. Null unless the run is traced, so that the caller's text is not formatted.</summary>
    public Trace? Note(string kind)
    {
        Happened.Add(kind);
        return Trace?.Begin(kind);
    }

    public void Check(Invariant invariant, bool holds, Func<string> detail)
    {
        if (!holds && (_only ?? invariant) == invariant)
        {
            Scheduler.Fail(new BrokenInvariantException(invariant, detail()));
        }
    }

    /// <summary>Makes faults likely where a step is half written. True if the rest of the step is not written.</summary>
    public bool Interrupt(SimNode node, string kind) => (kind == "sync" && _operator.PromoteIfAwaited()) || _faults.CrashIn(node, kind);

    /// <summary>Waits for something that must happen. A run cannot go on without it.</summary>
    public async Task ExpectAsync(Func<bool> condition, string what)
    {
        for (var deadline = Scheduler.Now + SettleTicks; !condition(); await Actor.Sleep(1, 8))
        {
            if (Scheduler.Now > deadline)
            {
                Check(Invariant.NothingHangs, holds: false, () => $"timed out waiting for {what}");
                throw new TimeoutException(what);
            }
        }
    }

    private async Task MainAsync()
    {
        Note("seed")?.Add($"{_seed}, mirroring {Mode}, {Policy}, real data path {HasRealDataPath}");
        foreach (var region in Regions)
        {
            region.Deploy(Scheduler.Random.Next(2, 4), ownsTopics: region == Primary);
        }

        await ExpectAsync(() => !Primary.Metadata.State.Topics.IsEmpty, "the topics");
        await (Mode == Mirroring.None ? Task.CompletedTask : _operator.AttachAsync());
        Network.FaultPercent = Scheduler.Pick([0, 1, 2, 4]);
        Workload.Start();
        Scheduler.Start(BroadcastAsync());
        Scheduler.Start(_faults.InjectAsync());
        await _operator.RunAsync();

        Note("calm")?.Add("faults stop");
        (IsCalm, Network.FaultPercent) = (true, 0);
        EndStalls();
        Network.Heal();
        var probe = Workload.ProbeAsync();
        Scheduler.Start(probe);
        await ExpectAsync(Primary.Broadcasts.TrySend, "a broadcast");
        await ExpectAsync(() => probe.IsCompleted && Workload.HasEnded, "the applications, and a commit on every partition");
        await SettleAsync();
        foreach (var region in HasRealDataPath ? Regions : [])
        {
            await region.Replicas.CheckCaughtUpAsync();
            var replay = Task.WhenAll(PartitionKeys.Select(key => new Replayer(this).ReadAllAsync(region, key.Partition)));
            Scheduler.Start(replay);
            await ExpectAsync(() => replay.IsCompleted, $"a replay of {region}");
            await region.CheckStorageAsync();
        }
    }

    private async Task BroadcastAsync()
    {
        while (!await Actor.Until(() => IsCalm, Scheduler.Random.Next(1, 600)))
        {
            Scheduler.Pick(Regions).Broadcasts.TrySend();
        }
    }

    private async Task SettleAsync()
    {
        await ExpectAsync(() => Scheduler.Now > Network.LateUntil && IsSettled(), "the end of all transactions and broadcasts");
        Workload.CheckOutputs(Primary);
        Rules.CheckOutcomes(Primary);
        Regions.ToList().ForEach(region => region.Broadcasts.CheckWhole());
        if (IsPaired)
        {
            Rules.CheckEqual(Primary, Other);
        }

        bool IsSettled() => Primary.Metadata.State.Transactions.ById.IsEmpty
            && Primary.Partitions.All(p => p.Machine.OpenTransactionCount == 0)
            && Regions.All(r => r.Broadcasts.IsIdle && r.Channels.Values.All(c => r.Leader(c)?.LastLsn == c.LastLsn))
            && (!IsPaired || (_operator.IsDrained() && _operator.HasCut()
                && _operator.HasBroadcasts(Primary.Plain.Select(c => c.LastLsn))));
    }
}
