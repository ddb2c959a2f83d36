using System.Collections.Immutable;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>A member as an assignor sees it.</summary>
/// <param name="Topics">The topics that it subscribes to. Members with equal subscriptions share the object.</param>
/// <param name="Previous">Its previous target.</param>
public sealed record AssignorMember(SubscribedTopics Topics, IEnumerable<PartitionId> Previous);

/// <summary>Computes what each member of a group is to own.</summary>
internal static class TargetAssignment
{
    /// <summary>The group with targets for its present members and topics. Entries that do not change stay the same objects.</summary>
    public static ModernGroup Compute(ModernGroup group, TopicCatalog catalog)
    {
        var resolved = group.Members.Values.Select(m => m.Subscription).Distinct(StringComparer.Ordinal)
            .ToDictionary(key => key, key => catalog.Resolve(key, group.Subscriptions[key]), StringComparer.Ordinal);

        // Static members keep their place in this order through a restart, and so their ranges.
        var members = group.Members.OrderBy(m => m.Value.InstanceId is null)
            .ThenBy(m => m.Value.InstanceId ?? m.Key, StringComparer.Ordinal).ToList();
        var inputs = members.ConvertAll(
            m => new AssignorMember(resolved[m.Value.Subscription], TopicAssignment.Flatten(group.TargetOf(m.Key))));
        var assignor = Elect(group);
        var targets = assignor == RangeAssignor.Name ? RangeAssignor.Assign(inputs) : UniformAssignor.Assign(inputs);
        return group with
        {
            Assignor = assignor,
            Targets = Table(group.Targets, members.Select((m, i) => KeyValuePair.Create(m.Key, TargetOf(m.Key, targets[i])))),
            Subscriptions = Table(group.Subscriptions, resolved.Select(s => KeyValuePair.Create(s.Key, Resolved(s.Key, s.Value.Hash)))),
            Topics = Table(
                group.Topics,
                resolved.Values.SelectMany(s => s.Topics).DistinctBy(t => t.Id).Select(t => KeyValuePair.Create(t.Id, t.Name))),
        };

        IReadOnlyList<TopicAssignment> TargetOf(string memberId, List<PartitionId> target) =>
            target.ToHashSet().SetEquals(TopicAssignment.Flatten(group.TargetOf(memberId)))
                ? group.TargetOf(memberId)
                : TopicAssignment.Of(target);

        Subscription Resolved(string key, string hash) =>
            group.Subscriptions[key] is var known && known.TopicsHash == hash ? known : known with { TopicsHash = hash };
    }

    private static string Elect(ModernGroup group) =>
        group.Members.Values.Sum(m => m.Assignor switch { RangeAssignor.Name => 1, UniformAssignor.Name => -1, _ => 0 }) > 0
            ? RangeAssignor.Name
            : UniformAssignor.Name;

    private static ImmutableSortedDictionary<TKey, T> Table<TKey, T>(
        ImmutableSortedDictionary<TKey, T> like, IEnumerable<KeyValuePair<TKey, T>> entries)
        where TKey : notnull => ImmutableSortedDictionary.CreateRange(like.KeyComparer, entries);
}
