using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Time;

namespace Baton.Core.Tests.Mirror.Model;

/// <summary>
/// Two or three clusters with their clients and an operator, driven by one seed. Every decision about a log, an epoch or the metadata is
/// made by the real rules of Core. The model supplies what the nodes do: storage, the network and the order of the calls.
/// </summary>
internal sealed class MirrorWorld
{
    private const int Steps = 700;

    /// <summary>Enough for a cluster to follow, find a diverged topic, and copy it anew.</summary>
    private const int RoundsToSettle = 5;

    private readonly Dictionary<ModelCluster, MetadataLink> _metadata;
    private readonly PartitionLinks _partitions;
    private readonly ModelWriters _writers;
    private readonly ModelReaders _readers;
    private readonly List<string> _trace = [];
    private int _step;

    public MirrorWorld(int seed, int clusters, PlantedFault fault = PlantedFault.None, Rule? only = null)
    {
        (Random, Fault, Rules) = (new Random(seed), fault, new MirrorRules(only));
        Clusters = [.. "abc"[..clusters].Select(id => new ModelCluster($"{id}"))];
        _metadata = Clusters.ToDictionary(c => c, c => new MetadataLink(this, c));
        (Operator, _partitions) = (new ModelOperator(this), new PartitionLinks(this));
        (_writers, _readers) = (new ModelWriters(this), new ModelReaders(this));
    }

    public Random Random { get; }

    public PlantedFault Fault { get; }

    public MirrorRules Rules { get; }

    public IReadOnlyList<ModelCluster> Clusters { get; }

    public ModelOperator Operator { get; }

    /// <summary>How often each kind of event has happened.</summary>
    public Dictionary<string, int> Counts { get; } = [];

    public string Trace => string.Join('\n', _trace);

    public DateTimeOffset Date => DateTimeOffset.UnixEpoch.AddDays(20_000).AddMilliseconds(_step);

    /// <summary>Random steps, then the failback to the first cluster without faults.</summary>
    /// <exception cref="BrokenRuleException">A rule was broken.</exception>
    public void Run()
    {
        var steps = WeightedSteps();
        for (; _step < Steps; _step++)
        {
            Pick(steps)!();
            Rules.CheckAfterStep(Clusters);
        }

        Note("calm", "faults stop");
        Operator.CallOffSwitchover();
        Settle();
        Operator.BeginSwitchover(Clusters[0]);
        Settle();
        Rules.Check(Rule.Converges, Operator.Primary == Clusters[0], () => "the switchover back to the first cluster does not drain");
        foreach (var place in Operator.Primary.Partitions)
        {
            Rules.Check(Rule.Converges, place.TakesWrites, () => $"{place.Log} takes no writes");
            _writers.Produce(place, isKafka: true);
            _writers.Produce(place, isKafka: false);
            _readers.Consume(place, int.MaxValue);
            _readers.ConsumeInGroup(place, int.MaxValue);
        }

        Settle();
    }

    public ModelCluster Cluster(string id) => Clusters.First(c => c.Id == id);

    /// <summary>The clusters' clocks differ, so a void tail may have later ticks than what replaces it.</summary>
    public Moment Now(ModelCluster cluster) => new(Date.AddMilliseconds(-70 * (cluster.Id[0] - 'a')), TimeSpan.FromMilliseconds(_step));

    public Guid NewGuid() => new(Random.Next(), 0, 0, new byte[8]);

    public bool Chance(int percent) => Random.Next(100) < percent;

    public T? Pick<T>(IEnumerable<T> items)
        where T : class => (items as IReadOnlyList<T> ?? [.. items]) is { Count: > 0 } list ? list[Random.Next(list.Count)] : null;

    public void Count(string kind, int times = 1) => Counts[kind] = Counts.GetValueOrDefault(kind) + times;

    public void Note(string kind, string detail)
    {
        Count(kind);
        _trace.Add($"{_step} {kind}: {detail}");
    }

    /// <summary>Whether the partition takes a record of its own cluster now. If so, its epoch has begun.</summary>
    public bool Admit(Place place)
    {
        if (place.TakesWrites && Fault != PlantedFault.GapLeftOut && place.Log.Machine.PrepareEpoch(place.Epoch) is { } gap)
        {
            place.Log.Put(gap);
            Note("gap", $"{place.Log}");
        }

        return place.TakesWrites;
    }

    /// <summary>Whether a client's command was written.</summary>
    public bool Command(ModelCluster cluster, MetadataCommand command) =>
        (!MirrorAccess.ChangesMirrored(command, cluster.Metadata, TopicFilter.All) || cluster.Leader.CheckWrite() is null)
        && cluster.Write(Date, command) is null;

    /// <summary>Each seed draws its own weights, so some runs are calm and in others a link or a node is nearly dead.</summary>
    private List<Action> WeightedSteps()
    {
        (int Weight, Action Step)[] steps =
        [
            (12, () => AtClient(p => _writers.Produce(p, isKafka: Chance(60)))),
            (2, () => AtClient(_writers.AppendPlain)),
            (5, () => AtClient(_writers.Transact)),
            (2, () => AtClient(_writers.DeleteRecords)),
            (5, () => AtClient(p => _readers.Consume(p, Random.Next(1, 20)))),
            (4, () => AtClient(p => _readers.ConsumeInGroup(p, Random.Next(1, 20)))),
            (4, () => _writers.ChangeTopic(ClientsCluster())),
            (3, () => AtAnyPartition(_partitions.Trim)),
            (1, () => AtAnyPartition(p => p.Log.Reopen())),
            (1, () => RestartMetadata(AnyCluster())),
            (20, () => AtAnyPartition(p => _partitions.Fetch(p, Chance(50) ? 1 : 1_000, isLate: Chance(30)))),
            (4, _partitions.Deliver),
            (10, () => SyncMetadata(AnyCluster(), isLate: Chance(20), crashes: Chance(15))),
            (2, () => _metadata[AnyCluster()].Apply(crashes: Chance(15))),
            (14, () => Hear(AnyCluster())),
            (2, () => Round(AnyCluster())),
            (3, () => Operator.Deliver(AnyCluster())),
            (4, () => Operator.Attach(AnyCluster())),
            (2, () => Operator.Promote(AnyCluster())),
            (1, () => Operator.BeginSwitchover(AnyCluster())),
            (6, Operator.FinishSwitchover),
            (1, () => AnyCluster().Nodes[1].IsStuck = Chance(40)),
            (1, Rarely),
        ];
        return [.. steps.SelectMany(s => Enumerable.Repeat(s.Step, s.Weight << Random.Next(5)))];
    }

    private void Rarely()
    {
        switch (Random.Next(5))
        {
            case 0:
                Operator.GoBackTo(AnyCluster());
                break;
            case 1:
                _readers.DeleteGroup(ClientsCluster());
                break;
            default:
                Operator.CallOffSwitchover();
                break;
        }
    }

    private ModelCluster AnyCluster() => Pick(Clusters)!;

    private ModelCluster ClientsCluster() => Chance(75) ? Operator.Primary : AnyCluster();

    private void AtClient(Action<Place> step) => At(ClientsCluster(), step);

    private void AtAnyPartition(Action<Place> step) => At(AnyCluster(), step);

    private void At(ModelCluster cluster, Action<Place> step)
    {
        if (Pick(cluster.Led) is { } place)
        {
            step(place);
        }
    }

    private void Hear(ModelCluster cluster)
    {
        var node = Pick(cluster.Nodes)!;
        node.Standing = Chance(70) ? cluster.Standing : node.Standing;
        node.Metadata = Chance(70) && !node.IsStuck ? cluster.Metadata : node.Metadata;
    }

    private void RestartMetadata(ModelCluster cluster)
    {
        cluster.RestoreMetadata();
        _metadata[cluster].Restart();
    }

    private void SyncMetadata(ModelCluster cluster, bool isLate, bool crashes)
    {
        _metadata[cluster].Poll();
        if (!isLate)
        {
            _metadata[cluster].Apply(crashes);
        }
    }

    /// <summary>The cluster does everything that is due, once and without faults.</summary>
    private void Round(ModelCluster cluster)
    {
        Operator.Deliver(cluster);
        cluster.Leader.Standing = cluster.Standing;
        SyncMetadata(cluster, isLate: false, crashes: false);
        foreach (var node in cluster.Nodes)
        {
            (node.Standing, node.Metadata) = (cluster.Standing, node.IsStuck ? node.Metadata : cluster.Metadata);
        }

        foreach (var place in cluster.Led.ToList())
        {
            _partitions.Fetch(place, int.MaxValue, isLate: false);
        }
    }

    private void Settle()
    {
        for (var round = 0; round < RoundsToSettle; round++, _step++)
        {
            foreach (var cluster in Clusters)
            {
                cluster.Nodes[1].IsStuck = false;
                Operator.Attach(cluster);
                Round(cluster);
                Rules.CheckAfterStep(Clusters);
            }

            Operator.FinishSwitchover();
        }

        Rules.CheckConverged(Operator.Primary, Clusters);
    }
}
