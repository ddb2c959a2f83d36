using Baton.Core.Retries;
using Baton.Node.Replicas.Sources;
using Baton.Storage.Replicas;

namespace Baton.Node.Replicas;

/// <summary>What every follower of a node shares.</summary>
/// <param name="Sources">Where they read their channels' logs.</param>
/// <param name="Options">The replicas' own logs.</param>
/// <param name="Settings">How to follow.</param>
/// <param name="Time">The clock.</param>
/// <param name="Log">The log of all followers.</param>
internal sealed record FollowerSurroundings(
    LogSources Sources,
    ReplicaLogOptions Options,
    FollowSettings Settings,
    TimeProvider Time,
    ILogger Log)
{
    /// <summary>How they look at their files.</summary>
    public CopyChecks Checks { get; } = new(Time);

    /// <summary>The disk budget, through which they open their logs.</summary>
    public ReplicaDisk Disk { get; } = new(Options, Time, Log);

    /// <summary>Pauses between attempts that fail.</summary>
    public ExponentialBackoff Backoff => new(Settings.RetryDelayMs, Settings.RetryMaxDelayMs);
}
