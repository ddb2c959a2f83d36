using Baton.Edge.Naming;
using Baton.Storage.Cluster;

namespace Baton.Functions.Runtime;

/// <summary>Rewrites the texts that are stored for operators to use Kafka's names and offsets.</summary>
internal sealed class RecordedTexts(KnownNames names, ControlPlaneTables tables, ClusterOptions cluster)
{
    /// <summary>Reads the cluster state only for a name that this instance has not seen.</summary>
    public async ValueTask<string> RewriteAsync(string text, CancellationToken cancellationToken)
    {
        if (names.Text.HasUnknownName(text))
        {
            names.Learn((await ClusterStateRow.ReadAsync(tables.ClusterState, cluster.Id, cancellationToken)).State);
        }

        return names.Text.WithPartitions(text);
    }
}
