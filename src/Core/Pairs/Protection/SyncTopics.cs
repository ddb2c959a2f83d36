using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Pairs.Protection;

/// <summary>
/// The topics that have RPO 0 whatever the pair's lag limit is. They are part of the <see cref="MirrorState"/>, so they reach the
/// secondaries and outlast every change of roles. Each step is one record, and the next metadata leader continues from there.
/// <code>
/// a pattern is   its topics' writes and reads             a promotion keeps        it goes on to
/// absent         do not wait                              what the cut has         chosen, by the operator
/// chosen         wait, on each node that has this state   what has waited          confirmed, when the secondaries have the rest
/// confirmed      wait                                     all that clients saw     chosen, under a new configuration
/// </code>
/// Nothing waits, and nothing is confirmed, while the primary has no secondary or the witness lets it go on alone.
/// </summary>
/// <param name="Patterns">The names and patterns that the operator has chosen; at least one.</param>
public sealed record SyncTopics(IReadOnlyList<string> Patterns)
{
    /// <summary>The patterns of whose topics every secondary keeps all that was acknowledged without it.</summary>
    public IReadOnlyList<string> Confirmed { get; init; } = [];

    /// <summary>The primary's configuration version that names those secondaries.</summary>
    public long ConfirmedUnder { get; init; }

    /// <summary>Whether the topic that Kafka clients call <paramref name="name"/> is chosen.</summary>
    public bool Matches(string name) => TopicFilter.MatchesAny(Patterns, name);

    /// <summary>Whether <paramref name="topic"/> is chosen.</summary>
    public bool Matches(TopicState topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return Matches(topic.KafkaName);
    }

    /// <summary>The same choice, with nothing confirmed.</summary>
    public SyncTopics Unconfirmed() => new(Patterns);

    /// <summary>What holds of it under configuration <paramref name="version"/> of the primary.</summary>
    public SyncTopics Under(long version) => ConfirmedUnder == version ? this : Unconfirmed();

    /// <summary>Whether both say the same.</summary>
    public bool Equals(SyncTopics? other) => other is not null && ConfirmedUnder == other.ConfirmedUnder
        && Patterns.SequenceEqual(other.Patterns, StringComparer.Ordinal)
        && Confirmed.SequenceEqual(other.Confirmed, StringComparer.Ordinal);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Patterns.Count, ConfirmedUnder);
}
