using Baton.Edge.Naming;
using Baton.Storage.Cluster;

namespace Baton.Functions.Hosting;

/// <summary>Gives the sentences that are stored for operators Kafka's names and offsets.</summary>
internal sealed class RecordedTexts(KnownNames names, ControlPlaneTables tables, ClusterOptions cluster)
{
    /// <summary>The sentence as it is to be stored. It reads the cluster state only for a name that this instance has not seen.</summary>
    public async ValueTask<string> RewriteAsync(string text, CancellationToken cancellationToken)
    {
        if (names.Text.HasUnknownName(text))
        {
            names.Learn((await ClusterStateRow.ReadAsync(tables.ClusterState, cluster.Id, cancellationToken)).State);
        }

        return names.Text.WithNamesAndOffsets(text);
    }
}
