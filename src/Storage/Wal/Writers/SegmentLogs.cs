using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Segments;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Writers;

/// <summary>Opens the own segments of channels, by the steps of <see cref="WalFence"/>, or only finds their end.</summary>
internal sealed class SegmentLogs(WalDependencies wal, WalFence fence, WalLogReader reader, WalRecovery recovery, WalHistoryKeeper history)
{
    /// <summary>Fences a channel's own log. <paramref name="termAt"/> gives the term of the record at an LSN.</summary>
    public async Task<FencedLog> FenceAsync(
        string channel, long term, string owner, string openId, Func<long, long> termAt, CancellationToken stop)
    {
        var held = await fence.ClaimAsync(channel, term, owner, openId, entersJournal: true, stop).ConfigureAwait(false);
        reader.Note(held.Manifest);
        var (recovered, segment) = await SettleAsync(held.Manifest, termAt, stop).ConfigureAwait(false);
        wal.Logger.LogDebug(
            "Opened channel {Channel} at term {Term} for {Owner}: next LSN {NextLsn}, {Segments} segments",
            channel,
            term,
            owner,
            recovered.NextLsn,
            held.Manifest.Segments.Count + 1);
        var tail = recovered.Tail is null ? null : reader.Index.WithPlaces(channel, recovered.Tail);
        return new FencedLog(held, tail, segment);
    }

    /// <summary>Lists the new segment of such a log, which completes its opening, and drops the snapshots that did not verify.</summary>
    public async Task<SegmentLog> ListAsync(
        FencedLog fenced, LogProfile profile, IReadOnlyList<WalSnapshotEntry> damagedSnapshots, CancellationToken stop)
    {
        var listed = await fence.ListSegmentAsync(fenced.Held, fenced.SealedTail, fenced.Appender.Segment, damagedSnapshots, stop)
            .ConfigureAwait(false);
        return new SegmentLog(fenced with { Held = listed }, wal, fence, reader, history, stop) { Profile = profile };
    }

    /// <summary>The history as far as the channel's own segments go, and whether it may continue in a journal.</summary>
    public async Task<(WalHistory? History, bool IsJournalled)> ReadOwnHistoryAsync(string channel, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        return await wal.Retry.RunAsync("read the history", _ => ReadOnceAsync(), cancellationToken).ConfigureAwait(false);

        async Task<(WalHistory?, bool)> ReadOnceAsync()
        {
            if (await wal.ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false) is not { } manifest)
            {
                return default;
            }

            reader.Note(manifest);
            try
            {
                var read = await recovery.ReplayAsync(manifest, null, before: null, cancellationToken).ConfigureAwait(false);
                var lastLsn = read.NextLsn - 1;
                return (new WalHistory(manifest.FirstLsn, lastLsn, lastLsn, manifest.SnapshotLsn), manifest.IsJournalled);
            }
            catch (WalDamagedException damage)
            {
                // The tail that was read of may have been sealed and trimmed since.
                if (await wal.ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false) is { } again
                    && again.Revision == manifest.Revision)
                {
                    throw;
                }

                throw new WalStorageUncertainException("read the history", damage);
            }
        }
    }

    // Steps 3 to 5.
    private async Task<(WalRecovered Recovered, WalSegmentAppender Segment)> SettleAsync(
        WalManifest held, Func<long, long> termAt, CancellationToken cancellationToken)
    {
        var underWay = new List<Task>();
        try
        {
            return await SettleAsync(held, termAt, underWay, cancellationToken).ConfigureAwait(false);
        }
        catch (WalDamagedException)
        {
            // What a later holder has deleted is missed here, and is no damage: then this one is fenced.
            await fence.ReadHeldAsync(held, cancellationToken).ConfigureAwait(false);
            throw;
        }
        finally
        {
            // Nothing is under way when this returns. What failed first is what is thrown.
            await Task.WhenAll(underWay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Most of the time the old leader is dead, and nothing has come since its log was read. So the new segment is begun behind what was
    // read, while the old one is sealed and looked at once more. Did something come, the new one is begun anew, and the first is litter.
    private async Task<(WalRecovered Recovered, WalSegmentAppender Segment)> SettleAsync(
        WalManifest held, Func<long, long> termAt, List<Task> underWay, CancellationToken cancellationToken)
    {
        var sealing = held.Tail is { } tail ? fence.SealAsync(held.Channel, tail, cancellationToken) : Task.CompletedTask;
        underWay.Add(sealing);
        var read = await recovery.ReplayAsync(held, null, before: null, cancellationToken).ConfigureAwait(false);
        var creating = fence.CreateSegmentAsync(held, read.NextLsn, termAt(read.NextLsn), cancellationToken);
        underWay.Add(creating);
        await sealing.ConfigureAwait(false);
        var segment = await creating.ConfigureAwait(false);
        var heading = fence.WriteHeaderAsync(held, segment, cancellationToken);
        underWay.Add(heading);
        var settled = held.Tail is null ? read : await recovery.ReplayAsync(held, null, read, cancellationToken).ConfigureAwait(false);
        await heading.ConfigureAwait(false);
        if (settled.NextLsn != read.NextLsn)
        {
            segment = await fence.CreateSegmentAsync(held, settled.NextLsn, termAt(settled.NextLsn), cancellationToken)
                .ConfigureAwait(false);
            await fence.WriteHeaderAsync(held, segment, cancellationToken).ConfigureAwait(false);
        }

        return (settled, segment);
    }
}
