using Baton.Edge.Jobs;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Repair;

/// <summary>Reopens a channel that a damaged journal has closed, once its stopping leader has saved the records from memory.</summary>
internal sealed class RescuedChannels(ChannelTable channels, WalStore store, IOptions<NodeSettings> node, TimeProvider time) : IJobSource
{
    /// <summary>Longer than a stop, and so than its <see cref="MemoryRescue"/>.</summary>
    private TimeSpan RescueTime => TimeSpan.FromMilliseconds(6L * node.Value.DrainTimeoutMs);

    public IEnumerable<Job> Jobs() =>
    [
        new("rescued-channels", "Run `baton repair`: a channel that damage has closed does not reopen by itself.", RunAsync)
        {
            Interval = TimeSpan.FromSeconds(2),
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        foreach (var (channel, failure) in channels.Failures().Where(f => time.GetElapsedTime(f.Failure.Timestamp) < RescueTime))
        {
            if (failure.Cause is WalDamagedException damage && await store.IsRescuedAsync(damage, run.Token))
            {
                await channels.RetryAsync(channel, failure, "its damaged records were saved, and it needs a new term");
            }
        }
    }
}
