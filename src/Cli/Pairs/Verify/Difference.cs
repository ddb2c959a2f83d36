namespace Baton.Cli.Pairs.Verify;

/// <summary>What differs between two clusters.</summary>
internal enum DifferenceKind
{
    /// <summary>Only one has the topic.</summary>
    Topic,

    /// <summary>Both have a topic of the name, but neither is a copy of the other.</summary>
    Identity,

    /// <summary>The number of partitions, or only one has a partition's channel.</summary>
    Partitions,

    /// <summary>One config of a topic.</summary>
    Config,

    /// <summary>The log start offset.</summary>
    StartOffset,

    /// <summary>The log end offset.</summary>
    EndOffset,

    /// <summary>Records at offsets that both have.</summary>
    Records,

    /// <summary>A group's committed offset.</summary>
    CommittedOffset,

    /// <summary>A user, or its password.</summary>
    User,

    /// <summary>Only one has an ACL.</summary>
    Acl,

    /// <summary>A secondary has records that its consistent cut lacks.</summary>
    Cut,

    /// <summary>Only one has a quota, or its rates differ.</summary>
    Quota,
}

/// <summary>One difference.</summary>
/// <param name="Kind">What differs.</param>
/// <param name="Topic">The topic, as Kafka clients call it; null for a user or an ACL.</param>
/// <param name="Partition">The partition; null for the topic as a whole.</param>
/// <param name="Detail">What each cluster has, for people.</param>
internal sealed record Difference(DifferenceKind Kind, string? Topic, int? Partition, string Detail)
{
    /// <summary>The first offset of the range that differs.</summary>
    public long? FirstOffset { get; init; }

    /// <summary>Its last.</summary>
    public long? LastOffset { get; init; }

    /// <summary>The config that differs.</summary>
    public string? Config { get; init; }

    /// <summary>The group whose offset differs.</summary>
    public string? Group { get; init; }

    /// <summary>The user who differs, or whose ACL does.</summary>
    public string? User { get; init; }
}

/// <summary>The result for two clusters.</summary>
/// <param name="Clusters">Their names.</param>
/// <param name="Topics">Topics that both have, and that were compared.</param>
/// <param name="Partitions">Partitions that were compared.</param>
/// <param name="Groups">Groups with committed offsets on those.</param>
/// <param name="Records">Records that were found equal. A Kafka batch is one, unless it is compacted.</param>
/// <param name="Differences">Every difference.</param>
/// <param name="NotCompared">What was left out, and why.</param>
internal sealed record Comparison(
    IReadOnlyList<string> Clusters,
    int Topics,
    int Partitions,
    int Groups,
    long Records,
    IReadOnlyList<Difference> Differences,
    IReadOnlyList<string> NotCompared);

/// <summary>What <c>verify --json</c> prints.</summary>
internal sealed record Verification(bool Equal, IReadOnlyList<Comparison> Comparisons);
