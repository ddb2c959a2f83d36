namespace Baton.Core.Restore;

/// <summary>A request in its canonical form. An undo has no topics and no time.</summary>
/// <param name="Topics">The Kafka names that the topics had at that time, in ordinal order. An undo has none.</param>
/// <param name="At">The time, in whole milliseconds. An undo has none.</param>
public sealed record RestoreRequest(IReadOnlyList<string> Topics, DateTimeOffset? At)
{
    /// <summary>In <see cref="NewName"/>, it stands for each topic's name.</summary>
    public const string Wildcard = "*";

    /// <summary>The name of the results; null if the topics keep theirs.</summary>
    public string? NewName { get; init; }

    /// <summary>Topics that have the results' names are deleted.</summary>
    public bool Replaces { get; init; }

    /// <summary>False only if a release before 0.11.0 has begun the restore, and could tear transactions.</summary>
    /// <remarks>It is part of what a restore's topics store, so a stored value stays.</remarks>
    public bool IsWhole { get; init; } = true;

    /// <summary>The results get no group offsets.</summary>
    public bool WithoutGroups { get; init; }

    /// <summary>The groups that also return in the topics which are not restored, in ordinal order.</summary>
    public IReadOnlyList<string> Groups { get; init; } = [];

    /// <summary>The id of the restore that it takes back; null unless it is an undo.</summary>
    public string? Undoes { get; init; }

    /// <summary>The request that takes a restore back.</summary>
    public static RestoreRequest UndoOf(string id) => new([], At: null) { Undoes = id, Replaces = true };

    /// <summary>The Kafka name of a topic's result.</summary>
    public string TargetOf(string topic) => NewName?.Replace(Wildcard, topic, StringComparison.Ordinal) ?? topic;

    /// <summary>What marks the result of a topic. An undo has its runs from its record.</summary>
    public RestoreRun RunOf(string topic, long startedMs) =>
        new(topic, At!.Value, TargetOf(topic), Replaces, startedMs) { IsWhole = IsWhole };

    /// <summary>Whether both ask for the same. <see cref="IsWhole"/> does not count, so that no upgrade repeats a restore.</summary>
    public bool Equals(RestoreRequest? other) => other is not null
        && Topics.SequenceEqual(other.Topics, StringComparer.Ordinal)
        && Groups.SequenceEqual(other.Groups, StringComparer.Ordinal)
        && (At, NewName, Undoes) == (other.At, other.NewName, other.Undoes)
        && (Replaces, WithoutGroups) == (other.Replaces, other.WithoutGroups);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(At, NewName, Undoes);
}
