using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Restore;

namespace Baton.Core.Metadata;

/// <summary>Which topics the members of groups read.</summary>
public static class Subscribers
{
    /// <summary>The groups whose members may have positions in another topic with the name that a restored one takes.</summary>
    public static IEnumerable<ConsumerGroup> OfReplacedTopics(MetadataState state, IEnumerable<MetadataCommand> commands)
    {
        var names = commands.OfType<RestoreTopic>().Where(c => Replaces(state, c)).Select(c => c.Target())
            .ToHashSet(StringComparer.Ordinal);
        return names.Count == 0 ? [] : state.Groups.Values.Where(g => g is { Membership: not null, Members.IsEmpty: false }
            && names.Overlaps(SubscriptionOf(g)?.Select(KafkaNames.TopicOf) ?? g.Offsets.Keys));
    }

    /// <summary>The ids of the groups whose members subscribe to a topic, by its name in the metadata.</summary>
    internal static ILookup<string, string> ByTopic(MetadataState state) =>
        state.Groups.Values.SelectMany(group => SubscriptionOf(group) ?? [], (group, name) => (group.GroupId, Name: name))
            .ToLookup(entry => KafkaNames.TopicOf(entry.Name), entry => entry.GroupId, StringComparer.Ordinal);

    /// <summary>Kafka names, by the stored members. Null without members, or if they do not say what they read.</summary>
    internal static IEnumerable<string>? SubscriptionOf(ConsumerGroup group)
    {
        if (group.Modern is { Members.IsEmpty: false } modern)
        {
            return modern.Topics.Values.Union(modern.Subscriptions.Values.SelectMany(s => s.Names), StringComparer.Ordinal);
        }

        if (group.Membership is not { ProtocolType: ModernGroup.Type, Members.Count: > 0 } classic)
        {
            return null;
        }

        var all = new HashSet<string>(StringComparer.Ordinal);
        foreach (var member in classic.Expand().Members)
        {
            var metadata = member.Protocols.FirstOrDefault(p => p.Name == classic.Protocol)?.Metadata;
            if (ConsumerProtocol.ReadTopics(metadata) is not { } topics)
            {
                return null;
            }

            all.UnionWith(topics);
        }

        return all;
    }

    // An earlier request may have deleted the other topic. A request that deletes the restored topic itself renames it.
    private static bool Replaces(MetadataState state, RestoreTopic restore) =>
        state.Restorable.Find(restore.TopicId) is { } kept
            ? kept.Name == restore.Name && (state.Topics.ContainsKey(restore.Target())
                || (state.Deleted.TryGetValue(restore.Target(), out var last) && last.Lsn != kept.DeletedLsn))
            : state.Topics.GetValueOrDefault(restore.Name)?.TopicId == restore.TopicId && restore.Name != restore.Target();
}
