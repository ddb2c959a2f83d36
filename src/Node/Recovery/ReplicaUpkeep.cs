using Baton.Edge.Jobs;
using Baton.Node.Log.Channels;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;

namespace Baton.Node.Recovery;

/// <summary>
/// Maintains the replica store at startup and every second, and closes it when all its users have stopped.
/// <para>
/// So a missing file is noticed within a second, and its records are fetched again. Each run also checks 16 batches or 256 KiB, and deletes
/// or zeroes what the leader has erased, in up to half of the disk's time. An unassigned replica is erased after
/// <c>Replicas:KeepUnwantedMs</c>, but not while its channel has no leader or the cluster state is unreadable.
/// </para>
/// </summary>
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
