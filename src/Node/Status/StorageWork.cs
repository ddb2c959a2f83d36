using Baton.Core.Status;
using Baton.Edge.Jobs;
using Baton.Node.Channels;
using Baton.Storage.Wal.Journals;

namespace Baton.Node.Status;

/// <summary>The background work that belongs to the journal or to a led channel, and ends with it.</summary>
internal sealed class StorageWork(NodeJournal journal, ChannelTable channels) : IJobHealthSource
{
    public IEnumerable<JobHealth> Health() =>
        journal.Health().Concat(channels.Held().SelectMany(led => new[] { led.Snapshots.Health, led.Cleanup.Health }));
}
