using Baton.Core.Log.Channels;
using Baton.Node.Cluster;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Channels.Opening;

/// <content>
/// A new metadata leader continues from this node's replica. A replica has only durable records, and only a repair takes any back.
/// <code>
/// the replica                                      the leader starts from
/// follows, or this node led last                   the replica
/// is not loaded, or is older than the snapshot     the snapshot
/// was found to differ, or the log was repaired     the snapshot
/// is ahead of the log                              nothing: the log is damaged
/// </code>
/// </content>
internal sealed partial class ChannelRecovery
{
    /// <summary>Records behind the snapshot that the replica had, and that were not read.</summary>
    public long ResumedRecords { get; private set; }

    /// <summary>See <see cref="WalReplay.Resume"/>.</summary>
    public long? Resume(MetadataCopy replica, WalManifest manifest)
    {
        if (manifest.RepairGaps is not null || replica.State.LastLsn < Math.Max(1, manifest.SnapshotLsn)
            || replica.Fork() is not var (state, machine))
        {
            return null;
        }

        (Machine, Metadata, SnapshotLsn, ResumedRecords) = (machine, state, manifest.SnapshotLsn, state.LastLsn - manifest.SnapshotLsn);
        Aborts = AbortIndex.Restore(null, machine);
        return state.LastLsn + 1;
    }
}
