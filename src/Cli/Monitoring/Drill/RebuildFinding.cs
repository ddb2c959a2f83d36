using Baton.Cli.Monitoring.Doctor;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Drill;

/// <summary>Whether a cluster of the pair would take writes if it were rebuilt empty.</summary>
internal static class RebuildFinding
{
    /// <summary>Only a note, since a promotion works without the setting.</summary>
    public static IEnumerable<Finding> Of(IReadOnlyList<ReplicateConfigurationView> clusters)
    {
        var unmarked = clusters.Where(c => !c.IsDeployedForPair).Select(c => c.ClusterId).Order(StringComparer.Ordinal).ToList();
        if (unmarked.Count > 0)
        {
            yield return new(
                "rebuild",
                Verdict.Note,
                $"Cluster:Paired=true is missing on {InWords.Few(unmarked)}. If such a cluster is rebuilt, it takes writes beside "
                    + "the primary, and the next attach sets them aside.",
                "Set it on the control plane. In Azure, `azd up` does so. For `baton local`, give --for-pair.");
        }
    }
}
