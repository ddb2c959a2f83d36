using Baton.Edge.Connections;

namespace Baton.Node.Cluster;

/// <summary>The nodes of another cluster. The one that responded last comes first.</summary>
/// <param name="address">Of that cluster's control plane.</param>
internal sealed class KnownNodes(string address)
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task? _refresh;
    private long _refreshedAt;

    public string Address => address;

    public IReadOnlyList<Uri> Nodes { get; private set; } = [];

    public void Learn(IReadOnlyList<Uri> nodes)
    {
        lock (_gate)
        {
            Nodes = [.. Nodes.Intersect(nodes).Union(nodes.Where(n => n.IsAbsoluteUri && n.IsHttp()))];
        }
    }

    public void Prefer(Uri node)
    {
        lock (_gate)
        {
            Nodes = [.. Nodes.OrderBy(n => n != node)];
        }
    }

    /// <summary>Callers share one read, and its result for a second.</summary>
    public Task RefreshAsync(Func<Task<IReadOnlyList<Uri>>> readAsync, TimeProvider time)
    {
        lock (_gate)
        {
            if (_refresh is null || (_refresh.IsCompleted && time.GetElapsedTime(_refreshedAt) >= RefreshInterval))
            {
                _refreshedAt = time.GetTimestamp();
                _refresh = Task.Run(async () => Learn(await readAsync()));
            }

            return _refresh;
        }
    }
}
