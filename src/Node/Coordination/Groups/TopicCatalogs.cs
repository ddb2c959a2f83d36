using System.Collections.Immutable;
using Baton.Core.Access;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Node.Cluster;

namespace Baton.Node.Coordination.Groups;

/// <summary>The <see cref="TopicCatalog"/> of this node's metadata. It is rebuilt when topics or ACLs change.</summary>
internal sealed class TopicCatalogs(MetadataCopy copy, MirrorRole role)
{
    private readonly Lock _gate = new();
    private (ImmutableSortedDictionary<string, TopicState> Topics, UserDirectory Users, TopicCatalog Catalog)? _built;

    public TopicCatalog Current
    {
        get
        {
            lock (_gate)
            {
                var state = copy.State;
                var catalog = _built is var (topics, users, known) && users == state.Users && AreSame(topics, state.Topics)
                    ? known
                    : new TopicCatalog(state.Topics.Values.Select(Of), state.Users, _built?.Catalog);
                _built = (state.Topics, state.Users, catalog);
                return catalog;
            }
        }
    }

    // Topics also change with their leaders and high watermarks, every few seconds.
    private static bool AreSame(ImmutableSortedDictionary<string, TopicState> a, ImmutableSortedDictionary<string, TopicState> b) =>
        a == b || a.Values.Select(Identity).SequenceEqual(b.Values.Select(Identity));

    private static (long, TopicOrigin?, int, object) Identity(TopicState t) => (t.TopicId, t.Origin, t.PartitionCount, t.Config);

    private CatalogTopic Of(TopicState topic)
    {
        var origin = topic.OriginIn(role.ClusterId);
        return new(topic.KafkaName, TopicIds.Of(origin.ClusterId, origin.TopicId), topic.PartitionCount);
    }
}
