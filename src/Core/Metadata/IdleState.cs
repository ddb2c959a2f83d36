using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Runtime.Limits;

namespace Baton.Core.Metadata;

/// <summary>A group or a transactional id that nothing uses.</summary>
/// <param name="Name">What clients call it.</param>
/// <param name="Since">Its last use; null for a group without offsets, which has nothing to lose.</param>
/// <param name="Offsets">The committed offsets that go with it.</param>
/// <param name="Delete">The command that deletes it.</param>
public sealed record IdleEntry(string Name, DateTimeOffset? Since, int Offsets, MetadataCommand Delete);

/// <summary>Decides which idle groups and transactional ids expire, and which make room in a full table.</summary>
/// <param name="state">The metadata.</param>
/// <param name="isJoining">Whether a group, by its id, has members that are not in the metadata yet.</param>
public sealed class IdleState(MetadataState state, Func<string, bool> isJoining)
{
    /// <summary>How long a group is idle before its offsets make room, unless a retention is set. It is Kafka's default.</summary>
    public static readonly TimeSpan MinOffsetAge = TimeSpan.FromDays(7);

    /// <summary>A full table evicts one idle entry in this many, so that one scan serves many requests.</summary>
    private const int EvictOneIn = 100;

    /// <summary>The groups of transactions that are not complete.</summary>
    private readonly HashSet<string> _inTransactions =
        new(state.Transactions.ById.Values.SelectMany(t => t.Groups), StringComparer.Ordinal);

    /// <summary>The tables that evict.</summary>
    public static IReadOnlyList<Limit> Tables { get; } = [GroupCaps.Groups, GroupCaps.Offsets, TransactionCaps.Ids];

    private IEnumerable<IdleEntry> Ids => state.Transactions.Producers.Values.Select(Of).OfType<IdleEntry>();

    /// <summary>The entries in one of the <see cref="Tables"/>.</summary>
    public static int Used(MetadataState state, Limit table) =>
        table == GroupCaps.Groups ? state.Groups.Count
        : table == GroupCaps.Offsets ? state.OffsetCount
        : state.Transactions.Producers.Count;

    /// <summary>
    /// The commands that change a group's members. A group is idle since its newest offset, and consumers of a quiet topic may not have
    /// committed for months. So when the last member leaves, one offset is committed again: that dates the group in every version's format.
    /// </summary>
    public static IReadOnlyList<MetadataCommand> Dated(MetadataState state, SetGroupMembership change) =>
        [change, .. change.Membership.Members.Count > 0 ? [] : Recommit(state, change.GroupId)];

    /// <summary>The same for a group of the consumer protocol, whose next state is <paramref name="next"/>.</summary>
    public static IReadOnlyList<MetadataCommand> Dated(MetadataState state, string groupId, string name, ModernGroup next) =>
    [
        .. ModernGroupChange.Between(state.Groups.GetValueOrDefault(groupId)?.Modern, next).Split()
            .Select(part => new UpdateModernGroup(groupId, name, part)),
        .. next.Members.IsEmpty ? Recommit(state, groupId) : [],
    ];

    /// <summary>What to evict, oldest first. Empty if there is room, and null if all that may go would not make enough.</summary>
    /// <param name="table">One of the <see cref="Tables"/>.</param>
    /// <param name="wanted">The groups and offsets to make room for; they stay. Transactional ids come one at a time.</param>
    /// <param name="now">The time.</param>
    /// <param name="minOffsetAge">A group that has been idle for no longer keeps its offsets.</param>
    public IReadOnlyList<IdleEntry>? MakeRoom(Limit table, IReadOnlyList<MetadataCommand> wanted, DateTimeOffset now, TimeSpan minOffsetAge)
    {
        var groups = wanted.Select(GroupOf).OfType<string>().ToHashSet(StringComparer.Ordinal);
        var added = table == GroupCaps.Offsets ? NewOffsets(wanted)
            : table == GroupCaps.Groups ? groups.Count(g => !state.Groups.ContainsKey(g))
            : 1;
        var missing = Used(state, table) + added - table.Max;
        if (missing <= 0)
        {
            return [];
        }

        var idle = Evictable(table, groups, now, minOffsetAge).OrderBy(e => e.Since).ToList();
        var count = 0;
        for (; count < idle.Count && (missing > 0 || count < idle.Count / EvictOneIn); count++)
        {
            missing -= SizeIn(table, idle[count]);
        }

        return missing > 0 ? null : idle[..count];
    }

    /// <summary>The entries in one of the <see cref="Tables"/> that <see cref="MakeRoom"/> would not evict.</summary>
    public int Kept(Limit table, DateTimeOffset now, TimeSpan minOffsetAge) =>
        Used(state, table) - Evictable(table, spared: [with(StringComparer.Ordinal)], now, minOffsetAge).Sum(entry => SizeIn(table, entry));

    /// <summary>The transactional ids that have been idle for longer than <paramref name="expiration"/>.</summary>
    public IEnumerable<IdleEntry> ExpiredIds(DateTimeOffset now, TimeSpan expiration) => Ids.Where(e => now - e.Since > expiration);

    /// <summary>The groups whose offsets have been idle for longer than <paramref name="retention"/>.</summary>
    public IEnumerable<IdleEntry> ExpiredGroups(DateTimeOffset now, TimeSpan retention) =>
        Groups(_ => true).Where(e => now - e.Since > retention);

    /// <summary>
    /// The deletions of offsets in topics that a group has left, and on which it has not committed for <paramref name="retention"/>. As in
    /// Kafka, a group whose members have all gone expires as a whole instead.
    /// </summary>
    /// <param name="groupId">The group.</param>
    /// <param name="subscribed">Returns the Kafka names that its members subscribe to; null if they may read any topic.</param>
    /// <param name="now">The time.</param>
    /// <param name="retention">Kafka's <c>offsets.retention.minutes</c>.</param>
    public IEnumerable<CommitOffset> ExpiredOffsets(
        string groupId, Func<IReadOnlySet<string>?> subscribed, DateTimeOffset now, TimeSpan retention)
    {
        if (state.Groups.GetValueOrDefault(groupId) is not { Membership: { } membership } group
            || (group.Members.IsEmpty && !string.IsNullOrEmpty(membership.ProtocolType)))
        {
            return [];
        }

        var old = group.Offsets.Where(t => t.Value.Values.All(o => now - o.At > retention || IsDeleted(o)))
            .Where(t => !t.Value.Values.All(IsDeleted))
            .ToList();
        if (old.Count == 0 || subscribed() is not { } read)
        {
            return [];
        }

        var pending = state.Transactions.ById.Values.SelectMany(t => t.Offsets).Where(o => o.GroupId == groupId).Select(o => o.Topic);
        return from topic in old.ExceptBy(pending.Concat(read.Select(KafkaNames.TopicOf)), t => t.Key, StringComparer.Ordinal)
               from offset in topic.Value
               where !IsDeleted(offset.Value)
               select OffsetState.Deleted.StoreIn(groupId, topic.Key, offset.Key);

        static bool IsDeleted(GroupOffset offset) => OffsetState.Of(offset).Kind == OffsetKind.Deleted;
    }

    /// <summary>Whether an entry that was chosen on an earlier state has not been used since.</summary>
    public bool IsStillIdle(IdleEntry entry) => entry == entry.Delete switch
    {
        DeleteConsumerGroup c when state.Groups.TryGetValue(c.GroupId, out var group) => Of(group),
        DeleteTransactionalProducer c when state.Transactions.Producers.TryGetValue(c.TransactionalId, out var producer) => Of(producer),
        _ => null,
    };

    private static MetadataCommand[] Recommit(MetadataState state, string groupId)
    {
        if (state.Groups.GetValueOrDefault(groupId) is not { Members.IsEmpty: false, OffsetCount: > 0 } group)
        {
            return [];
        }

        var (topic, partitions) = group.Offsets.First();
        var (partition, offset) = partitions.First();
        return [new CommitOffset(groupId, topic, partition, offset.Offset, offset.Note)];
    }

    private static int SizeIn(Limit table, IdleEntry entry) => table == GroupCaps.Offsets ? entry.Offsets : 1;

    private static string? GroupOf(MetadataCommand command) =>
        (command as CommitOffset)?.GroupId ?? (command as SetGroupMembership)?.GroupId ?? (command as CreateConsumerGroup)?.GroupId
        ?? (command as UpdateModernGroup)?.GroupId;

    // With those that transactions will add, which the transaction coordinator counts too.
    private int NewOffsets(IEnumerable<MetadataCommand> wanted) =>
        wanted.OfType<CommitOffset>().Where(c => c is { GroupId: not null, Topic: not null }).Select(c => (c.GroupId, c.Topic, c.Partition))
            .Union(state.Transactions.ById.Values.SelectMany(t => t.Offsets).Select(o => o.Key))
            .Count(o => state.Groups.GetValueOrDefault(o.GroupId)?.OffsetOf(o.Topic, o.Partition) is null);

    private IEnumerable<IdleEntry> Evictable(Limit table, HashSet<string> spared, DateTimeOffset now, TimeSpan minOffsetAge) =>
        table == TransactionCaps.Ids
            ? Ids
            : Groups(g => !spared.Contains(g.GroupId))
                .Where(e => e.Offsets == 0 ? table == GroupCaps.Groups : now - e.Since > minOffsetAge);

    private IEnumerable<IdleEntry> Groups(Func<ConsumerGroup, bool> filter) =>
        state.Groups.Values.Where(filter).Select(Of).OfType<IdleEntry>();

    private IdleEntry? Of(ConsumerGroup group) =>
        !group.Members.IsEmpty || _inTransactions.Contains(group.GroupId) || isJoining(group.GroupId) ? null : new(
            group.Name ?? group.GroupId,
            group.OffsetCount == 0 ? null : group.Offsets.Values.SelectMany(p => p.Values).Max(o => o.At),
            group.OffsetCount,
            new DeleteConsumerGroup(group.GroupId));

    private IdleEntry? Of(TransactionalProducer p) => state.Transactions.ById.ContainsKey(p.TxnId)
        ? null
        : new(p.TransactionalId, TransactionIds.TimeOf(p.Version), 0, new DeleteTransactionalProducer(p.TransactionalId));
}
