using Baton.Core.Metadata;
using Baton.Core.Transactions;

namespace Baton.Core.Tests.Transactions.Model;

/// <summary>Whether the model has a secondary, and whether writes wait for it.</summary>
public enum Mirroring
{
    None,
    Asynchronous,
    Synchronous,
}

/// <summary>
/// Two regions with transactional applications, faults and an operator, driven by one seed. Every decision is made by the real rules of
/// Core. The model supplies what gateways and nodes do: storage, the network and the order of the calls.
/// <para>The operator promotes a secondary only once it has had all that the primary had when it was attached.</para>
/// </summary>
internal sealed class TransactionWorld
{
    public const string Input = "in";
    public const string Output = "out";
    public const string Group = "app";
    public const int InputPartitions = 2;
    public const int OutputPartitions = 3;

    /// <summary>Even, while the clocks differ by an odd number: the regions do not assign an id in the same millisecond.</summary>
    public const int MsPerTick = 2;

    /// <summary>Longer than the latest message and a transaction's timeout.</summary>
    private const int SettleTicks = 4_000;

    private readonly List<string> _trace = [];
    private readonly Dictionary<long, int> _shownIds = [];
    private readonly RegionLink[] _links;

    /// <summary>A partition lags until kept commits are merged.</summary>
    private readonly bool _hasLongLag;
    private bool _promotesMidSync;
    private long _producerIds;

    public TransactionWorld(int seed, Mirroring mode, TransactionFault fault = TransactionFault.None, Invariant? only = null)
    {
        (Scheduler, Mode, Fault, Rules) = (new Scheduler(seed), mode, fault, new TransactionRules(only));
        (Primary, Other) = (new Region(this, "a", 0), new Region(this, "b", Scheduler.Pick([-701, -1, 301])));
        _links = [new(this, Other, Primary), new(this, Primary, Other)];
        _hasLongLag = mode == Mirroring.Asynchronous && seed % 16 == 15;
    }

    public Scheduler Scheduler { get; }

    public Mirroring Mode { get; }

    public TransactionFault Fault { get; }

    public TransactionRules Rules { get; }

    /// <summary>The region that the operator means to be the primary. The other may still accept writes.</summary>
    public Region Primary { get; private set; }

    public Region Other { get; private set; }

    /// <summary>Faults have stopped.</summary>
    public bool IsCalm { get; private set; }

    /// <summary>The group's assignment of each input partition, and how often it has changed.</summary>
    public ModelProducer?[] Owners { get; } = new ModelProducer?[InputPartitions];

    public int[] Generations { get; } = new int[InputPartitions];

    /// <summary>The kinds of events that have happened.</summary>
    public HashSet<string> Happened { get; } = [];

    public string Trace => string.Join('\n', _trace);

    public static long OffsetOf(MetadataState state, int partition) =>
        state.Groups.GetValueOrDefault(Group)?.OffsetOf(Input, partition)?.Offset ?? 0;

    /// <exception cref="BrokenInvariantException">An invariant does not hold.</exception>
    public void Run() => Scheduler.Run(RunAsync);

    public long NewProducerId() => ++_producerIds;

    public void Note(string kind, string detail)
    {
        Happened.Add(kind);
        _trace.Add($"{Scheduler.Now} {kind}: {detail}");
    }

    /// <summary>A short name for a transaction's id.</summary>
    public string Shown(long txnId) => $"#{(_shownIds.TryAdd(txnId, _shownIds.Count) ? _shownIds.Count - 1 : _shownIds[txnId])}";

    public string Shown(MetadataCommand command) => command switch
    {
        PutTransaction { Transaction: var t } => $"{Shown(t.TxnId)} of {t.ProducerId} {t.Phase}"
            + (t.MergedFrom is { } first ? $" from {Shown(first)}" : "")
            + string.Concat(t.Partitions.Select(p => $" out{p.Partition}@{p.LastLsn}"))
            + string.Concat(t.Offsets.Select(o => $" in{o.Partition} {o.Previous}>{o.Offset}")),
        PutTransactionalProducer { Producer: var p } => $"{p.TransactionalId} is {p.ProducerId}.{p.Epoch} {p.Committed}",
        DecideTransaction c => $"decide {Shown(c.TxnId)} commit {c.Commit}",
        DeleteTransaction c => $"delete {Shown(c.TxnId)}",
        CommitOffset c => $"in{c.Partition}={c.Offset}",
        SetTransactionReport { Report: var r } =>
            $"report, done {r.IsDone}{string.Concat(r.Torn.Select(t => $", {t.ProducerId}: {t.Reason}"))}",
        SetMirrorState { State: var s } => $"epoch {s.Epoch}, source '{s.Source}'",
        _ => command.GetType().Name,
    };

    /// <summary>Makes faults likely where a step is half written.</summary>
    public void Interrupt(Region region, string kind)
    {
        if (kind == "sync" && _promotesMidSync && Scheduler.Chance(30))
        {
            Note("half synced", $"{region}");
            Promote();
        }
        else if (!IsCalm && Scheduler.Chance(kind is "recover" or "merge" or "decision" ? 50 : 2))
        {
            Note($"crash in {kind}", $"{region}");
            region.Metadata.Crash();
        }
    }

    private async Task RunAsync()
    {
        Region[] regions = [Primary, Other];
        await Primary.WriteAsync(
            "create", [new CreateTopic(Input, InputPartitions), new CreateTopic(Output, OutputPartitions), new CreateConsumerGroup(Group)]);
        foreach (var region in regions.Take(Mode == Mirroring.None ? 1 : 2))
        {
            Scheduler.Start(region.Coordinator.RunAsync());
            region.Partitions.ToList().ForEach(p => Scheduler.Start(p.RunAsync()));
        }

        if (Mode != Mirroring.None)
        {
            Array.ForEach(_links, link => link.Start());
            await AttachAsync();
        }

        Scheduler.FaultPercent = _hasLongLag ? 1 : Scheduler.Pick([0, 2, 5, 10]);
        string[] ids = [.. "xyz"[..Scheduler.Random.Next(_hasLongLag ? 1 : 2, _hasLongLag ? 3 : 4)].Select(id => $"{id}")];
        Array.ForEach(ids, id => Scheduler.Start(SuperviseAsync(id)));
        Scheduler.Start(InjectFaultsAsync(regions));
        await OperateAsync();

        Note("calm", "faults stop");
        (IsCalm, Scheduler.FaultPercent) = (true, 0);
        Array.ForEach(_links, link => Array.Clear(link.StalledUntil));
        await SettleAsync();
        foreach (var producer in ids.Select(id => new ModelProducer(this, id)))
        {
            Scheduler.Start(producer.RunAsync(() => producer.Commits == 0));
            Rules.Check(Invariant.NothingHangs, await Scheduler.Until(() => producer.Commits > 0, SettleTicks), () => "no commit succeeds");
        }

        await SettleAsync();
    }

    /// <summary>Replaces the application of a transactional id when it ends, and sometimes while it runs.</summary>
    private async Task SuperviseAsync(string transactionalId)
    {
        while (!IsCalm)
        {
            var producer = new ModelProducer(this, transactionalId);
            var running = producer.RunAsync(() => !IsCalm);
            Scheduler.Start(running);
            if (!await Scheduler.Until(() => running.IsCompleted || IsCalm, Scheduler.Random.Next(50, 1_200)))
            {
                producer.HasCrashed = Scheduler.Chance(50);
                Note(producer.HasCrashed ? "application crash" : "zombie", transactionalId);
            }

            producer.HasCrashed |= IsCalm;
            await Scheduler.Sleep(1, Scheduler.Chance(15) ? 400 : 10);
        }
    }

    private async Task InjectFaultsAsync(Region[] regions)
    {
        for (var most = _hasLongLag ? 600 : Scheduler.Pick([30, 80, 200]); !IsCalm; await Scheduler.Sleep(1, most))
        {
            var region = Scheduler.Chance(70) ? Primary : Scheduler.Pick(regions);
            switch (Scheduler.Random.Next(Mode == Mirroring.None ? 2 : 3))
            {
                case 0:
                    Note("coordinator crash", $"{region}");
                    region.Metadata.Crash();
                    break;
                case 1:
                    var partition = Scheduler.Pick(region.Partitions);
                    partition.Crash();
                    Note("leader crash", $"{partition}");
                    break;
                default:
                    Stall(Scheduler.Random.Next(Mode == Mirroring.Synchronous ? 60 : 300));
                    break;
            }
        }
    }

    private void Stall(int ticks, int streams = OutputPartitions + 1)
    {
        var stream = Scheduler.Random.Next(streams);
        Array.ForEach(_links, link => link.StalledUntil[stream] = Math.Max(link.StalledUntil[stream], Scheduler.Now + ticks));
    }

    private async Task OperateAsync()
    {
        for (var round = 0; round < 2; round++)
        {
            await Scheduler.Sleep(50, 300);
            if (Mode == Mirroring.None)
            {
                await Scheduler.Sleep(100, 200);
            }
            else if (Scheduler.Chance(25))
            {
                await SwitchOverAsync();
            }
            else
            {
                await LoseRegionAsync(_hasLongLag && round == 0);
            }
        }

        await Scheduler.Sleep(50, 200);
    }

    private async Task LoseRegionAsync(bool afterLongLag)
    {
        var old = Primary;
        for (var stalls = Scheduler.Random.Next(afterLongLag ? 1 : 0, 4); stalls > 0; stalls--)
        {
            Stall(afterLongLag ? 20_000 : Scheduler.Random.Next(250), afterLongLag ? OutputPartitions : OutputPartitions + 1);
        }

        if (afterLongLag)
        {
            await Scheduler.Until(() => Happened.Contains("merge"), 20_000);
        }

        _promotesMidSync = Scheduler.Chance(50);
        if (!await Scheduler.Until(() => Primary != old, Scheduler.Random.Next(200)))
        {
            Promote();
        }

        Array.ForEach(_links, link => Array.Clear(link.StalledUntil));
        await ExpectAsync(() => Primary.AcceptsWrites(Primary.Metadata.Durable) && Primary.Metadata.Durable.IsRecovered(), "the recovery");
        var report = Primary.Metadata.Durable.Transactions.Recovery;
        Rules.Named.UnionWith(report.Torn.Select(t => t.ProducerId));
        Rules.Check(Invariant.NoneNamedWithoutLoss, Mode != Mirroring.Synchronous || report.TornCount == 0, () => $"{report.Torn[0]}");
        Happened.UnionWith(new[] { ("named", report.TornCount), ("completed", report.Completed), ("aborted", report.Aborted) }
            .Where(count => count.Item2 > 0).Select(count => count.Item1));
        await Scheduler.Sleep(0, 150);
        Rules.CheckReads(old);
        await AttachAsync();
    }

    private void Promote()
    {
        (Primary, Other, _promotesMidSync) = (Other, Primary, false);
        Primary.Lead(secondary: null);
        Note("promote", $"{Primary}: {string.Join(' ', Primary.Partitions)}");
    }

    private async Task AttachAsync()
    {
        Note("attach", $"{Other}");
        Other.Follow(Primary);
        Primary.Serve(Other);
        var ends = Primary.Partitions.Select(p => (Partition: p, Lsn: p.DurableLsn)).ToList();
        await ExpectAsync(() => Primary.Metadata.AckedLsn > 0 && ends.TrueForAll(end => end.Partition.AckedLsn >= end.Lsn), "the attach");
    }

    private async Task SwitchOverAsync()
    {
        Primary.Configure(Primary.Role with { HandingOverTo = Other.Id });
        await ExpectAsync(IsDrained, "the switchover");
        Rules.CheckEqual(Primary, Other);
        (Primary, Other) = (Other, Primary);
        Other.Follow(Primary);
        Primary.Lead(Other);
        Note("switchover", $"to {Primary}");
    }

    private bool IsDrained() => Mode == Mirroring.None
        || (Primary.Metadata.AckedLsn == Primary.Metadata.Head.LastLsn && Primary.Partitions.All(p => p.AckedLsn == p.Machine.LastLsn));

    private async Task SettleAsync()
    {
        var hasSettled = await ExpectAsync(
            () => Scheduler.InFlight == 0 && Primary.Metadata.Head.Transactions.ById.IsEmpty
                && Primary.Metadata.Durable.LastLsn == Primary.Metadata.Head.LastLsn
                && Primary.Partitions.All(p => p.Machine.OpenTransactionCount == 0 && p.DurableLsn == p.Machine.LastLsn) && IsDrained(),
            "a transaction");
        if (hasSettled)
        {
            Rules.CheckOutcomes(Primary, Mode);
        }

        if (hasSettled && Mode != Mirroring.None)
        {
            Rules.CheckEqual(Primary, Other);
        }
    }

    private async Task<bool> ExpectAsync(Func<bool> condition, string what)
    {
        var holds = await Scheduler.Until(condition, SettleTicks);
        Rules.Check(Invariant.NothingHangs, holds, () => $"{what} does not end");
        return holds;
    }
}
