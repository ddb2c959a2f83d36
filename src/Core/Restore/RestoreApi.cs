using System.Text.Json.Serialization;
using Baton.Core.Api;
using Baton.Core.Metadata;

namespace Baton.Core.Restore;

/// <summary><c>POST /api/topics/restore</c>.</summary>
/// <param name="Topic">The Kafka name that the topic had at that time.</param>
/// <param name="At">The time.</param>
/// <param name="NewName">Another name for the result.</param>
/// <param name="Replace">Deletes the topic that has the result's name.</param>
/// <param name="DryRun">Only returns the <see cref="RestorePreview"/>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record TopicRestoreRequest(string Topic, DateTimeOffset At, string? NewName = null, bool Replace = false, bool DryRun = false)
    : IRequestBody
{
    /// <summary>Its run, which has not started.</summary>
    /// <exception cref="ApiException">InvalidArgument: a name is invalid.</exception>
    public RestoreRun ToRun()
    {
        var target = NewName ?? Topic;
        if (Array.Find([Topic, target], name => !KafkaNames.IsValid(name)) is { } invalid)
        {
            throw ApiError.InvalidArgument(KafkaNames.InvalidTopic(invalid)).ToException();
        }

        return RestoreRun.IsStagingName(target)
            ? throw ApiError.InvalidArgument($"The name {target} is reserved for unfinished restores. Give --as OTHER.").ToException()
            : new(Topic, DateTimeOffset.FromUnixTimeMilliseconds(At.ToUnixTimeMilliseconds()), target, Replace, StartedMs: 0);
    }
}

/// <summary>What a restore would bring back.</summary>
/// <param name="Channels">The source's channels, by partition.</param>
/// <param name="Configs">The configs that differ from today's.</param>
/// <param name="Groups">The groups whose offsets return.</param>
/// <param name="Warnings">What else the operator should know.</param>
/// <param name="Replaces">A topic would be deleted.</param>
/// <param name="IsDone">The same request has created the target already, so nothing would happen.</param>
public sealed record RestorePreview(
    IReadOnlyList<string> Channels,
    IReadOnlyList<RestoredConfig> Configs,
    IReadOnlyList<string> Groups,
    IReadOnlyList<string> Warnings,
    bool Replaces = false,
    bool IsDone = false);

/// <summary>A config's value at the time of a restore, and today. Null stands for the default.</summary>
public sealed record RestoredConfig(string Name, string? Then, string? Now);

/// <summary>The steps of a restore, in order: docs/design/restore-operation.md.</summary>
public enum RestoreStep
{
    /// <summary>Creates the copy, with its configs and group offsets.</summary>
    Create,

    /// <summary>Finds what each partition had.</summary>
    Plan,

    /// <summary>Copies the records.</summary>
    Copy,

    /// <summary>Gives a staged copy its name.</summary>
    Swap,

    /// <summary>Skips the offsets that were used since.</summary>
    Skip,

    /// <summary>Opens the topic to clients.</summary>
    Finish,

    /// <summary>Deletes the copy after a failure.</summary>
    Remove,

    /// <summary>Writes the timeline entry.</summary>
    Report,
}

/// <summary>A step at the metadata leader.</summary>
/// <param name="Run">The run.</param>
/// <param name="SkipsAbsent">It does not wait for a secondary that has stopped fetching.</param>
public sealed record RestoreTopicStep(RestoreRun Run, bool SkipsAbsent = false) : IRequestBody;

/// <summary>The topic that a restore fills.</summary>
/// <param name="Name">Its present Kafka name.</param>
/// <param name="TopicId">Its present id.</param>
/// <param name="Own">Its logs.</param>
/// <param name="Predecessors">The logs whose offsets it must not reuse.</param>
/// <param name="Source">After Create: the source, with its partitions of that time.</param>
/// <param name="ReplacedId">After Swap: the id of the deleted topic that last served under this name.</param>
public sealed record RestoreCopy(
    string Name, long TopicId, RestoreLogs Own, IReadOnlyList<RestoreLogs> Predecessors, RestoreLogs? Source, long? ReplacedId);

/// <summary>The first <paramref name="Partitions"/> logs of a topic.</summary>
public sealed record RestoreLogs(TopicLogs Logs, int Partitions);

/// <summary>What the operator must know after Finish or Remove; null if nothing.</summary>
public sealed record RestoreEnd(string? Warning);

/// <summary>Asks what a partition had at a time.</summary>
public sealed record RestorePlanStep(string Channel, DateTimeOffset At) : IRequestBody;

/// <summary>Copies the next part of <paramref name="Source"/> into a channel of the topic <paramref name="TopicId"/>.</summary>
public sealed record RestoreCopyStep(string Channel, long TopicId, PastPartition Source) : IRequestBody;

/// <summary>Asks for the next offset that a log would give.</summary>
public sealed record RestoreEndStep(string Channel) : IRequestBody;

/// <summary>Makes the next message in a channel of the topic <paramref name="TopicId"/> get at least <paramref name="Offset"/>.</summary>
public sealed record RestoreSkipStep(string Channel, long TopicId, long Offset) : IRequestBody;
