using Baton.Core.Cluster;
using Baton.Core.Runtime.Time;
using Baton.Node.Log;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.Options;

namespace Baton.Node.Repair;

/// <summary>Reads back what this node's successors would need. Where that is damaged, it writes it again from memory.</summary>
internal sealed partial class MemoryRescue(
    NodeJournal journal, ChannelTable channels, WalStore store, IOptions<NodeSettings> node, TimeProvider time, ILogger<MemoryRescue> log)
{
    /// <summary>Returns the damaged blobs whose content it has stored again.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<IReadOnlyList<string>> RunAsync(CancellationToken ct) =>
        [.. (await Task.WhenAll(journal.RescueAsync(ct), RescueMetadataAsync(ct))).OfType<WalDamagedException>().Select(d => d.Segment)];

    /// <summary>
    /// Makes sure of what a takeover reads, for half of <c>Node:DrainTimeoutMs</c> at most. The metadata gets a new snapshot, which is
    /// faster than reading its log since the last one.
    /// </summary>
    public Task BeforeHandOverAsync(CancellationToken ct) => TryAsync(
        "the newest blocks and the metadata",
        node.Value.DrainTimeoutMs / 2,
        limit => Task.WhenAll(
            journal.PrepareHandOverAsync(limit),
            channels.Find(MetadataChannel.Name)?.Snapshots.SaveStateAsync(limit) ?? Task.CompletedTask),
        ct);

    /// <summary>Checks the whole journal, for twice <c>Node:DrainTimeoutMs</c> at most.</summary>
    public Task AfterHandOverAsync(CancellationToken ct) => TryAsync("the journal", 2 * node.Value.DrainTimeoutMs, journal.RescueAsync, ct);

    // No failure keeps the node from stopping.
    private async Task TryAsync(string what, int timeoutMs, Func<CancellationToken, Task> check, CancellationToken ct)
    {
        using var limit = new Deadline(TimeSpan.FromMilliseconds(timeoutMs), time, ct);
        try
        {
            await check(limit.Token).WaitAsync(limit.Token);
        }
        catch (Exception e)
        {
            LogUnchecked(log, what, e.Message);
        }
    }

    private async Task<WalDamagedException?> RescueMetadataAsync(CancellationToken ct)
    {
        if (channels.Find(MetadataChannel.Name) is not { } led)
        {
            return null;
        }

        try
        {
            var replay = new WalReplay(_ => ValueTask.CompletedTask, _ => ValueTask.FromResult(true)) { Profile = LogProfiles.Metadata };
            await store.ReplayAsync(led.Name, replay, ct);
            return null;
        }
        catch (WalDamagedException damage) when (damage.IsOfRow)
        {
            // No snapshot can be listed before the repair, whose scan reports the row.
            return null;
        }
        catch (WalDamagedException damage)
        {
            LogMetadataDamaged(log, damage);
            await led.Snapshots.SaveStateAsync(ct);
            return damage;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Stopping without having checked {What} for damage: {Reason}")]
    private static partial void LogUnchecked(ILogger log, string what, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The metadata log is damaged; writing a snapshot from memory")]
    private static partial void LogMetadataDamaged(ILogger log, Exception exception);
}
