using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cli.Pairs.Protection;

/// <summary>
/// What commands say of a promoted cluster without a secondary. It changes no exit code: the cluster serves, scripts wait for that after
/// a promotion, and the fix needs the lost region.
/// </summary>
internal static class UnprotectedWarning
{
    /// <summary>The state, without a full stop.</summary>
    public static string Of(string id) => $"{id} is unprotected: it has had no secondary since its promotion";

    /// <summary>The same, if the cluster is in that state; else null.</summary>
    public static string? Of(ReplicateConfigurationView view) =>
        view is { Role: ClusterRole.Standalone, ForceUpdated: true, Superseded: null, ReplacedBy: null } ? Of(view.ClusterId) : null;

    /// <summary>What ends the state.</summary>
    public static string Fix(string id, string? formerPrimary) => formerPrimary is null
        ? "`baton attach` one."
        : $"When {formerPrimary} is back, `baton salvage --cluster {formerPrimary}` lists the exact loss. "
            + $"Then run `baton attach {formerPrimary} --cluster {id}`.";

    /// <inheritdoc cref="Fix(string, string?)"/>
    public static string Fix(ReplicateConfigurationView view) => Fix(view.ClusterId, view.FormerPrimary?.ClusterId);
}
