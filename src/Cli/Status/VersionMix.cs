using Baton.Core.Api;
using Baton.Core.Cluster;

namespace Baton.Cli.Status;

/// <summary>Finds servers that are older than <see cref="Releases.Previous"/> beside servers of this release.</summary>
internal static class VersionMix
{
    private static readonly Version Previous = new(0, (int)Releases.Previous, 0);
    private static readonly Version Current = new(0, (int)Releases.Current, 0);

    /// <summary>One problem, or none. A cluster that is old as a whole has none.</summary>
    public static IEnumerable<Problem> Problems(TopologyView topology, GatewayVersion? gateway)
    {
        // A node that has just joined has not reported its version yet.
        var servers = topology.Nodes.Where(n => n is { Failed: false, ProgramVersion: not null })
            .Select(n => new Server($"node {n.NodeId}", n.ProgramVersion))
            .Prepend(new Server("the control plane", topology.ProgramVersion))
            .ToList();
        if (gateway is { Responded: true })
        {
            servers.Add(new Server("the gateway", gateway.ProgramVersion));
        }

        var old = servers.Where(s => s.IsTooOld).Select(s => s.ToString()).ToList();
        if (old.Count > 0 && servers.Find(s => s.Number >= Current) is { } newer)
        {
            yield return new(
                $"Too old to run beside {newer}: {InWords.Few(old)}.",
                $"Stop the old servers and start them with {newer.Reported}, or go back and upgrade one release at a time.");
        }
    }

    /// <summary>Versions before 0.4.0 report none.</summary>
    private sealed record Server(string Name, string? Reported)
    {
        public Version? Number => Version.TryParse(Reported?.Split('-')[0], out var number) ? number : null;

        /// <summary>A version that is not a number, as a private build may report, says nothing about its age.</summary>
        public bool IsTooOld => Reported is null || (Number is { } number && number < Previous);

        public override string ToString() => $"{Name} ({Reported ?? "0.3.0 or older"})";
    }
}
