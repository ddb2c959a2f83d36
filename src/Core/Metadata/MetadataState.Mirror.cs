using System.Collections.Immutable;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Metadata;

// What the commands of mirroring change.
public sealed partial record MetadataState
{
    /// <summary>The epoch and the source of the topics; null until a configuration first mirrors them.</summary>
    public MirrorState? Mirror { get; internal init; }

    /// <summary>A secondary's consistent cut; null while it has none.</summary>
    public MirrorCut? Cut { get; internal init; }

    /// <summary>The retired topics, by id.</summary>
    public ImmutableSortedDictionary<long, RetiredTopic> Retired { get; internal init; } =
        ImmutableSortedDictionary<long, RetiredTopic>.Empty;

    /// <summary>The commands of the next cut. They have no effect yet.</summary>
    internal ImmutableList<MetadataCommand> Staged { get; init; } = [];

    // A cut holds for the logs of one primary, one epoch and one set of topics. RPO 0 lets it omit only topics that are being added.
    private MetadataState WithMirror(MirrorState next) => this with
    {
        Mirror = next,
        Staged = [],
        Cut = Cut is not null && next.Sync is { } sync
            && (next.Source, next.Lineage, next.Epoch, next.Topics) == (Mirror!.Source, Mirror.Lineage, Mirror.Epoch, Mirror.Topics)
            ? Cut with
            {
                IsSynchronous = Cut.IsSynchronous && sync.Phase == SyncPhase.On && (Cut.Scope is null || next.Added is not null),
                WasSynchronous = Cut.WasSynchronous && sync.Phase == SyncPhase.On,
            }
            : null,
    };

    private MetadataState WithCut(long lsn, DateTimeOffset at, SetCut c) => Staged.Take(c.Staged).Aggregate(
        this with { Staged = [], Cut = c.Cut },
        (state, command) => MetadataFit.Problem(state, command) is null ? state.Changed(lsn, at, command) : state);

    private MetadataState Mirrored(long lsn, DateTimeOffset at, PortableTopic copy)
    {
        var isNew = !Topics.ContainsKey(copy.Name);
        var next = isNew ? Created(lsn, at, new CreateTopic(copy.Name, copy.Partitions, copy.ReplicationFactor)) : this;
        var topic = next.Topics[copy.Name];
        topic = topic with
        {
            Origin = copy.Origin,
            BaseEpoch = copy.BaseEpoch,
            Config = NoConfig.AddRange(copy.Config),
            Generation = isNew ? Math.Max(topic.Generation, copy.Generation) : topic.Generation,
        };

        // A restored topic has old records, which may all have to be copied.
        next = next with { Topics = next.Topics.SetItem(copy.Name, topic), Cut = isNew && copy.RestoredFrom is not null ? null : Cut };
        return copy.Partitions > topic.PartitionCount ? next.Grown(topic, copy.Partitions) : next;
    }

    private MetadataState WithRetired(long lsn, DateTimeOffset at, TopicState t) => Removed(lsn, t.Name) with
    {
        Cut = null,
        Retired = Retired.Add(
            t.TopicId,
            new(t.Logs.Name, t.TopicId, t.Origin, t.CreatedAt, t.Logs.Generation, t.PartitionCount, at, t.KafkaName)),
    };
}
