using System.Globalization;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Scale;

/// <summary>Counts the TCP connections between nodes in Linux's tables of sockets.</summary>
internal static class NodeConnections
{
    private const string Established = "01";

    /// <summary>The most that any two nodes have, in both directions together; null where that cannot be seen.</summary>
    public static int? MostBetweenTwo(LocalCluster cluster)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        string[] tables = ["/proc/net/tcp", "/proc/net/tcp6"];
        var remotePorts = tables.Where(File.Exists).SelectMany(table => File.ReadLines(table).Skip(1))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(fields => fields[3] == Established)
            .ToLookup(
                f => $"socket:[{f[9]}]",
                f => int.Parse(f[2][^4..], NumberStyles.HexNumber, CultureInfo.InvariantCulture),
                StringComparer.Ordinal);
        var nodes = cluster.RunningNodes;
        return nodes.SelectMany(a => nodes.Where(b => a < b).Select(b => Count(a, b) + Count(b, a))).Max();

        int Count(int from, int to) => new DirectoryInfo($"/proc/{cluster.NodeProcessId(from)}/fd").EnumerateFileSystemInfos()
            .Count(descriptor => remotePorts[descriptor.LinkTarget ?? ""].Contains(cluster.NodeAddress(to).Port));
    }
}
