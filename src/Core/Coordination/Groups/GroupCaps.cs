using Baton.Core.Metadata;
using Baton.Core.Runtime.Limits;

namespace Baton.Core.Coordination.Groups;

/// <summary>The limits of groups and their offsets.</summary>
public static class GroupCaps
{
    /// <summary>The highest <c>Metadata:GroupMaxSize</c>. The ids of so many members take about half of one metadata write.</summary>
    public const int MaxMembers = 5_000;

    private const string DeleteUnused = "Reuse group ids. Delete unused groups with `baton groups delete`, "
        + "or set Metadata:OffsetsRetentionMinutes to let them expire sooner.";

    /// <summary>Groups of a cluster. <see cref="IdleState"/> says which make room.</summary>
    public static Limit Groups { get; } = new("groups", MetadataLimits.MaxGroups, DeleteUnused);

    /// <summary>Offsets of all groups. <see cref="IdleState"/> says which make room.</summary>
    public static Limit Offsets { get; } = new("offsets", MetadataLimits.MaxOffsets, DeleteUnused);

    /// <summary>Groups that have configs of their own. Configs outlive their group, and are never evicted.</summary>
    public static Limit Configured { get; } =
        new("groups_with_configs", MetadataLimits.MaxConfiguredGroups, "Delete quotas and the configs of groups that are no longer used.");

    /// <summary>Offsets of one group, and of one commit.</summary>
    public static Limit OffsetsPerGroup { get; } =
        new("offsets_per_group", MetadataLimits.MaxOffsetsPerGroup, "Split the topics over several groups.");

    /// <summary>Characters of the metadata of one offset.</summary>
    public static Limit OffsetMetadata { get; } = new("offset_metadata_length", MetadataLimits.MaxNoteLength, "Commit shorter metadata.");

    /// <summary>Characters of the metadata of one commit. The largest group's commit then fits one append, even if escaped.</summary>
    public static Limit CommitMetadata { get; } =
        new("commit_metadata_length", 4_000_000, "Commit shorter metadata, or fewer partitions at once.");

    /// <summary>Bytes of the subscriptions and user data of all members of a group.</summary>
    public static Limit MetadataBytes { get; } =
        new("group_metadata_bytes", 128 * 1024 * 1024, "Configure fewer assignors, or split the topics over several groups.");

    /// <summary>Characters of the topic names in one subscription of the consumer protocol. They fit into one metadata write.</summary>
    public static Limit SubscriptionLength { get; } = new("subscription_length", 500_000, "Subscribe with a pattern.");

    /// <summary>Characters of a subscription's pattern.</summary>
    public static Limit PatternLength { get; } = new("subscription_pattern_length", 4_096, "Use a shorter pattern, or name the topics.");

    /// <summary>A member's session timeout.</summary>
    public static Limit SessionTimeout { get; } =
        new("session_timeout_ms", (long)GroupLimits.MaxSession.TotalMilliseconds, "Lower the consumer's session.timeout.ms.");

    /// <summary>Members of one group, where the setting is <paramref name="max"/>.</summary>
    public static Limit Members(int max) => new("group_members", max, "Run fewer consumers, or raise Metadata:GroupMaxSize.");
}
