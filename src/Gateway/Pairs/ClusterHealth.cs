using Baton.Core.Cluster;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Status;

namespace Baton.Gateway.Pairs;

/// <summary>The result of one poll of all nodes.</summary>
/// <param name="nodes">The nodes that responded.</param>
/// <param name="silent">The ids of the others.</param>
internal sealed class ClusterHealth(IReadOnlyList<MirrorHealth> nodes, IReadOnlyList<string> silent)
{
    private readonly HashSet<string> _lagging = new(nodes.SelectMany(n => n.Lag?.Channels ?? []), StringComparer.Ordinal);
    private readonly HashSet<string> _partial = new(nodes.SelectMany(n => n.PartialChannels ?? []), StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<string>> _unreadable = nodes.SelectMany(n => n.ReadReplicas ?? [])
        .GroupBy(replica => replica.ClusterId, StringComparer.Ordinal)
        .ToDictionary(g => g.Key, g => g.SelectMany(replica => replica.Except).ToHashSet(StringComparer.Ordinal), StringComparer.Ordinal);

    /// <summary>Whether the cut of this secondary stands still although the primary serves.</summary>
    public bool IsCutStalled { get; } = nodes.Any(n => n.Lag?.IsCutStalled == true);

    /// <summary>Whether a node of this secondary cannot reach the primary.</summary>
    public bool IsPrimaryUnreachable { get; } = nodes.Any(n => n.Lag?.IsPrimaryUnreachable == true);

    /// <summary>The role, from the metadata leader if that has responded, or else from a node that knows it.</summary>
    public MirrorRoleView? Role => nodes.MaxBy(n => (n.LeadsMetadata, !n.Role.IsAttaching, n.LeadsAny))?.Role;

    /// <summary>
    /// A primary serves while it has any channel, unless it may have been replaced. Any other cluster would mislead the primary's clients
    /// by old metadata.
    /// </summary>
    public bool Serves(bool isPrimary) => isPrimary
        ? nodes.Any(n => n.LeadsAny) && !nodes.Any(n => n.MayBeReplaced)
        : nodes.Any(n => n.LeadsMetadata) && !Lags(MetadataChannel.Name);

    /// <summary>Whether the node did not respond.</summary>
    public bool IsSilent(string nodeId) => silent.Contains(nodeId, StringComparer.Ordinal);

    /// <summary>Whether the channel lags behind a primary that serves.</summary>
    public bool Lags(string channel) => _lagging.Contains(channel);

    /// <summary>At the primary: whether <paramref name="secondary"/> keeps up with the channel.</summary>
    public bool IsReadableAt(string secondary, string channel) => _unreadable.GetValueOrDefault(secondary)?.Contains(channel) == false;

    /// <summary>Whether this secondary was attached without the channel's older records.</summary>
    public bool IsPartial(string channel) => _partial.Contains(channel);
}
