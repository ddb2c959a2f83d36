using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;

namespace Baton.Core.Pairs.Protection;

/// <summary>A topic, as Kafka clients call it, and its protection.</summary>
public sealed record ProtectedTopic(string Name, TopicProtection Protection);

/// <summary>How far the promise of the <see cref="SyncTopics"/> holds.</summary>
/// <param name="Patterns">The names and patterns that are chosen for RPO 0.</param>
/// <param name="IsConfirmed">Every secondary has confirmed every pattern.</param>
/// <param name="Topics">The topics that match.</param>
public sealed record SyncTopicsStatus(IReadOnlyList<string> Patterns, bool IsConfirmed, IReadOnlyList<ProtectedTopic> Topics)
{
    /// <summary>The topic in which Confluent's schema registry and Karapace keep their schemas by default.</summary>
    public const string SchemasTopic = "_schemas";

    /// <summary>The same on a secondary whose primary may have gone on without it.</summary>
    public SyncTopicsStatus Unlisted() => new(
        Patterns,
        IsConfirmed: false,
        [.. Topics.Select(t => t.Protection.HasRpoZero() ? t with { Protection = TopicProtection.Unconfirmed } : t)]);

    /// <summary>See <see cref="MirrorStatus.SchemasRisk"/>.</summary>
    internal static TopicProtection? SchemasRisk(PairRole role, MetadataState metadata) => role switch
    {
        _ when role.Peers.Count == 0 || !metadata.Topics.ContainsKey(KafkaNames.TopicOf(SchemasTopic)) => null,
        _ when !role.Topics!.Matches(SchemasTopic) => TopicProtection.NotMirrored,
        _ when role.WantsRpoZero || metadata.Mirror?.SyncTopics?.Matches(SchemasTopic) == true => null,
        _ => TopicProtection.Asynchronous,
    };
}
