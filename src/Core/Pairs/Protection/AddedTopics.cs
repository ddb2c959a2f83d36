using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Pairs.Protection;

/// <summary>
/// Topics that new patterns have added, and that do not have the pair's guarantees yet. They are part of the <see cref="MirrorState"/>, so
/// they reach the secondaries. The primary's metadata leader writes each step as one record, and its successor continues from there.
/// <code>
/// a topic is     its writes       a cut waits   a promotion keeps       it goes on to
/// not mirrored   do not wait      no            nothing                 copying, in the record that has the new patterns
/// copying        do not wait      no            what has arrived        joining, when every secondary is seconds behind
/// joining        follow the RPO   yes           what has arrived        protected, when every secondary and its cut have the rest
/// protected      follow the RPO   yes           what the RPO promises   not mirrored, by new patterns
/// </code>
/// A protected topic is in neither list. It stays so when it is restored or copied anew, and then holds the cut: see <see cref="KeptCut"/>.
/// </summary>
/// <param name="Copying">Nothing waits for these.</param>
/// <param name="Joining">These have caught up, and their writes follow the RPO.</param>
public sealed record AddedTopics(IReadOnlyList<string> Copying, IReadOnlyList<string> Joining)
{
    /// <summary>So many names fit into the mirror state's record. Further topics are protected at once.</summary>
    public const int MaxTopics = 5_000;

    private readonly HashSet<string> _copying = new(Copying, StringComparer.Ordinal);

    /// <summary>Nothing waits for these. They count as not mirrored.</summary>
    public IReadOnlyList<string> Copying { get; } = Copying;

    /// <summary>The names of both lists.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> All => [.. Copying.Concat(Joining).Order(StringComparer.Ordinal)];

    /// <summary>What is being added once <paramref name="next"/> replaces the mirror state of <paramref name="state"/>.</summary>
    /// <returns>Null for nothing.</returns>
    public static AddedTopics? Under(MirrorState next, MetadataState state)
    {
        if (state.Mirror is not { } mirror)
        {
            return null;
        }

        // In another epoch the secondaries begin without a cut.
        var earlier = next.Epoch == mirror.Epoch ? mirror.Added : null;
        var included = NamesIn(state).Where(name => !mirror.Topics.Matches(name));
        var copying = (earlier?.Copying ?? []).Concat(included).Where(next.Topics.Matches);
        return Of(copying.Take(MaxTopics), (earlier?.Joining ?? []).Where(next.Topics.Matches));
    }

    /// <summary>Whether the topic that Kafka clients call <paramref name="name"/> is in <see cref="Copying"/>.</summary>
    public bool IsCopying(string name) => _copying.Contains(name);

    /// <summary>Whether <paramref name="topic"/> is in <see cref="Copying"/>.</summary>
    public bool IsCopying(TopicState topic) => IsCopying(topic.KafkaName);

    /// <summary>Whether <paramref name="topic"/> is in <see cref="Joining"/>.</summary>
    public bool IsJoining(TopicState topic) => Joining.Contains(topic.KafkaName, StringComparer.Ordinal);

    /// <summary>Whether <paramref name="topic"/> is in either list.</summary>
    public bool Contains(TopicState topic) => IsCopying(topic) || IsJoining(topic);

    /// <summary>After some topics of <see cref="Copying"/> have caught up.</summary>
    public AddedTopics? CaughtUp(IReadOnlyList<string> names) => Of(Copying.Except(names, StringComparer.Ordinal), Joining.Concat(names));

    /// <summary>After those of <see cref="Joining"/> have become protected; null if none is left.</summary>
    public AddedTopics? Joined() => Of(Copying, []);

    /// <summary>Without the topics that <paramref name="state"/> no longer has; null if none is left.</summary>
    public AddedTopics? WithoutDeleted(MetadataState state) =>
        Of(Copying.Intersect(NamesIn(state), StringComparer.Ordinal), Joining.Intersect(NamesIn(state), StringComparer.Ordinal));

    /// <summary>Whether both say the same.</summary>
    public bool Equals(AddedTopics? other) => other is not null
        && Copying.SequenceEqual(other.Copying, StringComparer.Ordinal) && Joining.SequenceEqual(other.Joining, StringComparer.Ordinal);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Copying.Count, Joining.Count);

    private static IEnumerable<string> NamesIn(MetadataState state) => state.Topics.Values.Select(t => t.KafkaName);

    private static AddedTopics? Of(IEnumerable<string> copying, IEnumerable<string> joining)
    {
        var added = new AddedTopics([.. copying.Order(StringComparer.Ordinal)], [.. joining.Order(StringComparer.Ordinal)]);
        return added is { Copying: [], Joining: [] } ? null : added;
    }
}
