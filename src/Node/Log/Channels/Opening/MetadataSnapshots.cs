using Baton.Core.Cluster;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Node.Metadata;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Channels.Opening;

/// <summary>The catalogue within the snapshots of its log.</summary>
internal static class MetadataSnapshots
{
    /// <summary>The catalogue of a snapshot at <paramref name="lsn"/>; null where it has none that can be used.</summary>
    public static MetadataState? TryDecode(ChannelSnapshot content, long lsn, out string? problem)
    {
        if (content.Metadata is null)
        {
            problem = "it has no metadata";
            return null;
        }

        var state = MetadataSnapshot.TryDecode(content.Metadata, out problem);
        if (state is not null && state.LastLsn != lsn)
        {
            (problem, state) = ($"its metadata is at LSN {state.LastLsn}", null);
        }

        return state;
    }

    /// <summary>Decodes a cluster's snapshots for the metadata's history.</summary>
    public static DecodeReplayStart DecoderFor(string clusterId) => snapshot => TryDecodeStart(clusterId, snapshot);

    private static ReplayStart? TryDecodeStart(string clusterId, WalSnapshot snapshot)
    {
        if (ChannelSnapshot.TryDecode(snapshot.Content.Span, out _) is not { } content
            || ChannelMachine.TryRestore(clusterId, MetadataChannel.Name, content.Machine, out _) is not { } machine
            || TryDecode(content, snapshot.Lsn, out _) is not { } state)
        {
            return null;
        }

        var place = TimeIndex.TryDecode(content.TimeIndex ?? [])?.PlaceBefore(snapshot.Lsn);
        return new ReplayStart(state, machine.LastTimeTick, place.GetValueOrDefault());
    }
}
