using System.Collections.Concurrent;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Pair;

/// <summary>Delays the bytes between a cluster's nodes and the other cluster, by half a round trip in each direction.</summary>
/// <remarks>
/// A node advertises one address to both clusters, so a relay there sorts the connections. TLS hides their content, so it asks Linux which
/// process has called. A cluster's own connections pass that relay without a delay. With a round trip of zero there are no relays.
/// </remarks>
internal sealed class DelayedLink(TimeSpan roundTrip) : IAsyncDisposable
{
    private static readonly string[] SocketTables = ["/proc/net/tcp6", "/proc/net/tcp"];

    private readonly ConcurrentBag<TcpRelay> _relays = [];
    private volatile (string ClusterId, int Id)[] _processes = [];

    /// <summary>The options of a cluster whose nodes the other one reaches over this link.</summary>
    public LocalClusterOptions RelayNodes(LocalClusterOptions options)
    {
        if (roundTrip == TimeSpan.Zero)
        {
            return options;
        }

        var advertised = Enumerable.Range(0, options.Nodes).Select(_ => NewRelay(TimeSpan.Zero)).ToList();
        var delayed = Enumerable.Range(0, options.Nodes).Select(_ => NewRelay(roundTrip / 2)).ToList();
        return options with
        {
            NodeSettingsOf = i => new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["Node__Endpoint"] = $"{(options.Tls is null ? "http" : "https")}://{advertised[i].Address.Authority}/",
            },
            NodeStarted = (i, node) =>
            {
                delayed[i].Aim(node);
                advertised[i].Aim(port => IsRemote(options.ClusterId, port, advertised[i].Address.Port) ? delayed[i].Address : node);
            },
        };
    }

    /// <summary>Names the two ends, whose processes must not restart. Call it before the clusters learn of each other.</summary>
    public void Connect(LocalCluster one, LocalCluster other) =>
        _processes = [.. new[] { one, other }.SelectMany(cluster => cluster.ProcessIds, (cluster, id) => (cluster.ClusterId, id))];

    public async ValueTask DisposeAsync() => await Task.WhenAll(_relays.Select(r => r.DisposeAsync().AsTask()));

    private static bool HasSocket(int processId, string socket)
    {
        try
        {
            return new DirectoryInfo($"/proc/{processId}/fd").EnumerateFileSystemInfos().Any(fd => fd.LinkTarget == socket);
        }
        catch (Exception e) when (e is DirectoryNotFoundException or UnauthorizedAccessException)
        {
            // The process has just been killed.
            return false;
        }
    }

    private bool IsRemote(string clusterId, int callerPort, int relayPort)
    {
        var (local, remote) = ($":{callerPort:X4}", $":{relayPort:X4}");
        var sockets = from line in SocketTables.Where(File.Exists).SelectMany(File.ReadLines)
                      where line.Contains(local, StringComparison.Ordinal)
                      let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                      where fields[1].EndsWith(local, StringComparison.Ordinal) && fields[2].EndsWith(remote, StringComparison.Ordinal)
                      select $"socket:[{fields[9]}]";
        return sockets.FirstOrDefault() is { } socket && Array.Exists(_processes, p => p.ClusterId != clusterId && HasSocket(p.Id, socket));
    }

    private TcpRelay NewRelay(TimeSpan oneWay)
    {
        var relay = new TcpRelay();
        relay.Delay(oneWay);
        _relays.Add(relay);
        return relay;
    }
}
