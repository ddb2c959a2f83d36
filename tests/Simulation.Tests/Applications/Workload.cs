using Baton.Core.Log.Wal;
using Baton.Simulation.Tests.Clients;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Applications;

/// <summary>A source of numbered items, the applications that the seed picks to process them, and the check of their outputs.</summary>
internal sealed class Workload(World world)
{
    private readonly List<Promise> _promises = [];
    private readonly List<Task> _running = [];
    private readonly bool _hasLargeBatches = world.Scheduler.Chance(40) && !world.HasRealDataPath;

    public bool HasEnded => _running.TrueForAll(task => task.IsCompleted);

    /// <summary>Items come quickly, and processes are replaced often.</summary>
    private bool IsBusy { get; } = world.Scheduler.Chance(world.IsPaired ? 25 : 80);

    private Scheduler Scheduler => world.Scheduler;

    /// <summary>How many offsets a batch takes. A few large ones fill a span of the small gap.</summary>
    public int NextBatchSize() => (_hasLargeBatches && Scheduler.Chance(70) ? WalRecord.MaxPositions : 2) - Scheduler.Random.Next(2);

    public void Start()
    {
        var input = NewFlow("input");
        Run(FeedAsync(input));
        var (stages, hasCopier, hasSink) = Scheduler.Pick<(int, bool, bool)>(
            [(2, false, false), (2, false, false), (1, true, false), (1, false, true), (0, true, false), (0, true, true)]);
        for (var stage = 1; stage <= stages; stage++)
        {
            var output = NewFlow($"stage{stage}");
            Supervise(input, output, isExact: true, new Stage(world, input, output, deletesInput: stage == 2).RunAsync);
            input = stages == 2 || Scheduler.Chance(50) ? output : input;
        }

        if (hasCopier)
        {
            var output = NewFlow("copier");
            Supervise(input, output, isExact: false, new Copier(world, input, output).RunAsync);
        }

        if (hasSink)
        {
            var output = NewFlow("sink");
            var sink = new CheckpointingSink(world, input, output);
            _promises.Add(new Promise(input, output, IsExact: true, Guarantee.Lossless, _ => sink.Position));
            Run(sink.RunAsync());
        }

        if (world.HasRealDataPath)
        {
            Run(new PipelinedProducer(world, NewFlow("pipelined")).RunAsync());
            Run(new Replayer(world).RunAsync());
        }
    }

    /// <summary>Compares each output with the input below its application's position, once nothing is open.</summary>
    public void CheckOutputs(Region primary)
    {
        var weakest = world.Rules is { Weakest: Guarantee.Atomic, HasUnawareMember: true } ? Guarantee.None : world.Rules.Weakest;
        foreach (var (input, output, isExact, _, positionAt) in _promises.Where(p => weakest <= p.Needs))
        {
            var (batches, position) = (primary.Partitions[input.Partition].Committed(), positionAt(primary));
            var (consumed, all) = (input.ItemsIn(batches.Where(e => e.Lsn < position)), input.ItemsIn(batches));
            var written = output.ItemsIn(primary.Partitions[output.Partition].Committed());
            Check(Invariant.NoOffsetAheadOfOutput, consumed.Except(written), "lacks");
            if (isExact)
            {
                Check(Invariant.NoOutputWithoutInput, written.Except(all), "has no input for");
                consumed.ForEach(item => written.Remove(item));
                Check(Invariant.InputCountsOnce, written.Intersect(all), "repeats, or will repeat,");
            }

            void Check(Invariant invariant, IEnumerable<string> wrong, string what) =>
                world.Check(invariant, !wrong.Any(), () => $"{output.Name} at {position} {what} item {wrong.First()}");
        }
    }

    /// <summary>Checks that a promoted cluster has the input from which the second stage continues.</summary>
    public void CheckStart(Region promoted)
    {
        if (world.Rules.Weakest <= Guarantee.Cut && _promises.Find(p => p.Output.Name == "stage2") is { } stage)
        {
            var (input, position) = (promoted.Partitions[stage.Input.Partition], Math.Max(1, stage.PositionAt(promoted)));
            world.Check(Invariant.InputIsKept, input.StartLsn <= position, () => $"{input} starts at {input.StartLsn}, past {position}");
        }
    }

    /// <summary>Commits one transaction on every partition.</summary>
    public async Task ProbeAsync()
    {
        var producer = new Producer(world, new Connection(world), "probe", timeoutTicks: 1_000);
        for (var isCommitted = false; !isCommitted;)
        {
            var isSent = await producer.InitAsync();
            var transaction = producer.Begin();
            for (var partition = 0; partition < World.PartitionCount && isSent; partition++)
            {
                isSent = await producer.SendAsync(transaction, new Flow("probe", partition), []);
            }

            isCommitted = isSent && await producer.EndAsync(transaction, commit: true);
        }
    }

    private Flow NewFlow(string name) => new(name, Scheduler.Random.Next(World.PartitionCount));

    private void Run(Task task)
    {
        _running.Add(task);
        Scheduler.Start(task);
    }

    private async Task FeedAsync(Flow input)
    {
        var (producer, longestPause) = (new IdempotentProducer(world, new Connection(world), input), IsBusy ? 15 : 60);
        for (var item = 1; !world.IsCalm; item++)
        {
            await producer.SendAsync([$"{item}"]);
            await world.Actor.Sleep(1, longestPause);
        }
    }

    private void Supervise(Flow input, Flow output, bool isExact, Func<Connection, Task> runAsync)
    {
        var needs = isExact ? Guarantee.Cut : Guarantee.Atomic;
        _promises.Add(new Promise(input, output, isExact, needs, r => World.OffsetOf(r.Metadata.State, output.Name, input.Partition)));
        Scheduler.Start(SuperviseAsync(output.Name, runAsync));
    }

    /// <summary>Replaces an application's process when it ends, and sometimes while it runs.</summary>
    private async Task SuperviseAsync(string name, Func<Connection, Task> runAsync)
    {
        while (!world.IsCalm)
        {
            var connection = new Connection(world);
            var running = runAsync(connection);
            Run(running);
            if (!await world.Actor.Until(() => running.IsCompleted || world.IsCalm, Scheduler.Random.Next(50, IsBusy ? 400 : 1_200)))
            {
                (connection.HasCrashed, connection.IsReplaced) = (Scheduler.Chance(50), true);
                world.Note(connection.HasCrashed ? "application crash" : "zombie")?.Add(name);
            }

            await world.Actor.Sleep(1, Scheduler.Chance(15) ? 300 : 10);
        }
    }

    /// <summary>What an application promises, as long as every promotion has the guarantee that it needs.</summary>
    private sealed record Promise(Flow Input, Flow Output, bool IsExact, Guarantee Needs, Func<Region, long> PositionAt);
}
