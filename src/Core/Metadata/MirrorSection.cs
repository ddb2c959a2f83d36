using System.Collections.Immutable;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Metadata;

/// <summary>The part of a metadata snapshot that mirroring adds.</summary>
/// <param name="State">The mirror state.</param>
/// <param name="Topics">The topics that have an origin or a base epoch.</param>
/// <param name="Retired">The retired topics.</param>
internal sealed record MirrorSection(MirrorState? State, IReadOnlyList<MirrorSection.Topic> Topics, IReadOnlyList<RetiredTopic> Retired)
{
    public MirrorCut? Cut { get; init; }

    public IReadOnlyList<MetadataCommand>? Staged { get; init; }

    /// <summary>The section of <paramref name="state"/>; null where it has nothing of mirroring.</summary>
    public static MirrorSection? Of(MetadataState state)
    {
        Topic[] topics =
        [
            .. state.Topics.Values.Where(t => t.Origin is not null || t.BaseEpoch != 0)
                .Select(t => new Topic(t.Name, t.Origin, t.BaseEpoch)),
        ];
        return state.Mirror is null && state.Retired.IsEmpty && topics.Length == 0
            ? null
            : new(state.Mirror, topics, [.. state.Retired.Values]) { Cut = state.Cut, Staged = state.Staged.IsEmpty ? null : state.Staged };
    }

    /// <summary><paramref name="state"/> with this section.</summary>
    public MetadataState AddTo(MetadataState state) => state with
    {
        Mirror = State,
        Cut = Cut,
        Staged = [.. Staged ?? []],
        Retired = Retired.ToImmutableSortedDictionary(t => t.TopicId, t => t),
        Topics = state.Topics.SetItems(
            Topics.Select(t => KeyValuePair.Create(t.Name, state.Topics[t.Name] with { Origin = t.Origin, BaseEpoch = t.BaseEpoch }))),
    };

    /// <summary>What mirroring adds to one topic.</summary>
    internal sealed record Topic(string Name, TopicOrigin? Origin, long BaseEpoch);
}
