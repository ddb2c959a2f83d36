using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Text;
using Baton.Edge.Status;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Monitoring.Status;

/// <summary>The partitions that this gateway finds unavailable. Their leaders may be healthy, and only out of its reach.</summary>
internal sealed class OutageProblems(Outages outages, IOptions<GatewaySettings> settings) : IProblemSource
{
    private const string Fix = "If no other problem explains this, check the gateway's log and its network path to the leaders.";

    /// <inheritdoc/>
    public IEnumerable<ServiceProblem> Problems() => Find(isAnonymous: false);

    /// <summary>The same for a caller without a secret, who is not shown the names of topics.</summary>
    public IEnumerable<ServiceProblem> PublicProblems() => Find(isAnonymous: true);

    private IEnumerable<ServiceProblem> Find(bool isAnonymous)
    {
        var id = settings.Value.Id;
        var byKind = outages.Current().GroupBy(o => o.Kind == OutageKind.EndOffsets ? OutageKind.OffsetLookups : o.Kind, o => o.Name);
        foreach (var alike in byKind.OrderBy(g => g.Key))
        {
            List<string> names = [.. alike.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
            var partitions = isAnonymous ? InWords.Count(names.Count, "partition") : InWords.Few(names);
            var what = alike.Key switch
            {
                OutageKind.Writes => $"write to {partitions}",
                OutageKind.Deletions => $"delete records of {partitions}",
                OutageKind.OffsetLookups => $"look up offsets of {partitions}",
                _ => "read the metadata",
            };
            yield return new ServiceProblem(ServiceProblem.Channel, id, $"Gateway {id} cannot {what}.", Fix);
        }
    }
}
