using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;

namespace Baton.Core.Tests.Coordination.ModernGroups;

/// <summary>The classic protocol's Heartbeat.</summary>
internal sealed record ClassicHeartbeat(string MemberId, string? InstanceId, int Generation);

/// <summary>A consumer process of the classic protocol, as Java's behaves. It has one request in flight at a time.</summary>
internal sealed class ClassicModelConsumer(string? instanceId, bool isCooperative, string[] topics, TopicCatalog catalog)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private HashSet<PartitionId> _told = [];
    private GroupJoined? _joined;
    private bool _mustJoin = true;
    private int _generation = -1;

    public string Id { get; private set; } = "";

    public string? InstanceId => instanceId;

    public IReadOnlyList<string> Topics => topics;

    /// <summary>The partitions that it reads. It takes new ones at once, and gives others up when it joins.</summary>
    public HashSet<PartitionId> Owned { get; } = [];

    public bool HasStopped { get; private set; }

    private string Protocol => isCooperative ? "cooperative-sticky" : "range";

    public object Send()
    {
        if (_joined is not null)
        {
            return new GroupSync(Id, instanceId, _generation, ModernGroup.Type, _joined.Protocol, Assign(_joined.Members ?? []));
        }

        if (!_mustJoin)
        {
            return new ClassicHeartbeat(Id, instanceId, _generation);
        }

        Owned.IntersectWith(isCooperative ? _told : []);
        var metadata = ConsumerProtocol.WriteSubscription(new(3, topics, Named(Owned), _generation));
        return new GroupJoin(Id, instanceId, "client", "host", Timeout, Timeout, ModernGroup.Type, [new(Protocol, metadata)], true);
    }

    public void Receive(object response)
    {
        var error = response switch { GroupJoined j => j.Error, GroupSynced s => s.Error, _ => (GroupError)response };
        _joined = null;
        if (response is GroupJoined { Error: GroupError.None or GroupError.MemberIdRequired } joined)
        {
            Id = joined.MemberId;
            (_generation, _joined) = error == GroupError.None ? (joined.Generation, joined) : (_generation, null);
        }
        else if (response is GroupSynced { Error: GroupError.None } synced)
        {
            _told = [.. catalog.IdsOf(ConsumerProtocol.ReadAssignment(synced.Assignment)!.Partitions)];
            Owned.UnionWith(_told);
            _mustJoin = !Owned.SetEquals(_told);
        }
        else if (error != GroupError.None)
        {
            Fail(error);
        }
    }

    private void Fail(GroupError error)
    {
        _mustJoin = true;
        if (error != GroupError.RebalanceInProgress)
        {
            Owned.Clear();
            (Id, _generation) = (error == GroupError.UnknownMember ? "" : Id, -1);
            HasStopped = error is not (GroupError.UnknownMember or GroupError.IllegalGeneration);
        }
    }

    private static List<NamedPartitions> Named(IEnumerable<PartitionId> partitions) =>
        [.. TopicAssignment.Of(partitions).Select(t => new NamedPartitions(MigrationModel.NameOf(t.TopicId), t.Partitions))];

    // Round robin. A partition that another member still owns is left for the next rebalance.
    private Dictionary<string, ReadOnlyMemory<byte>> Assign(IReadOnlyList<GroupShare> shares)
    {
        var members = shares.OrderBy(m => m.MemberId, StringComparer.Ordinal)
            .Select(m => (m.MemberId, Subscription: ConsumerProtocol.ReadSubscription(m.Metadata)!, Assigned: new List<PartitionId>()))
            .ToList();
        foreach (var topic in members.SelectMany(m => m.Subscription.Topics).Distinct(StringComparer.Ordinal).Select(catalog.Find))
        {
            var subscribers = members.FindAll(m => m.Subscription.Topics.Contains(topic!.Name));
            foreach (var partition in Enumerable.Range(0, topic!.Partitions).Select(index => new PartitionId(topic.Id, index)))
            {
                var next = subscribers[partition.Index % subscribers.Count];
                if (!members.Exists(m => m.MemberId != next.MemberId && catalog.IdsOf(m.Subscription.Owned).Contains(partition)))
                {
                    next.Assigned.Add(partition);
                }
            }
        }

        return members.ToDictionary(
            m => m.MemberId, m => (ReadOnlyMemory<byte>)ConsumerProtocol.WriteAssignment(3, Named(m.Assigned)), StringComparer.Ordinal);
    }
}
