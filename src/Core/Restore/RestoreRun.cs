using System.Text.Json.Serialization;
using Baton.Core.Metadata;

namespace Baton.Core.Restore;

/// <summary>Ties a topic to the restore that has made it or brought it back, in its <see cref="TopicLifecycle"/>.</summary>
/// <param name="Topic">The source's Kafka name at that time.</param>
/// <param name="At">The time, in whole milliseconds.</param>
/// <param name="Target">The Kafka name of the result.</param>
/// <param name="Replaces">A topic that has that name is deleted.</param>
/// <param name="StartedMs">Unix milliseconds. It tells the runs of one request apart.</param>
public sealed record RestoreRun(string Topic, DateTimeOffset At, string Target, bool Replaces, long StartedMs)
{
    /// <summary>Precedes <see cref="Target"/> in the temporary name of a staged copy.</summary>
    public const string StagingPrefix = "__baton-restore.";

    /// <summary>Follows it instead in some copies that 0.10.0 has stored.</summary>
    public const string FormerStagingSuffix = ".baton-restore";

    /// <summary>False only if a release before 0.11.0 has begun the restore, and could tear transactions.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsWhole { get; init; }

    /// <summary>Whether a Kafka name is a temporary one.</summary>
    public static bool IsStagingName(string name) =>
        name.StartsWith(StagingPrefix, StringComparison.Ordinal) || name.EndsWith(FormerStagingSuffix, StringComparison.Ordinal);

    /// <summary>Clients may use the target's name, so the copy is made under a temporary one.</summary>
    public bool IsStaged() => Replaces || Target == Topic;

    /// <summary>Whether this run's staged copy has its final name.</summary>
    public bool HasSwapped(TopicState copy) => IsStaged() && copy.Name == KafkaNames.TopicOf(Target);

    /// <summary>Whether both ask for the same, as <see cref="RestoreRequest.Equals(RestoreRequest)"/> has it.</summary>
    public bool HasSameRequest(RestoreRun? other) =>
        other is not null && this == other with { StartedMs = StartedMs, IsWhole = IsWhole };

    /// <summary>All its fields, in a form that no culture or version changes.</summary>
    public override string ToString() => TopicCodec.TextOf(this);
}
