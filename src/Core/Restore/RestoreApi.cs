using System.Text.Json.Serialization;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Restore;

/// <summary><c>POST /api/topics/restore</c>.</summary>
/// <param name="Topic">The Kafka name that the topic had at that time.</param>
/// <param name="At">The time.</param>
/// <param name="NewName">An asterisk stands for each topic's name. See <see cref="RestoreRequest.Wildcard"/>.</param>
/// <param name="Replace">Deletes the topic that has the result's name.</param>
/// <param name="DryRun">Only returns the <see cref="RestorePreview"/>.</param>
/// <schema name="otherTopics">maxItems: 49</schema>
/// <schema name="wholeTransactions">default: false</schema>
/// <schema name="withoutGroups">default: false</schema>
/// <schema name="replace">default: false</schema>
/// <schema name="dryRun">default: false</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record TopicRestoreRequest(string Topic, DateTimeOffset At, string? NewName = null, bool Replace = false, bool DryRun = false)
    : IRequestBody
{
    /// <summary>They return to the same moment.</summary>
    public IReadOnlyList<string>? OtherTopics { get; init; }

    /// <summary>Has no effect, and goes in the next release. The <c>baton</c> of 0.11.0 sends it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WholeTransactions { get; init; }

    /// <summary>The result gets no group offsets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WithoutGroups { get; init; }

    /// <summary>They also return in the topics that are not restored.</summary>
    public IReadOnlyList<string>? Groups { get; init; }

    /// <summary>Its canonical form.</summary>
    /// <exception cref="ApiException">InvalidArgument: a name is invalid, or there are too many.</exception>
    public RestoreRequest ToRequest()
    {
        var topics = RestoreRequestRules.InOrder([.. OtherTopics ?? [], Topic]);
        var request = new RestoreRequest(topics, DateTimeOffset.FromUnixTimeMilliseconds(At.ToUnixTimeMilliseconds()))
        {
            NewName = NewName,
            Replaces = Replace,
            WithoutGroups = WithoutGroups,
            Groups = RestoreRequestRules.InOrder(Groups ?? []),
        };
        RestoreRequestRules.ThrowIfInvalid(request);
        if (topics.TrueForAll(topic => request.TargetOf(topic) == topic))
        {
            return request with { NewName = null };
        }

        return topics is [var only] ? request with { NewName = request.TargetOf(only) } : request;
    }
}

/// <summary>The plan of a restore or of an undo: what it would do to its first topic, and in <see cref="Others"/> to the rest.</summary>
/// <param name="Channels">The source's channels, by partition. An undo copies none.</param>
/// <param name="Configs">The configs that differ from today's.</param>
/// <param name="Groups">The groups whose offsets return.</param>
/// <param name="Warnings">What else the operator should know. The first topic also has those for the whole restore.</param>
/// <param name="Replaces">A topic would be deleted.</param>
/// <param name="IsDone">The same request is done, and its results are in place. So nothing would happen to any topic.</param>
/// <schema name="replaces">default: false</schema>
/// <schema name="isDone">default: false</schema>
public sealed record RestorePreview(
    IReadOnlyList<string> Channels,
    IReadOnlyList<RestoredConfig> Configs,
    IReadOnlyList<string> Groups,
    IReadOnlyList<string> Warnings,
    bool Replaces = false,
    bool IsDone = false)
{
    /// <summary>The topic that it describes.</summary>
    public string? Topic { get; init; }

    /// <summary>The id that the restore has, or would get.</summary>
    public string? Id { get; init; }

    /// <summary>The same request is running.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRunning { get; init; }

    /// <summary>The time that it really returns to.</summary>
    public DateTimeOffset? Moment { get; init; }

    /// <summary>The topic that would be replaced has the source's messages at the same offsets.</summary>
    public bool ContinuesSource { get; init; }

    /// <summary>The other topics, in the order of names.</summary>
    public IReadOnlyList<RestorePreview>? Others { get; init; }

    /// <summary>The plan for these topics, of which there is at least one.</summary>
    public static RestorePreview Of(IReadOnlyList<RestorePreview> topics) =>
        topics[0] with { Others = topics.Count > 1 ? [.. topics.Skip(1)] : null };

    /// <summary>This one and the others.</summary>
    public IReadOnlyList<RestorePreview> All() => [this with { Others = null }, .. Others ?? []];
}

/// <summary>A config's value at the time of a restore, and today. Null stands for the default.</summary>
public sealed record RestoredConfig(string Name, string? Then, string? Now);

/// <summary>A restore in <c>GET /api/restores</c>.</summary>
/// <param name="Id">Its id.</param>
/// <param name="State">How far it is.</param>
/// <param name="Command">Its whole request, as a command of <c>baton</c>.</param>
/// <param name="Topics">The names of its results.</param>
/// <param name="Groups">Its named groups.</param>
/// <param name="Moment">The time that it returns to.</param>
/// <param name="StartedAt">When it was requested.</param>
/// <param name="Summary">What it does, or how it has ended.</param>
public sealed record RestoreView(
    string Id,
    RestoreState State,
    string Command,
    IReadOnlyList<string> Topics,
    IReadOnlyList<string> Groups,
    DateTimeOffset Moment,
    DateTimeOffset StartedAt,
    IReadOnlyList<string> Summary)
{
    /// <summary>For an undo, the id of the restore that it takes back.</summary>
    public string? Undoes { get; init; }

    /// <summary>What holds it up.</summary>
    public string? WaitsFor { get; init; }

    /// <summary>Why it has ended before the swap. In the state <c>done</c>, why it is incomplete.</summary>
    public string? Problem { get; init; }

    /// <summary>What the operator must know about its result; null if nothing.</summary>
    public string? Warning { get; init; }

    /// <summary>The command that takes it back, while its results are in place.</summary>
    public string? Undo { get; init; }

    /// <summary>That command in a sentence.</summary>
    public string? UndoAdvice { get; init; }
}

/// <summary><c>GET /api/restores</c>: the running and the latest restores, oldest first.</summary>
public sealed record RestoreList(IReadOnlyList<RestoreView> Restores);
