using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Pairs.Roles;

// What clients may change. The node's uptime is compared with the expiry of the promotion check, and with nothing else.
public readonly partial record struct RoleSnapshot
{
    /// <summary>Whether clients may change what is mirrored, in metadata that has <paramref name="state"/>.</summary>
    public WriteDecision CheckWrite(MirrorState? state, TimeSpan uptime)
    {
        if (Standing is not { } standing)
        {
            return new WriteDecision(MirrorAccess.Changing);
        }

        var wantsHeartbeat = standing.Role is not PairRole.Replaced { Notice: not null };
        if ((MirrorAccess.CheckMembership(standing) ?? MirrorAccess.CheckWrite(standing.Role, state)) is { } refusal)
        {
            return new WriteDecision(refusal, wantsHeartbeat);
        }

        if (PromotedUnder(standing) is { } promoted)
        {
            return new WriteDecision(MirrorAccess.ToPrimary(promoted, "was promoted in place of this one"), wantsHeartbeat);
        }

        return IsChecked(uptime) ? WriteDecision.Allowed
            : AwaitsPeer ? new WriteDecision(ReturningPrimary.Refusal)
            : new WriteDecision(MirrorAccess.Changing, wantsHeartbeat);
    }

    /// <summary>
    /// Whether clients may write to the channel at <paramref name="place"/>, whose log is in <paramref name="logEpoch"/>.
    /// </summary>
    public WriteDecision CheckWrite(string channel, ChannelPlace place, long logEpoch, TimeSpan uptime) => place.Kind switch
    {
        ChannelKind.Mirrored => CheckMirroredWrite(place, logEpoch, uptime),
        ChannelKind.Excluded => CheckWrite(Metadata.Mirror, uptime),
        ChannelKind.Retired => new WriteDecision(PartitionRefusals.Retired(channel)),
        ChannelKind.Unknown => new WriteDecision(MirrorAccess.Changing),
        _ => WriteDecision.Allowed,
    };

    /// <summary>Whether clients may write these commands to the metadata <paramref name="head"/>.</summary>
    public WriteDecision CheckCommands(IReadOnlyList<MetadataCommand> commands, MetadataState head, TimeSpan uptime)
    {
        ArgumentNullException.ThrowIfNull(head);
        if (MirrorAccess.CheckMembership(Standing) is { } refusal
            && commands.Any(c => MirrorAccess.IsClientChange(c, head, TopicFilter.All)))
        {
            return new WriteDecision(refusal, WantsHeartbeat: true);
        }

        if (Mirror is { Topics: { } topics } && (ChangesMirrored(commands, head, topics) || commands.Any(AddsPartitions)))
        {
            // A detach ends the wait, and must first end RPO 0 with the fence of SyncState.Commands.
            var decision = CheckWrite(head.Mirror, uptime);
            return decision.Refusal == ReturningPrimary.Refusal && commands is [SetKnownTransactions, SetMirrorState]
                ? WriteDecision.Allowed
                : decision;
        }

        // The metadata's filter binds too. A secondary hears of a narrower filter before its metadata has it, and would take a topic that
        // was created in between for one that the primary has deleted.
        var mayStillMirror = IsAhead(head) || (Mirror is not null && head.Mirror is { IsCopy: true });
        if (mayStillMirror && ChangesMirrored(commands, head, head.Mirror!.Topics))
        {
            return new WriteDecision(MirrorAccess.Changing);
        }

        return WriteDecision.Allowed;
    }

    /// <summary>
    /// Null where a client's first use may create the topic with this Kafka name. A cluster that has taken over from another does not know
    /// which topics the patterns have left there. It would replace one with an empty topic, and nobody would notice.
    /// </summary>
    public ApiError? CheckAutoCreation(string topic)
    {
        var isPrimary = Mirror is PairRole.Primary or PairRole.Promoted;
        if (!isPrimary || Mirror!.Basis.Origin is not (RoleOrigin.Promotion or RoleOrigin.Switchover) || Mirror.Topics!.Matches(topic))
        {
            return null;
        }

        return new ApiError(
            ApiErrorCode.NotFound,
            $"Topic {topic} is not auto-created: the pair's patterns ({Mirror.Topics}) leave it out, so the former primary may have it. "
            + $"To begin a new topic here, run `baton topics create {topic} --cluster {ClusterId}`.");
    }

    /// <summary>Whether consumer groups are coordinated here.</summary>
    public WriteDecision CheckGroups(TimeSpan uptime)
    {
        if (Mirror is null && !IsAhead(Metadata) && Standing is not { AwaitsAttach: true })
        {
            return WriteDecision.Allowed;
        }

        return CheckWrite(Metadata.Mirror, uptime);
    }

    /// <summary>Null unless this cluster is superseded. Its users and ACLs are then out of date, and cannot be changed.</summary>
    public ApiError? CheckUsers()
    {
        if (Mirror is null || SupersededBy is not { } promoted)
        {
            return null;
        }

        return MirrorAccess.ToPrimary(promoted, "was promoted in place of this one, which now serves only the superuser");
    }

    // Any cluster may delete, undelete and configure a topic that is not mirrored: none of that makes it writable.
    private static bool AddsPartitions(MetadataCommand command) => command is CreateTopic or GrowTopic;

    private static bool ChangesMirrored(IReadOnlyList<MetadataCommand> commands, MetadataState head, TopicFilter topics) =>
        commands.Any(c => MirrorAccess.ChangesMirrored(c, head, topics));

    private WriteDecision CheckMirroredWrite(ChannelPlace place, long logEpoch, TimeSpan uptime)
    {
        var decision = CheckWrite(place.State, uptime);
        if (decision.Refusal is null && logEpoch > place.Epoch)
        {
            return new WriteDecision(MirrorAccess.Changing);
        }

        return decision;
    }
}
