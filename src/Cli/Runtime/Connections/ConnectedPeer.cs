using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cli.Runtime.Connections;

/// <summary>Another cluster of a pair, as it is connected on this machine.</summary>
internal sealed record ConnectedPeer(NamedCluster Cluster, ReplicateConfigurationView View)
{
    /// <summary>
    /// Finds the peer with this id. Ids repeat between pairs, and a rebuilt cluster has the address of the lost one. So the connected
    /// cluster must also know <paramref name="own"/>, and have either the configured address or the same lineage.
    /// </summary>
    /// <param name="own">The cluster whose peer is wanted.</param>
    /// <param name="view">Its configuration.</param>
    /// <param name="id">The peer's cluster id.</param>
    /// <param name="ct">Cancels the calls.</param>
    /// <exception cref="CannotLookException">It is not connected, or does not respond.</exception>
    public static async Task<ConnectedPeer> FindAsync(ClusterApi own, ReplicateConfigurationView view, string id, CancellationToken ct)
    {
        if (EntryOf(view, id) is not { } entry)
        {
            throw new CannotLookException(Printable.Plain($"{view.ClusterId} is not paired with a cluster '{id}'."), "See `baton status`.");
        }

        if (ClusterProfiles.Read().NameOf(entry) is not { } name)
        {
            throw new CannotLookException(
                Printable.Plain($"Cluster {id} at {entry.Uri} is not connected."), "Run `baton connect` for it.");
        }

        using var other = new ClusterApi(NamedCluster.Of(name));
        var theirs = await other.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);
        var isPaired = theirs.ClusterId == id && EntryOf(theirs, view.ClusterId) is { } known
            && IsSame(known.Uri, EntryOf(view, view.ClusterId)?.Uri ?? $"{own.Cluster.Profile.ControlPlane}")
            && (IsSame(entry.Uri, $"{other.Cluster.Profile.ControlPlane}") || await HaveSameLineageAsync(own, other, ct));
        return isPaired ? new ConnectedPeer(other.Cluster, theirs) : throw new CannotLookException(
            Printable.Plain($"The cluster that is connected as {name} is not paired with {view.ClusterId}."),
            Printable.Plain($"Check `baton clusters`: {view.ClusterId} knows {id} at {entry.Uri}."));
    }

    private static ReplicateCluster? EntryOf(ReplicateConfigurationView view, string id) =>
        view.Configuration?.Find(id) ?? Array.Find([view.ReplacedBy, view.FormerPrimary], entry => entry?.ClusterId == id);

    private static bool IsSame(string? address, string? other) => ClusterAddress.Normal(address) == ClusterAddress.Normal(other);

    private static async Task<bool> HaveSameLineageAsync(ClusterApi own, ClusterApi other, CancellationToken ct) =>
        (await MetadataClient.AskAsync(own, MetadataRoutes.ReadRole, ct)).Lineage is { } lineage
        && (await MetadataClient.AskAsync(other, MetadataRoutes.ReadRole, ct)).Lineage == lineage;
}
