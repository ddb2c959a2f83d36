using Baton.Core.Retries;
using Baton.Node.Replicas.Feed;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas;

/// <summary>What every follower of a node shares.</summary>
/// <param name="Store">The logs in the storage.</param>
/// <param name="LeaderLost">Hears of channels whose leader does not answer.</param>
/// <param name="CopyGrown">Hears now and then of channels whose leader pushes.</param>
/// <param name="Client">Calls to leaders.</param>
/// <param name="Options">The replicas' own logs.</param>
/// <param name="Settings">How to follow.</param>
/// <param name="Time">The clock.</param>
/// <param name="Log">The log of all followers.</param>
internal sealed record FollowerSurroundings(
    WalStore Store,
    Action<string> LeaderLost,
    Action<string> CopyGrown,
    FeedClient Client,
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
