using Baton.Core.Monitoring.Status;
using Baton.Edge.Jobs;
using Baton.Storage.Wal.Takeover;

namespace Baton.Node.Log.Channels.Upkeep;

/// <summary>The background work that belongs to the journal or to a led channel, and ends with it.</summary>
internal sealed class StorageWork(NodeJournal journal, ChannelTable channels) : IJobHealthSource
{
    public IEnumerable<JobHealth> Health() =>
        journal.Health()
            .Concat(channels.Held().Select(led => led.Snapshots.Health))
            .Concat(channels.Partitions().Select(partition => partition.Cleanup.Health));
}
