namespace Baton.Node.Replicas.Feed;

/// <summary>A follower's subscription to one channel, on a link or on a connection of its own. Disposing of it unsubscribes.</summary>
internal interface IFeed : IAsyncDisposable
{
    /// <summary>What the leader has pushed.</summary>
    public FeedBuffer Buffer { get; }

    /// <summary>Tells the leader how far this follower is.</summary>
    /// <exception cref="FeedException">The leader did not take the report.</exception>
    public Task ReportAsync(long flushedLsn, CancellationToken ct);
}
