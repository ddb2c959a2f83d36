using Baton.Core.Http.Routes;
using Baton.Core.Promotion;
using Baton.Node.Cluster;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>Tells the absence of one node from that of its whole cluster, by asking the other nodes.</summary>
internal sealed class RunningNodes(ICluster cluster, StatusCalls calls, IOptions<NodeSettings> self)
{
    /// <summary>Whether any of them knows that this cluster is the primary. One that is leaving counts too.</summary>
    public async Task<bool> VouchAsync(CancellationToken ct)
    {
        var asked = cluster.Known?.Nodes.Where(n => n.Key != self.Value.Id && n.Value.RemovedAt is null)
            .Select(n => calls.CallAsync(n.Key, n.Value.Endpoint, MirrorRoutes.MirrorRole, ct)).ToList() ?? [];
        await foreach (var call in Task.WhenEach(asked))
        {
            if (ReturningPrimary.IsVouchedFor((await call).Response))
            {
                return true;
            }
        }

        return false;
    }
}
