using Baton.Core.Runtime.Errors;
using Baton.Storage.Wal;

namespace Baton.Node.Recovery.Feed;

/// <summary>
/// The logs that one node leads, as followers see them. Only durable records are served, and those never change, so a leader that was
/// deposed without knowing it serves a prefix of the log.
/// </summary>
internal interface ILeaderLogs
{
    /// <summary>Looks something up in a log that is led at the query's term or a later one.</summary>
    /// <exception cref="WalTrimmedException">The record is no longer retained.</exception>
    public Task<LogResult> QueryAsync(LogQuery query, CancellationToken ct);

    /// <summary>Pushes a channel's batches to a subscription as they become durable.</summary>
    /// <exception cref="ApiException">The node does not lead it at that very term, or it has too many replicas.</exception>
    public IFeed Subscribe(FeedSession.Subscription subscription);
}

/// <summary>A channel's side of a subscription. Disposing of it unsubscribes.</summary>
internal interface IFeed : IDisposable
{
    /// <summary>Everything after this LSN is pushed.</summary>
    public long StartLsn { get; }

    /// <summary>Replicas erase their records below this LSN.</summary>
    public long ErasedBelowLsn { get; }

    /// <summary>The follower has everything through an LSN.</summary>
    public void Report(long lsn);
}

/// <summary>A call to a leader has failed, or its feed has ended. The follower retries.</summary>
internal sealed class FeedException(string message, Exception? inner = null) : Exception(message, inner);
