using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>
/// Changes the protocol of a group that has members. The first member of the consumer protocol upgrades a classic group, and the last one
/// downgrades it when it goes. Members keep their ids, generations and partitions, so they need not notice either.
/// </summary>
/// <remarks>
/// A conversion is one append, together with the change that causes it. So a crash leaves the whole group in one of the two forms.
/// <para>
/// An upgrade fails with GROUP_ID_NOT_FOUND if the protocol type is not <c>consumer</c>, or if an assignment is malformed or has user data.
/// A downgrade rebuilds subscriptions without user data, and members' last epochs stay valid until its rebalance.
/// </para>
/// </remarks>
public static class GroupConversion
{
    /// <summary>librdkafka copies a member's user data into its assignment, and this assignor has some. Nobody reads the copy.</summary>
    private const string AssignorThatEchoes = "cooperative-sticky";

    /// <summary>The classic group as one of the consumer protocol; or else the reason, as a clause.</summary>
    /// <param name="classic">The members that the classic coordinator has now, with their last assignments.</param>
    /// <param name="isStable">No rebalance is running.</param>
    /// <param name="catalog">The topics.</param>
    public static (ModernGroup? Group, string? Refusal) Upgrade(GroupMembership classic, bool isStable, TopicCatalog catalog)
    {
        if (classic.Members.Count > 0 && classic.ProtocolType != ModernGroup.Type)
        {
            return (null, $"its protocol type is '{Runtime.Text.Names.Shown(classic.ProtocolType)}', not '{ModernGroup.Type}'");
        }

        var group = ModernGroup.Empty with { Epoch = classic.Generation };
        foreach (var member in classic.Members)
        {
            var protocol = member.Protocols.FirstOrDefault(p => p.Name == classic.Protocol) ?? member.Protocols[0];
            if (ConsumerProtocol.ReadSubscription(protocol.Metadata) is not { } subscription
                || ConsumerProtocol.ReadAssignment(member.Assignment) is not { } assignment)
            {
                return (null, $"the subscription or assignment of client '{Runtime.Text.Names.Shown(member.ClientId)}' is malformed");
            }

            if (assignment.HasUserData && classic.Protocol != AssignorThatEchoes)
            {
                return (null, $"its custom assignor '{Runtime.Text.Names.Shown(protocol.Name)}' sends user data, which would be lost");
            }

            group = With(group, member, subscription, catalog.IdsOf(assignment.Partitions), catalog);
        }

        var computed = TargetAssignment.Compute(group, catalog);
        return (isStable && IsComplete(group, computed, catalog) ? computed with { Targets = group.Targets } : computed, null);
    }

    /// <summary>The classic group of members that all use the classic protocol.</summary>
    /// <param name="group">The group.</param>
    /// <param name="leader">Its leader. Without one it rebalances when it is loaded, also by a later coordinator.</param>
    public static GroupMembership Downgrade(ModernGroup group, string? leader) =>
        new(group.Epoch, ModernGroup.Type, group.ElectClassicProtocol(), leader, [.. group.Members.Keys.Select(id => Kept(group, id))]);

    /// <summary>The commands that store <paramref name="next"/>, in the form that its members need.</summary>
    /// <param name="state">The metadata.</param>
    /// <param name="name">The group's Kafka name.</param>
    /// <param name="next">The group's next state.</param>
    /// <param name="leader">See <see cref="Downgrade"/>.</param>
    public static IReadOnlyList<MetadataCommand> Commands(MetadataState state, string name, ModernGroup next, string? leader = null)
    {
        var groupId = KafkaNames.GroupOf(name);
        var emptied = new UpdateConsumerGroup(groupId, GroupState.Empty, Members: []);
        if (next.IsAllClassic)
        {
            return [emptied, new SetGroupMembership(groupId, name, Downgrade(next, leader).CompressIfLarge())];
        }

        var commands = IdleState.Dated(state, groupId, name, next);
        return state.Groups.GetValueOrDefault(groupId) is { Modern: null, Members.IsEmpty: false } ? [emptied, .. commands] : commands;
    }

    private static ModernGroup With(
        ModernGroup group, KeptMember kept, ClassicSubscription subscribed, IReadOnlySet<PartitionId> assigned, TopicCatalog catalog)
    {
        var subscription = new Subscription([.. subscribed.Topics.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)]);
        var (key, epoch) = (subscription.Key(), kept.FormerGeneration ?? group.Epoch);
        var member = new ModernMember(
            MemberHeartbeat.Shortened(kept.ClientId), MemberHeartbeat.Shortened(kept.ClientHost), key, (int)kept.RebalanceTimeoutMs)
        {
            InstanceId = kept.InstanceId,
            RackId = subscribed.RackId,
            Epoch = epoch,
            PreviousEpoch = epoch,
            Assigned = TopicAssignment.Of(assigned, epoch),

            // A cooperative member reads what its last assignment took away until it has joined again.
            Revoking = TopicAssignment.Of(catalog.IdsOf(subscribed.Owned).Except(assigned), epoch),
            Classic = new((int)kept.SessionTimeoutMs, [.. kept.Protocols.Select(p => p.Name)], subscribed.Version),
        };
        return group with
        {
            Members = group.Members.SetItem(kept.MemberId, member),
            Targets = group.Targets.SetItem(kept.MemberId, TopicAssignment.Of(assigned)),
            Subscriptions = group.Subscriptions.SetItem(key, subscription),
        };
    }

    // Whether the classic assignor gave every partition to exactly one of its subscribers. Then no partition needs to move.
    private static bool IsComplete(ModernGroup group, ModernGroup computed, TopicCatalog catalog)
    {
        var unassigned = TopicAssignment.Flatten(computed.Targets.Values.SelectMany(target => target)).ToHashSet();
        foreach (var member in group.Members.Values)
        {
            var topics = catalog.Resolve(member.Subscription, group.Subscriptions[member.Subscription]);
            if (!TopicAssignment.Flatten(member.Assigned).All(p => topics.Contains(p) && unassigned.Remove(p)))
            {
                return false;
            }
        }

        return unassigned.Count == 0;
    }

    private static KeptMember Kept(ModernGroup group, string id)
    {
        var member = group.Members[id];
        var classic = member.Classic!;
        var (topics, owned) = (group.Subscriptions[member.Subscription].Names, group.NamesOf(member.Owned()));
        var metadata = ConsumerProtocol.WriteSubscription(new(classic.Version, topics, owned, member.Epoch, member.RackId));
        return new(
            id,
            member.InstanceId,
            member.ClientId,
            member.ClientHost,
            classic.SessionTimeoutMs,
            member.RebalanceTimeoutMs,
            [.. classic.Protocols.Select(name => new KeptProtocol(name, metadata))],
            ConsumerProtocol.WriteAssignment(classic.Version, group.NamesOf(member.Assigned)))
        {
            FormerGeneration = member.Epoch == group.Epoch ? null : member.Epoch,
        };
    }
}
