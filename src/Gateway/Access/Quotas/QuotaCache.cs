using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Edge.Jobs;
using Baton.Gateway.Cluster;

namespace Baton.Gateway.Access.Quotas;

/// <summary>The cluster's quotas. It never goes back in LSN, and keeps the last view while no node responds.</summary>
internal sealed class QuotaCache(RouteClient nodes, MetadataPoll poll) : IJobSource
{
    private volatile QuotaTable _table = new([]);
    private long _lsn;

    public QuotaTable Current => _table;

    public IEnumerable<Job> Jobs() => [poll.JobFor("quota-cache", "quotas", ReadAsync)];

    private async Task<bool> ReadAsync(RouteEntry node, TimeSpan wait, CancellationToken ct)
    {
        if (await nodes.QuotasAsync(node, _lsn, wait, ct) is not { } view || view.Lsn <= _lsn)
        {
            return false;
        }

        (_lsn, _table) = (view.Lsn, new QuotaTable(view.Quotas));
        return true;
    }
}
