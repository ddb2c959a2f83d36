using Baton.Core.Groups;
using Baton.Core.ModernGroups;

namespace Baton.Core.Mirror;

/// <summary>What a secondary of 0.4.0 gets of groups that change their protocol. It would reject the fields that they need.</summary>
/// <remarks>
/// A classic member of an upgraded group looks like any other there. After a promotion it is rejected, and its partitions stay reserved
/// until its session expires. The members of a group that was just downgraded join again.
/// </remarks>
public static class ConvertedGroups
{
    /// <summary>The same changes without those fields.</summary>
    public static PortableMetadata WithoutConvertedGroups(this PortableMetadata news) => news with
    {
        Groups = [.. news.Groups.Select(g => g with { Membership = Plain(g.Membership), Modern = Plain(g.Modern) })],
        Cut = news.Cut is { } cut ? cut with { Changes = cut.Changes.WithoutConvertedGroups() } : null,
    };

    private static GroupMembership? Plain(GroupMembership? membership) => membership switch
    {
        // That version would not rebalance a group that has no leader.
        { Leader: null, Members.Count: > 0 } => new(membership.Generation, membership.ProtocolType, null, null, []),
        null => null,
        _ => membership with { Members = [.. membership.Members.Select(m => m with { FormerGeneration = null })] },
    };

    private static ModernGroupChange? Plain(ModernGroupChange? change) => change?.Members is not { } members ? change : change with
    {
        Members = members.ToDictionary(m => m.Key, m => m.Value is null ? null : m.Value with { Classic = null }, StringComparer.Ordinal),
    };
}
