using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Status;

/// <summary>Finds servers that this release does not work with: see <see cref="Releases.Accepts"/>.</summary>
internal static class VersionMix
{
    /// <summary>One problem, or none.</summary>
    public static IEnumerable<Problem> Problems(TopologyView topology, GatewayVersion? gateway)
    {
        // A node that has just joined has not reported its version yet.
        var servers = topology.Nodes.Where(n => n is { Failed: false, ProgramVersion: not null })
            .Select(n => (Name: $"node {n.NodeId}", Version: n.ProgramVersion))
            .Prepend((Name: "the control plane", Version: topology.ProgramVersion))
            .ToList();
        if (gateway is { Responded: true })
        {
            servers.Add(("the gateway", gateway.ProgramVersion));
        }

        var old = servers.Where(s => !Releases.Accepts(s.Version)).Select(s => $"{s.Name} ({s.Version ?? "no version"})").ToList();
        if (old.Count > 0)
        {
            yield return new(
                $"Too old for Baton {ProgramVersion.Number}: {InWords.Few(old)}.",
                "Upgrade them as docs/operate/upgrade.md describes. Until then, use the `baton` of their release.");
        }
    }
}
