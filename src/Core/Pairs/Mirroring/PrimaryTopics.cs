namespace Baton.Core.Pairs.Mirroring;

/// <summary><c>GET /mirror/topics</c> and <c>GET /metadata/primary-topics</c>: topics as the primary has them now.</summary>
/// <param name="Topics">Those of the requested topics that exist, whether or not they are mirrored.</param>
public sealed record PrimaryTopics(IReadOnlyList<TopicOutline> Topics);

/// <summary>What Kafka's Metadata says of a topic, apart from its brokers.</summary>
/// <param name="Name">The Kafka name.</param>
/// <param name="Id">Its Kafka id.</param>
/// <param name="Partitions">The partition count.</param>
/// <param name="ReplicationFactor">The replicas of each partition in one cluster.</param>
public sealed record TopicOutline(string Name, Guid Id, int Partitions, int ReplicationFactor);
