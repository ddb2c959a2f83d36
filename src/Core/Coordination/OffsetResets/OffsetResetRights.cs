using Baton.Core.Access;
using Baton.Core.Metadata;

namespace Baton.Core.Coordination.OffsetResets;

/// <summary>What a user needs for a reset.</summary>
public static class OffsetResetRights
{
    /// <summary>The rights to commit or delete a group's offsets, as in Kafka's OffsetCommit and OffsetDelete.</summary>
    public static IEnumerable<RequiredRight> For(OffsetResetRequest request, MetadataState state)
    {
        var offsets = request.Offsets.Where(offset => offset?.Topic is not null).ToList();
        var deletes = request.Delete || offsets.Exists(offset => offset.Delete);
        var topics = offsets.Select(offset => offset.Topic).Distinct(StringComparer.Ordinal);
        return
        [
            .. request.Delete ? [] : RequiredRight.OnNamedGroup(AclOperation.Read, request.Group, state),
            .. deletes ? RequiredRight.OnNamedGroup(AclOperation.Delete, request.Group, state) : [],
            .. topics.Select(topic => new RequiredRight(AclOperation.Read, AclResource.Topic, topic)),
            .. topics.Where(KafkaNames.IsHidden).Select(topic => RequiredRight.OnTopic(AclOperation.Read, topic, state)),
        ];
    }
}
