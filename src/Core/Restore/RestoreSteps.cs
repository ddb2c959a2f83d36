using Baton.Core.Runtime.Json;

namespace Baton.Core.Restore;

/// <summary>Asks the metadata leader for a plan.</summary>
/// <param name="Request">The request.</param>
public sealed record RestorePreviewStep(RestoreRequest Request) : IRequestBody;

/// <summary>Creates a restore's record and copies, unless they exist.</summary>
/// <param name="Id">See <see cref="RestoreRecord.Id"/>.</param>
/// <param name="Request">The request.</param>
/// <param name="StartedAt">See <see cref="RestoreRecord.StartedAt"/>.</param>
public sealed record RestoreBeginStep(string Id, RestoreRequest Request, DateTimeOffset StartedAt) : IRequestBody;

/// <summary>Names a restore.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Problem">Why the restore has failed. Without it, <c>/restores/end</c> cancels.</param>
public sealed record RestoreIdStep(string Id, string? Problem = null) : IRequestBody
{
    /// <summary>When it is ended while its operation runs: the request, since the record may not exist yet.</summary>
    public RestoreRequest? Request { get; init; }
}

/// <summary>What a restore's operation needs to know.</summary>
/// <param name="View">The restore. It is another one if the same request was done already.</param>
/// <param name="Copies">While it is <see cref="RestoreState.Copying"/>: what to copy, in the order of its topics.</param>
public sealed record RestoreStatus(RestoreView View, IReadOnlyList<RestoreCopy> Copies)
{
    /// <summary>The same request was done already.</summary>
    public bool IsRepeat { get; init; }
}

/// <summary>A topic that a restore fills.</summary>
/// <param name="TopicId">Its id.</param>
/// <param name="Logs">Its logs.</param>
/// <param name="Source">The source, with its partitions of that time.</param>
public sealed record RestoreCopy(long TopicId, TopicLogs Logs, RestoreLogs Source);

/// <summary>Asks what a partition had at a time.</summary>
public sealed record RestorePlanStep(string Channel, DateTimeOffset At) : IRequestBody;

/// <summary>Copies the next part of <paramref name="Source"/> into a channel of the topic <paramref name="TopicId"/>.</summary>
public sealed record RestoreCopyStep(string Channel, long TopicId, PastPartition Source) : IRequestBody;

/// <summary>Asks for the next offset that a log would give.</summary>
public sealed record RestoreEndStep(string Channel) : IRequestBody;

/// <summary>Makes the next message in a channel of the topic <paramref name="TopicId"/> get at least <paramref name="Offset"/>.</summary>
public sealed record RestoreSkipStep(string Channel, long TopicId, long Offset) : IRequestBody;
