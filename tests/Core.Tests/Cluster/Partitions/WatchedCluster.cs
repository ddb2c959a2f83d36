using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Failover.Detection;

namespace Baton.Core.Tests.Cluster.Partitions;

/// <summary>What befalls one node for a while.</summary>
public enum Trouble
{
    /// <summary>Its process is gone; another one comes after it.</summary>
    Dead,

    /// <summary>It lives, and neither reads nor writes the storage.</summary>
    CutOff,

    /// <summary>It lives and reads the storage, which takes none of its writes.</summary>
    ReadsOnly,

    /// <summary>It stands still, and goes on where it was.</summary>
    Frozen,

    /// <summary>It lives and reaches the storage. Somebody cannot reach it, and says so.</summary>
    Suspected,
}

/// <summary>A silence that a node reported.</summary>
public sealed record ReportedSilence(TimeSpan At, string By, string NodeId);

/// <summary>A channel that got another leader.</summary>
public sealed record ChangeOfLeader(TimeSpan At, string Channel, string? From, string? To);

/// <summary>
/// Nodes that beat into a storage and look at each other's beats there, in simulated time: the one that leads the metadata looks at all,
/// every other at that one. Their reports come late, twice or never to a control plane that decides by <see cref="FailoverPlanner"/>.
/// The storage's clock jumps.
/// </summary>
internal sealed class WatchedCluster
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    public static readonly TimeSpan Cooldown = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Random _random;
    private readonly List<Node> _nodes;
    private readonly Dictionary<string, (SeenBeat Beat, TimeSpan At)> _rows = new(StringComparer.Ordinal);
    private readonly PriorityQueue<(FailureEvidence Evidence, TimeSpan ObservedAt), TimeSpan> _messages = new();
    private TimeSpan _clockOff;
    private int _beats;

    public WatchedCluster(Random random, int nodes, int channels)
    {
        _random = random;
        _nodes = [.. Enumerable.Range(1, nodes).Select(i => new Node($"n{i}")
        {
            NextBeat = Interval * random.NextDouble(),
            NextLook = Interval * random.NextDouble(),
        })];
        var states = _nodes.ToDictionary(
            n => n.Id, n => new NodeState(n.Address, n.Incarnation, Instance: n.Process), StringComparer.Ordinal);
        State = PartitionInitializer.InitializeMetadata(States.Of([]) with { Nodes = states }, LeaderPolicy.Spread).State;
        for (var i = 0; i < channels; i++)
        {
            State = States.With(State, $"ch{i}", random.Next(1, nodes + 1));
        }
    }

    public ClusterState State { get; private set; }

    public TimeSpan Now { get; private set; }

    public List<ReportedSilence> Silences { get; } = [];

    public List<ChangeOfLeader> Changes { get; } = [];

    /// <summary>
    /// What befalls all nodes at once, and the control plane, for it is the storage's: <see cref="Trouble.CutOff"/> or
    /// <see cref="Trouble.ReadsOnly"/>.
    /// </summary>
    public Trouble? Outage { get; set; }

    public string Draw() => _nodes[_random.Next(_nodes.Count)].Id;

    public void JumpClock(TimeSpan by) => _clockOff += by;

    /// <summary>Something begins to ail a node, or, with null, is over.</summary>
    public void Ail(string nodeId, Trouble? trouble)
    {
        var node = _nodes.Single(n => n.Id == nodeId);
        if (node.Trouble == Trouble.Dead)
        {
            node.Incarnation = 0;
            node.Starts++;
            node.Detector = null;
            node.Known = null;
        }

        node.Trouble = trouble;
    }

    public void Pass(TimeSpan time)
    {
        for (var end = Now + time; Now < end; Now += Tick)
        {
            foreach (var node in _nodes.Where(n => n.Trouble is not (Trouble.Dead or Trouble.Frozen)))
            {
                Live(node);
            }

            while (_messages.TryPeek(out _, out var due) && due <= Now)
            {
                var (evidence, observedAt) = _messages.Dequeue();
                Decide(evidence, observedAt);
            }
        }
    }

    private void Live(Node node)
    {
        if (node.Trouble == Trouble.Suspected && Now >= node.NextSuspicion)
        {
            node.NextSuspicion = Now + Interval;
            Send(new FailureEvidence(node.Id, FailureEvidenceKind.Suspicion, State.Nodes[node.Id].Incarnation));
        }

        if (Now >= node.NextBeat)
        {
            // Some beats take a while.
            node.NextBeat = Now + Interval + (_random.Next(10) == 0 ? Interval * _random.NextDouble() / 2 : TimeSpan.Zero);
            if (Meets(node, Trouble.CutOff))
            {
                return;
            }

            Beat(node);
        }

        if (Now >= node.NextLook)
        {
            node.NextLook = Now + Interval;
            if (!Meets(node, Trouble.CutOff) && node is { Known: { } known, Incarnation: > 0 })
            {
                Look(node, known);
            }
        }
    }

    private bool Meets(Node node, Trouble trouble) => Outage == trouble || node.Trouble == trouble;

    private void Beat(Node node)
    {
        node.Known = State;
        if (Meets(node, Trouble.ReadsOnly))
        {
            return;
        }

        if (Assignments.Answer(State, node.Id, node.Incarnation).MustRejoin)
        {
            Follow(ClusterMembership.Join(State, node.Id, node.Address, null, null, node.Process, LeaderPolicy.Spread).State);
            node.Known = State;
            node.Incarnation = State.Nodes[node.Id].Incarnation;
        }

        _rows[node.Id] = (new SeenBeat(node.Id, DateTimeOffset.UnixEpoch + Now + _clockOff, $"{_beats++}"), Now);
    }

    private void Look(Node node, ClusterState known)
    {
        var detector = node.Detector ??= new FailureDetector(node.Id);
        if (detector.Monitored(known) is not [_, ..] monitored)
        {
            return;
        }

        var beats = _rows.Values.Select(r => r.Beat)
            .Where(b => detector.MonitorsAll(known) || b.NodeId == node.Id || monitored.Contains(b.NodeId, StringComparer.Ordinal));
        var check = detector.Polled(known, [.. beats], Timeout, Interval, Now, DateTimeOffset.UnixEpoch + Now);
        foreach (var (nodeId, request) in check.Reports)
        {
            Silences.Add(new ReportedSilence(Now, node.Id, nodeId));
            Send(new FailureEvidence(nodeId, FailureEvidenceKind.HeartbeatLost, request.Incarnation));
        }

        node.NextLook = Now + check.NextPoll(Interval);
    }

    // A third of the messages never comes, some come twice, some late.
    private void Send(FailureEvidence evidence)
    {
        for (var copy = _random.Next(3); copy > 0; copy--)
        {
            var delay = _random.Next(4) == 0 ? TimeSpan.FromSeconds(_random.Next(1, 10)) : TimeSpan.FromMilliseconds(_random.Next(100));
            _messages.Enqueue((evidence, Now), Now + delay);
        }
    }

    private void Decide(FailureEvidence evidence, TimeSpan observedAt)
    {
        if (Outage is not null)
        {
            // The queue delivers it again.
            _messages.Enqueue((evidence, observedAt), Now + Tick);
            return;
        }

        var heardSince = evidence.Kind == FailureEvidenceKind.HeartbeatLost
            && Now - observedAt >= Timeout / 2
            && _rows.TryGetValue(evidence.NodeId, out var row) && row.At > observedAt && row.At + Timeout > Now;
        evidence = evidence with { HeardSince = heardSince };
        Follow(FailoverPlanner.Plan(State, evidence, Cooldown, DateTimeOffset.UnixEpoch + Now, LeaderPolicy.Spread).State);
    }

    private void Follow(ClusterState next)
    {
        Changes.AddRange(next.Channels
            .Where(c => c.Value.Leader != State.Channels[c.Key].Leader)
            .Select(c => new ChangeOfLeader(Now, c.Key, State.Channels[c.Key].Leader, c.Value.Leader)));
        State = next;
    }

    private sealed class Node(string id)
    {
        public string Id { get; } = id;

        public Trouble? Trouble { get; set; }

        public Uri Address { get; } = new($"http://{id}");

        public int Starts { get; set; }

        public string Process => $"{Id}-{Starts}";

        public long Incarnation { get; set; } = 1;

        public ClusterState? Known { get; set; }

        public FailureDetector? Detector { get; set; }

        public TimeSpan NextBeat { get; set; }

        public TimeSpan NextLook { get; set; }

        public TimeSpan NextSuspicion { get; set; }
    }
}
