using Baton.Core.Metadata;

namespace Baton.Core.Mirror;

/// <summary>What a promotion may do to a topic's acknowledged records.</summary>
public enum TopicProtection
{
    /// <summary>It keeps all.</summary>
    Safe,

    /// <summary>The topic is mirrored without RPO 0.</summary>
    Asynchronous,

    /// <summary>Writes wait, but a secondary is not known to have the earlier ones.</summary>
    Unconfirmed,

    /// <summary>Writes wait, but a secondary was attached without the older records.</summary>
    PartialHistory,

    /// <summary>The mirror's patterns leave the topic out.</summary>
    NotMirrored,

    /// <summary>The cluster has no secondary, so nothing waits.</summary>
    NoSecondary,
}

/// <summary>A topic, as Kafka clients call it, and its protection.</summary>
public sealed record ProtectedTopic(string Name, TopicProtection Protection);

/// <summary>How far the promise of the <see cref="SyncTopics"/> holds.</summary>
/// <param name="Patterns">The chosen names and patterns.</param>
/// <param name="IsConfirmed">Every secondary has confirmed every pattern, which covers the topics that are created later.</param>
/// <param name="Topics">The topics that match.</param>
public sealed record SyncTopicsStatus(IReadOnlyList<string> Patterns, bool IsConfirmed, IReadOnlyList<ProtectedTopic> Topics)
{
    /// <summary>The topic in which Confluent's schema registry and Karapace keep their schemas by default.</summary>
    public const string SchemasTopic = "_schemas";

    /// <summary>The status of a choice.</summary>
    /// <param name="chosen">The choice, in which only what holds now is confirmed.</param>
    /// <param name="role">The cluster's role.</param>
    /// <param name="metadata">Its metadata.</param>
    /// <param name="linksOf">A channel's links to the other clusters; null if its leader has not reported.</param>
    internal static SyncTopicsStatus Of(
        SyncTopics chosen, PairRole role, MetadataState metadata, Func<string, IReadOnlyList<ChannelLink>?> linksOf)
    {
        var topics = from topic in metadata.Topics.Values
                     let name = KafkaNames.Of(topic.Name, topic.Config)
                     where chosen.Matches(name)
                     select new ProtectedTopic(name, ProtectionOf(topic, name));
        return new(chosen.Patterns, chosen.Confirmed.Count == chosen.Patterns.Count, [.. topics]);

        TopicProtection ProtectionOf(TopicState topic, string name)
        {
            var links = Enumerable.Range(0, topic.PartitionCount).Select(p => linksOf(topic.ChannelOf(p))).ToList();
            return role switch
            {
                { Peers.Count: 0 } => TopicProtection.NoSecondary,
                _ when !role.Topics!.Matches(name) => TopicProtection.NotMirrored,
                _ when links.SelectMany(l => l ?? []).Any(l => l.IsPartial) => TopicProtection.PartialHistory,
                _ when links.Contains(null) || !TopicFilter.MatchesAny(chosen.Confirmed, name) => TopicProtection.Unconfirmed,
                _ => TopicProtection.Safe,
            };
        }
    }

    /// <summary>See <see cref="MirrorStatus.SchemasRisk"/>.</summary>
    internal static TopicProtection? SchemasRisk(PairRole role, MetadataState metadata) => role switch
    {
        _ when role.Peers.Count == 0 || !metadata.Topics.ContainsKey(KafkaNames.TopicOf(SchemasTopic)) => null,
        _ when !role.Topics!.Matches(SchemasTopic) => TopicProtection.NotMirrored,
        _ when role.WantsRpoZero || metadata.Mirror?.SyncTopics?.Matches(SchemasTopic) == true => null,
        _ => TopicProtection.Asynchronous,
    };
}
