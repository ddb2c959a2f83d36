namespace Baton.Core.Coordination.ModernGroups;

/// <summary>
/// Kafka's <c>uniform</c>: sticky and balanced. Members keep what they can, and free partitions go to the least loaded subscriber. Then
/// partitions move until no member can pass one, directly or through others, to a member that has two fewer. With equal subscriptions
/// that is the fewest moves. With different ones it is the most even distribution that they allow.
/// </summary>
public sealed class UniformAssignor
{
    /// <summary>Its name in <c>group.remote.assignor</c>.</summary>
    public const string Name = "uniform";

    private readonly TopicSubscribers _subscribers;
    private readonly List<List<PartitionId>> _targets;

    /// <summary>Members whose load may still change.</summary>
    private readonly HashSet<int> _open;

    // Members give up partitions from the end of their lists: new ones first, and then the highest of each topic in turn.
    private UniformAssignor(IReadOnlyList<AssignorMember> members)
    {
        var taken = new HashSet<PartitionId>();
        _subscribers = new(members);
        _open = [.. Enumerable.Range(0, members.Count)];
        _targets = [.. members.Select(m => m.Previous.Where(p => m.Topics.Contains(p) && taken.Add(p)).OrderBy(p => p.Index).ToList())];
        foreach (var topic in _subscribers.Topics)
        {
            PriorityQueue<int, (int Load, int Member)>? byLoad = null;
            foreach (var free in Enumerable.Range(0, topic.Partitions).Select(p => new PartitionId(topic.Id, p)).Where(taken.Add))
            {
                byLoad ??= new(_subscribers.Of(topic.Id).SelectMany(same => same).Select(m => (m, (Load(m), m))));
                var member = byLoad.Peek();
                _targets[member].Add(free);
                byLoad.DequeueEnqueue(member, (Load(member), member));
            }
        }
    }

    /// <summary>The partitions of each member.</summary>
    public static IReadOnlyList<List<PartitionId>> Assign(IReadOnlyList<AssignorMember> members)
    {
        var assignor = new UniformAssignor(members);
        while (assignor._open.Count > 1 && assignor.Step())
        {
            // Each step lowers the sum of the squared loads, or closes a member.
        }

        return assignor._targets;
    }

    private int Load(int member) => _targets[member].Count;

    private bool Step()
    {
        var (donor, lowest) = (_open.MaxBy(Load), _open.Min(Load));
        if (Load(donor) - lowest < 2)
        {
            return false;
        }

        var (receiver, steps) = Search(donor, lowest);
        if (Load(donor) - Load(receiver) < 2)
        {
            // These can pass partitions only to each other, and are even.
            _open.ExceptWith(steps.Keys);
            return true;
        }

        for (var to = receiver; to != donor; to = steps[to].From)
        {
            var (from, position) = steps[to];
            _targets[to].Add(_targets[from][position]);
            _targets[from].RemoveAt(position);
        }

        return true;
    }

    // Breadth first: the least loaded member that the donor can reach, and for each member on the way who would give it which partition.
    private (int Receiver, Dictionary<int, (int From, int Position)> Steps) Search(int donor, int lowest)
    {
        var steps = new Dictionary<int, (int From, int Position)> { [donor] = default };
        var (queue, topics, subscriptions, best) = (new Queue<int>([donor]), new HashSet<Guid>(), new HashSet<int[]>(), donor);
        while (Load(best) > lowest && queue.TryDequeue(out var from))
        {
            for (var position = Load(from) - 1; position >= 0 && Load(best) > lowest; position--)
            {
                var topicId = _targets[from][position].TopicId;
                foreach (var to in topics.Add(topicId) ? _subscribers.Of(topicId).Where(subscriptions.Add).SelectMany(same => same) : [])
                {
                    if (_open.Contains(to) && steps.TryAdd(to, (from, position)))
                    {
                        queue.Enqueue(to);
                        best = Load(to) < Load(best) ? to : best;
                    }
                }
            }
        }

        return (best, steps);
    }
}
