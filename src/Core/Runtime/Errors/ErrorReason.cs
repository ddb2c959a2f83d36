namespace Baton.Core.Runtime.Errors;

/// <summary>
/// Tells an error from others with the same code. A later release may add reasons. Code decides by this, never by the detail.
/// </summary>
/// <param name="Code">
/// <c>TopicExists</c>, <c>NotSecondary</c>, <c>StillWorking</c>, <c>NoActiveSession</c> or <c>WritesPaused</c>. It is no enum, since a
/// reader must accept the codes of a later release.
/// </param>
public sealed record ErrorReason(string Code)
{
    /// <summary>The name of a new topic is taken. See <see cref="Topic"/>.</summary>
    public const string TopicExists = nameof(TopicExists);

    /// <summary>Only a secondary passes this request on, and the cluster is none.</summary>
    public const string NotSecondary = nameof(NotSecondary);

    /// <summary>The work outlasts its request. A repeat collects the result.</summary>
    public const string StillWorking = nameof(StillWorking);

    /// <summary>The replica is bound to no recovery session.</summary>
    public const string NoActiveSession = nameof(NoActiveSession);

    /// <summary>Writes are paused for a switchover. See <see cref="Cluster"/>.</summary>
    public const string WritesPaused = nameof(WritesPaused);

    /// <summary>With TopicExists: the topic's stored name.</summary>
    public string? Topic { get; init; }

    /// <summary>With WritesPaused: the cluster that takes over.</summary>
    public string? Cluster { get; init; }
}
