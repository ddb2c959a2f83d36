namespace Baton.Testing;

/// <summary>An empty cluster of real processes on free ports. It ends when it is disposed of, or with this process.</summary>
public sealed class BatonCluster : BatonEndpoints, IAsyncDisposable
{
    private readonly ThrowawaySession _session;

    private BatonCluster(ThrowawaySession session)
        : base(session.Ready) => _session = session;

    /// <summary>Completes with the tool's exit code when the cluster has ended, for whatever reason.</summary>
    public Task<int> Exited => _session.Exited;

    /// <inheritdoc cref="StartAsync(BatonOptions, CancellationToken)"/>
    public static Task<BatonCluster> StartAsync(CancellationToken cancellationToken = default) =>
        StartAsync(new BatonOptions(), cancellationToken);

    /// <summary>Starts a cluster, and returns when it serves clients. A failed or cancelled start leaves nothing behind.</summary>
    /// <exception cref="BatonException">The tool or Node.js is missing or too old, or the cluster failed to start.</exception>
    /// <exception cref="TimeoutException">It was not ready within <see cref="BatonOptions.StartTimeout"/>.</exception>
    public static async Task<BatonCluster> StartAsync(BatonOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new BatonCluster(await ThrowawaySession.StartAsync(options, ["--control"], cancellationToken).ConfigureAwait(false));
    }

    /// <inheritdoc cref="KillLeaderAsync(string, int, CancellationToken)"/>
    public Task<string> KillLeaderAsync(string topic, CancellationToken cancellationToken = default) =>
        KillLeaderAsync(topic, 0, cancellationToken);

    /// <summary>
    /// Kills the node that leads a partition, by default partition 0, and returns without waiting for the failover. The node stays down
    /// until the next call, which restarts it first. So a test can kill any number of leaders.
    /// </summary>
    /// <returns>The id of the killed node.</returns>
    /// <exception cref="BatonException">The partition does not exist, or the cluster has only one node.</exception>
    public Task<string> KillLeaderAsync(string topic, int partition, CancellationToken cancellationToken = default) =>
        _session.KillLeaderAsync(topic, partition, cancellationToken);

    /// <summary>Ends the cluster's processes, and deletes its files.</summary>
    public ValueTask DisposeAsync() => _session.DisposeAsync();
}
