using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Baton.Core.Coordination.Groups;

namespace Baton.Core.Coordination.ModernGroups;

/// <summary>
/// The members of a group that uses Kafka's consumer protocol (KIP-848), as the metadata stores them. Kafka's coordinator calls such a
/// group modern, as opposed to classic. <see cref="Reconciler"/> changes it.
/// </summary>
public sealed record ModernGroup
{
    /// <summary>The protocol type and the group type that clients are told.</summary>
    public const string Type = "consumer";

    /// <summary>Far more changes than a secondary can have missed.</summary>
    private const int EpochsPerPromotion = 1_000_000;

    /// <summary>A group that never had members.</summary>
    public static ModernGroup Empty { get; } = new();

    /// <summary>Rises with each new target assignment, and whenever a member gains or releases partitions.</summary>
    public int Epoch { get; init; }

    /// <summary>The assignor that computed the <see cref="Targets"/>.</summary>
    public string Assignor { get; init; } = UniformAssignor.Name;

    /// <summary>The members by id.</summary>
    public ImmutableSortedDictionary<string, ModernMember> Members { get; init; } = Table<ModernMember>();

    /// <summary>What each member is to own. A member without an entry gets nothing.</summary>
    public ImmutableSortedDictionary<string, IReadOnlyList<TopicAssignment>> Targets { get; init; } =
        Table<IReadOnlyList<TopicAssignment>>();

    /// <summary>The distinct subscriptions of the members, by <see cref="Subscription.Key"/>.</summary>
    public ImmutableSortedDictionary<string, Subscription> Subscriptions { get; init; } = Table<Subscription>();

    /// <summary>The Kafka names of the subscribed topics that exist.</summary>
    public ImmutableSortedDictionary<Guid, string> Topics { get; init; } = ImmutableSortedDictionary<Guid, string>.Empty;

    /// <summary>Kafka's name for its state.</summary>
    public string State => Members.IsEmpty ? "Empty" : IsAssigning ? "Assigning" : IsStable ? "Stable" : "Reconciling";

    /// <summary>Its targets are outdated, and wait for <see cref="Reconciler.Assign"/>.</summary>
    public bool IsAssigning => Subscriptions.Values.Any(s => s.TopicsHash is null);

    /// <summary>Whether the targets are current, and every member owns its own.</summary>
    public bool IsStable => !IsAssigning && Members.Keys.All(IsReconciled);

    /// <summary>Whether it has members, and all use the classic protocol. Such a group is stored as a classic one.</summary>
    public bool IsAllClassic => !Members.IsEmpty && Members.Values.All(m => m.Classic is not null);

    /// <summary>What a member is to own.</summary>
    public IReadOnlyList<TopicAssignment> TargetOf(string memberId) => Targets.GetValueOrDefault(memberId) ?? [];

    /// <summary>Whether a member owns its target and nothing else.</summary>
    public bool IsReconciled(string memberId) => Members[memberId] is { Revoking.Count: 0 } member
        && TopicAssignment.Flatten(member.Assigned).ToHashSet().SetEquals(TopicAssignment.Flatten(TargetOf(memberId)));

    /// <summary>The epoch that a member is told. A reconciled one follows the group's without a write, unless it is classic.</summary>
    public int EpochOf(string memberId) =>
        Members[memberId] is { IsAway: false, Classic: null } && IsReconciled(memberId) ? Epoch : Members[memberId].Epoch;

    /// <summary>The partitions by their topics' names. Those of a deleted topic are left out.</summary>
    public IReadOnlyList<NamedPartitions> NamesOf(IEnumerable<TopicAssignment> partitions) =>
    [
        .. TopicAssignment.Of(TopicAssignment.Flatten(partitions)).Where(t => Topics.ContainsKey(t.TopicId))
            .Select(t => new NamedPartitions(Topics[t.TopicId], t.Partitions)),
    ];

    /// <summary>Of the assignors that all classic members have, the one that most prefer. It needs a classic member.</summary>
    public string ElectClassicProtocol()
    {
        var offers = Members.Values.Select(m => m.Classic?.Protocols).OfType<IReadOnlyList<string>>().ToList();
        var common = offers[0].Where(name => offers.TrueForAll(offer => offer.Contains(name, StringComparer.Ordinal))).ToList();
        return common.MaxBy(name => offers.Count(offer => offer.First(common.Contains) == name))!;
    }

    /// <summary>The id of the static member with <paramref name="instanceId"/>, or null.</summary>
    public string? FindInstance(string instanceId) => Members.FirstOrDefault(m => m.Value.InstanceId == instanceId).Key;

    /// <summary>
    /// Whether offsets may be committed. As in Kafka since KIP-1251, an old epoch is enough for partitions that the member has owned ever
    /// since. So a transaction does not fail because its consumer gained another partition meanwhile.
    /// </summary>
    public GroupError CheckCommit(string memberId, int epoch, IEnumerable<PartitionId> partitions)
    {
        if (!Members.TryGetValue(memberId, out var member))
        {
            return epoch < 0 && Members.IsEmpty ? GroupError.None : GroupError.UnknownMember;
        }

        if (IsCurrent(member, epoch) || (epoch > 0 && epoch < member.Epoch && OwnedSince().IsSupersetOf(partitions)))
        {
            return GroupError.None;
        }

        return member.Classic is null ? GroupError.StaleMemberEpoch : GroupError.IllegalGeneration;

        HashSet<PartitionId> OwnedSince() => [.. TopicAssignment.Flatten(member.Owned().Where(t => t.Since <= epoch))];
    }

    /// <summary>Whether offsets may be fetched. Admin clients and consumers that assign their own partitions send no epoch.</summary>
    public GroupError CheckFetch(string? memberId, int epoch) =>
        epoch < 0 ? GroupError.None
        : memberId is null || !Members.TryGetValue(memberId, out var member) ? GroupError.UnknownMember
        : IsCurrent(member, epoch) ? GroupError.None
        : GroupError.StaleMemberEpoch;

    /// <summary>
    /// The group after a promotion that may have lost changes. Any partition may have moved since, so all members are fenced. They rejoin
    /// under the same ids, and get epochs that the former primary has not given out.
    /// </summary>
    public ModernGroup AfterLossyPromotion() => Empty with { Epoch = Epoch + EpochsPerPromotion };

    private static ImmutableSortedDictionary<string, T> Table<T>() => ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal);

    private bool IsCurrent(ModernMember member, int epoch) =>
        !member.IsAway && epoch >= member.Epoch && epoch <= (member.Classic is null ? Epoch : member.Epoch);
}

/// <summary>A member of a <see cref="ModernGroup"/>.</summary>
/// <param name="ClientId">Its client id when it joined.</param>
/// <param name="ClientHost">Its address when it joined.</param>
/// <param name="Subscription">Its key in <see cref="ModernGroup.Subscriptions"/>.</param>
/// <param name="RebalanceTimeoutMs">How long it may take to revoke partitions.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ModernMember(string ClientId, string ClientHost, string Subscription, int RebalanceTimeoutMs)
{
    /// <summary>The instance id of a static member.</summary>
    public string? InstanceId { get; init; }

    /// <summary>Its rack. It is only shown.</summary>
    public string? RackId { get; init; }

    /// <summary>The assignor that it prefers.</summary>
    public string? Assignor { get; init; }

    /// <summary>Set if it uses the classic protocol.</summary>
    public ClassicMember? Classic { get; init; }

    /// <summary>The group's epoch when it last gained or released partitions; −2 while it is away.</summary>
    public int Epoch { get; init; }

    /// <summary>The epoch that it sent before that. It sends it again if the response was lost.</summary>
    public int PreviousEpoch { get; init; }

    /// <summary>The partitions that it may use.</summary>
    public IReadOnlyList<TopicAssignment> Assigned { get; init; } = [];

    /// <summary>The partitions that it was told to give up, and still owns.</summary>
    public IReadOnlyList<TopicAssignment> Revoking { get; init; } = [];

    /// <summary>A static member that has left. Its partitions wait for it until its session expires.</summary>
    [JsonIgnore]
    public bool IsAway => Epoch == MemberHeartbeat.LeaveStatic;

    /// <summary>The partitions that no other member may get.</summary>
    public IEnumerable<TopicAssignment> Owned() => Assigned.Concat(Revoking);
}
