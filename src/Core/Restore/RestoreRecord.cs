using System.Text.Json.Serialization;
using Baton.Core.Metadata;

namespace Baton.Core.Restore;

/// <summary>The states of a restore. docs/design/restore.md has who changes them, and what a crash leaves.</summary>
public enum RestoreState
{
    /// <summary>Its copies exist, and are getting their group offsets.</summary>
    Creating,

    /// <summary>The control plane is copying the records.</summary>
    Copying,

    /// <summary>It waits until its groups have stopped, and the secondaries have caught up.</summary>
    Ready,

    /// <summary>Its topics have their names, and its groups are reset. Clients wait.</summary>
    Swapped,

    /// <summary>Its topics are open.</summary>
    Done,

    /// <summary>An operator has ended it before the swap.</summary>
    Cancelled,

    /// <summary>It has ended before the swap for another reason.</summary>
    Failed,
}

/// <summary>How much of an application a restore returns, as far as its plan has found.</summary>
public enum RestoreScope
{
    /// <summary>Nothing ties its topics to other topics or groups.</summary>
    NoApplication,

    /// <summary>All that has changed since its moment.</summary>
    WholeApplication,

    /// <summary>A part, and the plan has warned of that.</summary>
    PartOfApplication,
}

/// <summary>A restore or an undo, as the metadata stores it. It is mirrored, so it names topics by their origins.</summary>
/// <param name="Id">Its id, which is also that of its operation.</param>
/// <param name="Request">What was asked for.</param>
/// <param name="StartedAt">In whole milliseconds. It tells this restore's topics from those of another with the same request.</param>
/// <param name="Moment">The time that the topics and groups really return to.</param>
/// <param name="Topics">Its topics.</param>
public sealed record RestoreRecord(
    string Id, RestoreRequest Request, DateTimeOffset StartedAt, DateTimeOffset Moment, IReadOnlyList<RestoreMember> Topics)
{
    /// <summary>How far it is.</summary>
    public RestoreState State { get; init; }

    /// <summary>When <see cref="State"/> last changed.</summary>
    public DateTimeOffset ChangedAt { get; init; }

    /// <summary>The primary that has begun it; null if an earlier version has, which stored no record.</summary>
    public RestoreOwner? Owner { get; init; }

    /// <summary>Where its named groups return to, in the topics that are not among its own.</summary>
    public IReadOnlyList<RestorePosition> Positions { get; init; } = [];

    /// <summary>How much of an application it returns.</summary>
    public RestoreScope Scope { get; init; }

    /// <summary>The last moment before the swap.</summary>
    public DateTimeOffset? SwappedAfter { get; init; }

    /// <summary>The secondaries that it has not waited for.</summary>
    public IReadOnlyList<string> Unconfirmed { get; init; } = [];

    /// <summary>Why it has failed. After the swap: why its topics may lack records.</summary>
    public string? Problem { get; init; }

    /// <summary>It has not ended.</summary>
    [JsonIgnore]
    public bool IsRunning => State <= RestoreState.Swapped;

    /// <summary>It has changed nothing that clients see, and still may.</summary>
    [JsonIgnore]
    public bool IsBeforeSwap => State < RestoreState.Swapped;

    /// <summary>It concerns one topic and nothing else, so the replaced topic is all that an undo brings back.</summary>
    [JsonIgnore]
    public bool IsOneTopic => Topics.Count == 1 && Positions.Count == 0 && Scope == RestoreScope.NoApplication;

    /// <summary>It has brought back a deleted topic, and copied nothing. Its request's time is that of the deletion.</summary>
    [JsonIgnore]
    public bool IsOfDeletedTopic => Request.Undoes is null && Owner is not null && Topics is [{ Logs: null }];

    /// <summary>The record of a request that is cancelled before it has begun. It keeps the request from beginning later.</summary>
    public static RestoreRecord CancelledEarly(string id, RestoreRequest request, DateTimeOffset now)
    {
        var members = request.Topics.Select(topic => new RestoreMember(topic, request.TargetOf(topic))).ToList();
        return new RestoreRecord(id, request, now, request.At ?? now, members).In(RestoreState.Cancelled, now);
    }

    /// <summary>What marks the topic that it creates or brings back for <paramref name="member"/>.</summary>
    public RestoreRun RunOf(RestoreMember member) =>
        new(member.Source, Request.At ?? Moment, member.Name, Request.Replaces, StartedAt.ToUnixTimeMilliseconds())
        {
            IsWhole = Request.IsWhole,
        };

    /// <summary>The record in its next state.</summary>
    public RestoreRecord In(RestoreState state, DateTimeOffset now) => this with { State = state, ChangedAt = now };
}

/// <summary>One topic of a restore.</summary>
/// <param name="Source">The Kafka name that it had at the restore's moment.</param>
/// <param name="Name">The Kafka name of the result.</param>
public sealed record RestoreMember(string Source, string Name)
{
    /// <summary>Stands in <see cref="Result"/> for the time of the append that stores the record, if that also creates the topic.</summary>
    internal static readonly DateTimeOffset UnknownTime = DateTimeOffset.UnixEpoch;

    /// <summary>The logs that are copied, on the cluster that has begun the restore; null if none are.</summary>
    public RestoreLogs? Logs { get; init; }

    /// <summary>The topic that has the name afterwards. An undo knows it from the start, and has none if it only deletes.</summary>
    public TopicOrigin? Result { get; init; }

    /// <summary>After the swap: the topic that had the name; null if none had.</summary>
    public TopicOrigin? Replaced { get; init; }

    /// <summary>A topic is copied or brought back for it. Otherwise an undo only deletes the present one.</summary>
    [JsonIgnore]
    public bool HasSource => Logs is not null || Result is not null;

    /// <summary>Whether <paramref name="origin"/> is <see cref="Result"/>. Null stands for no topic.</summary>
    public bool IsResult(TopicOrigin? origin) =>
        origin == Result || (origin is not null && origin with { CreatedAt = UnknownTime } == Result);

    /// <summary>The topic that has the result's name in <paramref name="state"/>.</summary>
    public TopicState? PresentIn(MetadataState state) => state.Topics.GetValueOrDefault(KafkaNames.TopicOf(Name));
}

/// <summary>The first <paramref name="Partitions"/> logs of a topic.</summary>
public sealed record RestoreLogs(TopicLogs Logs, int Partitions);

/// <summary>The primary that has begun a restore.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="PrimarySince">Its <see cref="Pairs.Roles.MirrorState.Version"/>; null if it was in no pair.</param>
public sealed record RestoreOwner(string ClusterId, long? PrimarySince)
{
    /// <summary>The cluster that has <paramref name="state"/>, which is not a secondary.</summary>
    public static RestoreOwner Of(MetadataState state, string clusterId) => new(clusterId, state.Mirror?.Version);

    /// <summary>Whether no other cluster has been the primary between this and <paramref name="present"/>.</summary>
    public bool Continues(RestoreOwner present) =>
        ClusterId == present.ClusterId && (PrimarySince is null || PrimarySince == present.PrimarySince);
}
