using Baton.Core.Access;
using Baton.Core.Metadata;

namespace Baton.Core.Monitoring.Lag;

/// <summary>The lag that a user may see. With the same rights, Kafka's OffsetFetch and ListOffsets give both of its ends.</summary>
public static class VisibleLag
{
    /// <summary>The metadata with only the groups that the user may describe, for a survey.</summary>
    public static MetadataState GroupsIn(MetadataState state, Rights rights)
    {
        var hidden = state.Groups.Keys.Where(id => !RequiredRight.OnGroup(AclOperation.Describe, id, state).IsIn(rights));
        return state with { Groups = state.Groups.RemoveRange(hidden) };
    }

    /// <summary>The rows of a survey, without the topics and the transactional ids that the user may not describe.</summary>
    public static IReadOnlyList<TopicLag> RowsOf(LagReport report, Rights rights) =>
    [
        .. report.Topics.Where(row => rights.Allow(AclOperation.Describe, AclResource.Topic, row.Topic)).Select(row =>
            row.Transaction?.TransactionalId is { } id && !rights.Allow(AclOperation.Describe, AclResource.TransactionalId, id)
                ? row with { Transaction = null }
                : row),
    ];
}
