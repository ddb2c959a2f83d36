using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;

namespace Baton.Core.Tests.Coordination.ModernGroups;

/// <summary>One request of a consumer. The network may deliver it several times.</summary>
internal sealed class ModelCall(ModelConsumer sender, MemberHeartbeat request)
{
    public ModelConsumer Sender => sender;

    public MemberHeartbeat Request => request;

    public int Deliveries { get; set; }
}

/// <summary>A consumer process as Java's and librdkafka's behave: one request at a time, with only the fields that have changed.</summary>
internal sealed class ModelConsumer(string id, string? instanceId, string? assignor)
{
    private const string Pattern = "[bc]";

    private string[] _names = [];
    private bool _hasPattern;
    private bool _hasNewSubscription;
    private bool _mustAcknowledge;
    private HashSet<PartitionId> _told = [];

    public string Id => id;

    public int Epoch { get; private set; }

    /// <summary>The partitions that it reads. It takes new ones at once, and gives others up in <see cref="Revoke"/>.</summary>
    public HashSet<PartitionId> Owned { get; } = [];

    /// <summary>For each partition that it has given up, the last epoch under which it read it.</summary>
    public Dictionary<PartitionId, int> Former { get; } = [];

    public ModelCall? Pending { get; private set; }

    public bool HasStopped { get; private set; }

    /// <summary>Since its last join, something has happened for which the coordinator may take its partitions away.</summary>
    public bool MayBeFenced { get; set; }

    public void Subscribe(Random random, string[] topics) =>
        (_names, _hasPattern, _hasNewSubscription) = ([.. topics.Where(_ => random.Next(4) > 0)], random.Next(4) == 0, true);

    public IEnumerable<PartitionId> Wanted(IEnumerable<CatalogTopic> topics) => topics
        .Where(t => _names.Contains(t.Name) || (_hasPattern && Pattern.Contains(t.Name, StringComparison.Ordinal)))
        .SelectMany(t => Enumerable.Range(0, t.Partitions).Select(p => new PartitionId(t.Id, p)));

    /// <summary>The next request. A full one follows a timeout, and replaces the pending one.</summary>
    public ModelCall Send(bool isFull)
    {
        isFull |= Epoch == MemberHeartbeat.Join;
        MayBeFenced &= Epoch != MemberHeartbeat.Join;
        var acknowledges = _mustAcknowledge && Owned.SetEquals(_told);
        var request = new MemberHeartbeat(id, Epoch)
        {
            InstanceId = instanceId,
            RebalanceTimeoutMs = isFull ? 10_000 : null,
            Assignor = isFull ? assignor : null,
            Names = isFull || _hasNewSubscription ? _names : null,
            Pattern = isFull || _hasNewSubscription ? (_hasPattern ? Pattern : "") : null,
            Owned = isFull || acknowledges ? Owned.ToHashSet() : null,
        };
        (_hasNewSubscription, _mustAcknowledge) = (false, _mustAcknowledge && !acknowledges);
        return Pending = new(this, request);
    }

    /// <summary>It gives up everything, and does not wait for the response.</summary>
    public ModelCall Leave(bool rejoins)
    {
        Reset();
        HasStopped = !rejoins;
        return new(this, new(id, instanceId is null ? MemberHeartbeat.Leave : MemberHeartbeat.LeaveStatic) { InstanceId = instanceId });
    }

    public void Receive(ModelCall call, HeartbeatResult result)
    {
        if (call != Pending)
        {
            return;
        }

        Pending = null;
        if (result.Error != GroupError.None)
        {
            Reset();
            HasStopped = result.Error is not (GroupError.UnknownMember or GroupError.FencedMemberEpoch);
            return;
        }

        Epoch = result.Epoch;
        if (result.Assignment is { } assignment && !_told.SetEquals(TopicAssignment.Flatten(assignment)))
        {
            (_told, _mustAcknowledge) = ([.. TopicAssignment.Flatten(assignment)], true);
            Owned.UnionWith(_told);
        }
    }

    /// <summary>Gives up what it was told to. Returns how many partitions that were.</summary>
    public int Revoke()
    {
        var revoked = Owned.Except(_told).ToList();
        revoked.ForEach(partition => Former[partition] = Epoch);
        Owned.ExceptWith(revoked);
        return revoked.Count;
    }

    private void Reset()
    {
        _told = [];
        Revoke();
        (Epoch, Pending) = (MemberHeartbeat.Join, null);
    }
}
