using Aspire.Hosting.ApplicationModel;
using Baton.Testing;

namespace Aspire.Hosting;

/// <summary>A Baton cluster. Its connection string is the <c>bootstrap.servers</c> of Kafka clients.</summary>
public sealed class BatonResource : Resource, IResourceWithConnectionString
{
    internal BatonResource(string name, ParameterResource? deployedServers = null)
        : base(name)
    {
        ConnectionStringExpression = deployedServers is null
            ? ReferenceExpression.Create($"{new LocalServers(this)}")
            : ReferenceExpression.Create($"{deployedServers}");
    }

    /// <inheritdoc/>
    public ReferenceExpression ConnectionStringExpression { get; }

    internal TaskCompletionSource<BatonCluster> Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waits for the local cluster, so that a test can kill its leaders. The app host disposes of it.</summary>
    /// <exception cref="BatonException">It failed to start.</exception>
    public Task<BatonCluster> GetClusterAsync(CancellationToken cancellationToken = default) => Started.Task.WaitAsync(cancellationToken);

    // The cluster binds a free port itself, so the address is known only when it is ready.
    private sealed class LocalServers(BatonResource resource) : IValueProvider, IManifestExpressionProvider
    {
        public string ValueExpression => $"{{{resource.Name}.connectionString}}";

        public async ValueTask<string?> GetValueAsync(CancellationToken cancellationToken = default) =>
            (await resource.GetClusterAsync(cancellationToken).ConfigureAwait(false)).BootstrapServers;
    }
}
