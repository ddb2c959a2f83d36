using System.Globalization;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;

namespace Baton.Core.Cluster;

/// <summary>Limits channels so that the cluster state still fits its table row after later failovers, replica changes and joins.</summary>
/// <remarks>
/// The row's present size says little. A new channel compresses to a few bytes, and takes ten times as much once its term and the LSNs of
/// its replicas differ from its neighbours'. So each channel is charged the compressed size that it can reach. The charge depends only on
/// its name and its replication factor. <c>StateRowHeadroomTests</c> checks the numbers against the real encoding, with
/// 100 nodes, terms up to a million, LSNs up to a trillion and one surplus replica in every channel.
/// </remarks>
public static class StateSize
{
    /// <summary>The channels' share of the row's 960 KiB. The rest is for nodes, the pause and the notes of recent failovers.</summary>
    public const int MaxChannelBytes = 768 * 1024;

    // Leader, term, index and topic id.
    private const int ChannelBytes = 24;

    // Node, mode, state and LSN.
    private const int ReplicaBytes = 15;

    /// <summary>Null if the row has room for the new channels of <paramref name="wanted"/> and its raised factors; else a 409.</summary>
    public static ApiError? CheckRoom(ClusterState state, IEnumerable<WantedChannel> wanted)
    {
        ArgumentNullException.ThrowIfNull(state);
        var exists = wanted.ToLookup(w => state.Channels.ContainsKey(w.Name));
        var added = exists[false].Select(w => (w.Name, w.ReplicationFactor)).ToList();
        var raised = exists[true].Where(w => w.TopicId is not null && w.ReplicationFactor > state.Channels[w.Name].ReplicationFactor)
            .ToDictionary(w => w.Name, w => w.ReplicationFactor, StringComparer.Ordinal);
        if (added.Count + raised.Count == 0)
        {
            return null;
        }

        var bytes = BytesOf(state.Channels.Select(c => (c.Key, raised.GetValueOrDefault(c.Key, c.Value.ReplicationFactor))).Concat(added));
        var more = added.Count > 0 ? string.Create(CultureInfo.InvariantCulture, $"{added.Count} more") : "more replicas";
        return bytes <= MaxChannelBytes ? null : Caps.ClusterStateBytes.Exceeded(ApiErrorCode.Conflict, string.Create(
            CultureInfo.InvariantCulture,
            $"The cluster has {state.Channels.Count} channels; with {more} they could take {bytes} bytes of the cluster state, "
            + $"which has room for {MaxChannelBytes}. Delete topics first, or use fewer partitions, fewer replicas or shorter names."));
    }

    /// <summary>What the channels of <paramref name="state"/> have reserved.</summary>
    public static long ReservedBytes(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return BytesOf(state.Channels.Select(c => (c.Key, c.Value.ReplicationFactor)));
    }

    // In the order in which they are stored: a prefix that a name shares with the one before it compresses to nothing.
    private static long BytesOf(IEnumerable<(string Name, int ReplicationFactor)> channels)
    {
        var (bytes, previous) = (0L, "");
        foreach (var (name, factor) in channels)
        {
            // A rebalance or a drain adds a replica before it removes one, but not to a channel that has none.
            var replicas = factor > 1 ? factor : 0;
            bytes += ChannelBytes + name.Length - name.AsSpan().CommonPrefixLength(previous) + (replicas * ReplicaBytes);
            previous = name;
        }

        return bytes;
    }
}
