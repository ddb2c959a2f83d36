namespace Baton.Testing;

/// <summary>
/// Two clusters as in two regions: a primary, and a secondary that mirrors all topics and groups. Both end when the pair is disposed of,
/// or with this process.
/// </summary>
public sealed class BatonPair : IAsyncDisposable
{
    private readonly ThrowawaySession _session;

    private BatonPair(ThrowawaySession session)
    {
        _session = session;
        BootstrapServers = (string)session.Ready["bootstrapServers"]!;
        Primary = new BatonEndpoints(session.Ready["primary"]!);
        Secondary = new BatonEndpoints(session.Ready["secondary"]!);
    }

    /// <summary>The Kafka addresses of both clusters. A client that has them follows a promotion by itself.</summary>
    public string BootstrapServers { get; }

    /// <summary>
    /// One Kafka address that follows the primary, in place of <see cref="BootstrapServers"/>. It is for frameworks that restart their
    /// consumer when an address is down, such as MassTransit and CAP.
    /// </summary>
    public string PairName => (string)_session.Ready["pairName"]!;

    /// <summary>The cluster that started as the primary.</summary>
    public BatonEndpoints Primary { get; }

    /// <summary>
    /// The cluster that started as the secondary, also after its promotion. Until then it sends Kafka clients to the primary, so read its
    /// own copy over HTTP.
    /// </summary>
    public BatonEndpoints Secondary { get; }

    /// <inheritdoc cref="StartAsync(BatonPairOptions, CancellationToken)"/>
    public static Task<BatonPair> StartAsync(CancellationToken cancellationToken = default) =>
        StartAsync(new BatonPairOptions(), cancellationToken);

    /// <summary>Starts both clusters, and returns when the secondary mirrors. A failed or cancelled start leaves nothing behind.</summary>
    /// <exception cref="BatonException">The tool or Node.js is missing or too old, or a cluster failed to start.</exception>
    /// <exception cref="TimeoutException">They were not ready within <see cref="BatonOptions.StartTimeout"/>.</exception>
    public static async Task<BatonPair> StartAsync(BatonPairOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        string[] flags = options.RpoZero ? ["--pair", "--rpo-zero"] : ["--pair"];
        return new BatonPair(await ThrowawaySession.StartAsync(options, flags, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Waits until a promotion would keep all that was acknowledged before this call. Producers may go on meanwhile.</summary>
    /// <exception cref="BatonException">The link is cut, the primary is killed or replaced, or two minutes have passed.</exception>
    public Task WaitForSecondaryAsync(CancellationToken cancellationToken = default) =>
        _session.PostAsync("wait-for-secondary", cancellationToken);

    /// <summary>Cuts the network between the clusters, so that nothing more is mirrored. Clients still reach both.</summary>
    public Task CutLinkAsync(CancellationToken cancellationToken = default) => _session.PostAsync("cut-link", cancellationToken);

    /// <summary>Restores the network between the clusters.</summary>
    public Task RestoreLinkAsync(CancellationToken cancellationToken = default) => _session.PostAsync("restore-link", cancellationToken);

    /// <summary>Kills the gateway, the nodes and the control plane of <see cref="Primary"/>, for good.</summary>
    public Task KillPrimaryAsync(CancellationToken cancellationToken = default) => _session.PostAsync("kill-primary", cancellationToken);

    /// <summary>Promotes <see cref="Secondary"/> by force, and returns when it accepts writes. What it has not mirrored is lost.</summary>
    public Task PromoteAsync(CancellationToken cancellationToken = default) => _session.PostAsync("promote", cancellationToken);

    /// <inheritdoc cref="KillLeaderAsync(string, int, CancellationToken)"/>
    public Task<string> KillLeaderAsync(string topic, CancellationToken cancellationToken = default) =>
        KillLeaderAsync(topic, 0, cancellationToken);

    /// <summary>As <see cref="BatonCluster.KillLeaderAsync(string, int, CancellationToken)"/>, in the cluster that takes writes.</summary>
    public Task<string> KillLeaderAsync(string topic, int partition, CancellationToken cancellationToken = default) =>
        _session.KillLeaderAsync(topic, partition, cancellationToken);

    /// <summary>Ends the processes of both clusters, and deletes their files.</summary>
    public ValueTask DisposeAsync() => _session.DisposeAsync();
}
