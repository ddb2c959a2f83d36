using Baton.Core.Metadata;

namespace Baton.Core.Coordination.Groups;

/// <content>What the coordinator reads from the subscriptions and assignments of consumers.</content>
public sealed partial class GroupCoordination
{
    private const string ConsumerType = "consumer";

    /// <summary>How many partitions a topic has, by Kafka's name.</summary>
    public Func<string, int> PartitionsOf { get; set; } = _ => 0;

    /// <summary>Whether OffsetDelete may delete any offset. Only consumers say which topics they use.</summary>
    public GroupError CheckOffsetDelete() =>
        State == GroupState.Empty || ProtocolType == ConsumerType ? GroupError.None : GroupError.NonEmptyGroup;

    /// <summary>The topics that members subscribe to. Null before the first generation, or if a subscription is unreadable.</summary>
    public IReadOnlySet<string>? SubscribedTopics()
    {
        if (Generation == 0 && State != GroupState.Empty)
        {
            return null;
        }

        var all = new HashSet<string>(StringComparer.Ordinal);
        foreach (var member in _members.Values)
        {
            // A member may have joined with other protocols than the one that the last generation selected.
            var protocol = member.Join.Protocols.FirstOrDefault(p => p.Name == Protocol) ?? member.Join.Protocols[0];
            if (ConsumerProtocol.ReadTopics(protocol.Metadata) is not { } topics)
            {
                return null;
            }

            all.UnionWith(topics);
        }

        return all;
    }

    // The rest of a subscription changes with every restart: it has the owned partitions and the generation.
    private bool HasOtherTopics(Member former, Member member) =>
        ProtocolType == ConsumerType
        && ConsumerProtocol.ReadTopics(former.MetadataOf(Protocol)) is { } before
        && ConsumerProtocol.ReadTopics(member.MetadataOf(Protocol)) is { } after
        && !before.SetEquals(after);

    // Only the leader watches for new partitions. After a restart it takes those that it finds for assigned.
    private bool HasUnassignedPartitions()
    {
        if (ProtocolType != ConsumerType || SubscribedTopics() is not { } topics)
        {
            return false;
        }

        var highest = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var member in _members.Values)
        {
            if (ConsumerProtocol.ReadAssignment(member.Assignment) is not { } assignment)
            {
                return false;
            }

            foreach (var (topic, partitions) in assignment.Partitions)
            {
                highest[topic] = partitions.Append(highest.GetValueOrDefault(topic, -1)).Max();
            }
        }

        return topics.Any(topic => highest.GetValueOrDefault(topic, -1) < PartitionsOf(topic) - 1);
    }
}
