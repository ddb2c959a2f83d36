using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Pairs.Roles.PairRole;

namespace Baton.Core.Pairs.Roles;

/// <summary>
/// Who may change mirrored topics, consumer groups and users on a cluster.
/// <para>
/// A superseded cluster's offsets are out of date, and its users' rights may have been revoked. Until it has its successor's metadata, or
/// is promoted or detached, OffsetFetch gets NOT_COORDINATOR. A named user gets 409 over HTTP, and over Kafka only the login and metadata,
/// so that the client finds the successor. The superuser can still read over HTTP, for salvage.
/// </para>
/// </summary>
public static class MirrorAccess
{
    /// <summary>
    /// Null where clients may write. Unavailable means that the role is changing and the write should be retried here. A replicate
    /// violation names the primary to go to.
    /// </summary>
    /// <param name="role">The role that the node has heard.</param>
    /// <param name="state">What it has of the metadata.</param>
    public static ApiError? CheckWrite(PairRole? role, MirrorState? state) => role switch
    {
        Replaced { Notice: null } replaced => ToPrimary(replaced.Successor.ClusterId, "was promoted in place of this one"),
        Replaced { Notice: { } notice } => ReplicateAdmission.Refusal(notice) with { Primary = notice.By },

        // After a switchover, clients are held until the successor has served this cluster. Before that, it would send them back.
        Secondary { Basis.Origin: RoleOrigin.Switchover } when state is { IsCopy: false } => Changing,
        Secondary secondary => ToPrimary(secondary.Source.ClusterId, "is the primary"),
        ReadOnlyCopy copy => ToFormerPrimary(copy),
        HandingOver paused => Paused(paused.Successor),
        { Basis: { IsRedacted: false } basis } when state?.IsCopy != true && (state?.Version ?? 0) == basis.PrimarySince => null,
        _ => Changing,
    };

    /// <summary>
    /// The new primary of a former primary that is its secondary now, and has none of its metadata yet; null on any other cluster. Until
    /// then the users and offsets here are out of date, and any partition may end with records that the new primary lacks. A promotion ends
    /// that too. It does not apply after a switchover, or to a detached cluster, whose data is its own.
    /// </summary>
    public static string? AwaitedSuccessor(PairRole? role, MirrorState? state) =>
        role is Secondary { Basis.Origin: RoleOrigin.Attach } secondary && state is { Slots.Count: > 1 }
        && (!state.IsCopy || state.Version < role.Basis.PrimarySince)
            ? secondary.Source.ClusterId
            : null;

    /// <summary>Whether <paramref name="secondary"/> may fetch: the role and the metadata both make this cluster its primary.</summary>
    public static bool Serves(PairRole? role, MirrorState? state, string secondary) =>
        role is not (null or Secondary) && role.Peer(secondary) is not null
        && state is { IsCopy: false } && (state.Version, state.Topics) == (role.Basis.PrimarySince, role.Topics)
        && state.BrokerIdOf(secondary) is not null;

    /// <summary>Null unless the cluster has left its pair or has not joined it yet. It then takes no client's write at all.</summary>
    public static ApiError? CheckMembership(ReplicateStanding? standing) => standing switch
    {
        { Role: ReadOnlyCopy copy } => ToFormerPrimary(copy),
        { AwaitsAttach: true } => NotAttached,
        _ => null,
    };

    /// <summary>The error of a cluster that <see cref="ReplicateStanding.AwaitsAttach"/>.</summary>
    public static ApiError NotAttached { get; } = ApiError.ReplicateViolation(
        "This cluster belongs to a pair and is not attached, so it takes no writes. "
        + "Run `baton attach`, or `baton detach` to use it alone.");

    /// <summary>
    /// Whether a cluster serves OffsetFetch although it rejects commits. A copy's offsets may be older than those that a consumer has seen.
    /// So the consumer is sent to the primary, if its address is known.
    /// </summary>
    public static bool ServesOffsets(PairRole? role, MirrorState? state) =>
        state is { IsCopy: true } && role?.CopiedPrimary is { } primary ? primary.Kafka is null : role?.Handover is not null;

    /// <summary>The error while a node does not know the role of its cluster.</summary>
    public static ApiError Changing { get; } =
        new(ApiErrorCode.Unavailable, "The role of this cluster's topics is changing, or this node has not read it yet.");

    /// <summary>The error for a request that only a secondary passes on.</summary>
    public static ApiError NotSecondary { get; } = new(ApiErrorCode.Conflict, "this cluster is not a secondary")
    {
        Reason = new(ErrorReason.NotSecondary),
    };

    /// <summary>The error for a write during a switchover to <paramref name="successor"/>.</summary>
    public static ApiError Paused(string successor) =>
        new(ApiErrorCode.Unavailable, $"Writes are paused for a switchover to cluster {successor}.")
        {
            Reason = new(ErrorReason.WritesPaused) { Cluster = successor },
        };

    /// <summary>The error that sends a client to <paramref name="primary"/>.</summary>
    public static ApiError ToPrimary(string primary, string why) =>
        ApiError.ReplicateViolation($"Cluster {primary} {why}: topics, groups and users are changed there.") with { Primary = primary };

    /// <summary>Whether <paramref name="command"/> changes something that is mirrored under <paramref name="topics"/>.</summary>
    public static bool ChangesMirrored(MetadataCommand command, MetadataState state, TopicFilter topics)
    {
        ArgumentNullException.ThrowIfNull(topics);
        return command switch
        {
            CommitOffset c => topics.Matches(KafkaNameOf(c.Topic, state)),
            _ when TopicChangedBy(command, state) is { } topic => topics.Matches(topic),
            UpdateGroupConfig => true,
            CreateConsumerGroup or UpdateConsumerGroup or DeleteConsumerGroup or SetGroupMembership or UpdateModernGroup => true,
            _ => command is { ChangesUsers: true } or { ChangesTransactions: true },
        };
    }

    /// <summary>The Kafka name of the topic that <paramref name="command"/> creates, changes or deletes; null if there is none.</summary>
    public static string? TopicChangedBy(MetadataCommand command, MetadataState state) => command switch
    {
        CreateTopic c => c.Config is null ? c.Name : KafkaNames.Of(c.Name, c.Config),
        GrowTopic c => KafkaNameOf(c.Name, state),
        SetReplicationFactor c => KafkaNameOf(c.Name, state),
        DeleteTopic c => KafkaNameOf(c.Name, state),
        SoftDeleteTopic c => TopicChangedBy(c.Removal(), state),
        RestoreTopic c => c.NewName ?? state.Restorable.Find(c.TopicId)?.KafkaName() ?? c.Name,
        UpdateTopicConfig c => KafkaNameOf(c.Name, state),
        _ => null,
    };

    /// <summary>Whether a promotion that lacks <paramref name="command"/> brings back data, a password or a right.</summary>
    public static bool IsRemoval(MetadataCommand command) =>
        command is DeleteTopic or DeleteConsumerGroup or DeleteUser or DeleteAcls or PutUser { MustBeNew: false }
        || (command is CreateAcls created && created.Acls.Any(acl => acl is { Deny: true }));

    /// <summary>Whether it is a client's change of something mirrored, which RPO 0 and the lag limit cover.</summary>
    public static bool IsClientChange(MetadataCommand command, MetadataState state, TopicFilter topics)
    {
        ArgumentNullException.ThrowIfNull(command);

        // The coordinator writes a client's deletion as an internal command.
        var asked = command is SoftDeleteTopic soft ? soft.Removal() : command;
        return !asked.IsInternal && ChangesMirrored(asked, state, topics);
    }

    /// <summary>The epoch in which the partitions of <paramref name="topic"/> are written.</summary>
    public static long EpochOf(TopicState topic, MirrorState? state)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return (state?.Epoch ?? 0) - topic.BaseEpoch;
    }

    private static ApiError ToFormerPrimary(ReadOnlyCopy copy) => ToPrimary(copy.Of.ClusterId, "has detached this one as read-only");

    // A topic that is not here may be on its way from the primary.
    internal static string KafkaNameOf(string name, MetadataState state) =>
        state.Topics.TryGetValue(name, out var topic) ? topic.KafkaName : name;
}
