using Baton.Edge.Jobs;
using Baton.Node.Channels;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;

namespace Baton.Node.Replicas;

/// <summary>Maintains the replica store at startup and every second, and closes it when all its users have stopped.</summary>
internal sealed class ReplicaUpkeep(ReplicaStore store, ChannelTable channels) : IJobSource
{
    private const string Fix = "Check the disk of 'Replicas:Folder', or replace the node. Reads go to the storage account meanwhile.";

    public IEnumerable<Job> Jobs() =>
    [
        new("replica-disk", Fix, MaintainAsync)
        {
            Interval = TimeSpan.FromSeconds(1),

            // No failover makes a disk fail.
            Grace = TimeSpan.FromSeconds(3),
            AfterShutdown = store.CloseAsync,
        },
    ];

    private async Task MaintainAsync(JobRun run)
    {
        // No feed tells the replica of a channel that this node now leads.
        foreach (var led in channels.Held())
        {
            store.Find(led.Name)?.EraseBelow(led.Replicas.ErasedBelowLsn);
        }

        await store.MaintainAsync(run.Token);
        if (!store.IsResponding)
        {
            // A reader's call hangs, although this run has got by.
            throw new DiskTimeoutException();
        }
    }
}
