using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Segments;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Writers;

/// <summary>Opens the own segments of channels, by the steps of <see cref="WalFence"/>, or only finds their end.</summary>
internal sealed class SegmentLogs(WalDependencies wal, WalFence fence, WalLogReader reader, WalRecovery recovery, WalHistoryKeeper history)
{
    /// <summary>Opens a log outside the journals.</summary>
    public async Task<WalWriter> OpenAsync(string channel, long term, string owner, string openId, WalReplay? replay, CancellationToken ct)
    {
        var fenced = await FenceAsync(channel, term, owner, openId, replay, termAt: null, ct).ConfigureAwait(false);
        fenced = fenced with { Profile = replay?.Profile ?? LogProfile.Default };
        return new WalWriter(stop => new SegmentLog(fenced, wal, fence, reader, history, stop), wal, reader);
    }

    /// <summary>Fences the own log of a journalled channel. <paramref name="termAt"/> gives the term of the record at an LSN.</summary>
    public Task<FencedLog> FenceForFlushesAsync(
        string channel, long term, string owner, string openId, Func<long, long> termAt, CancellationToken stop) =>
        FenceAsync(channel, term, owner, openId, replay: null, termAt, stop);

    /// <summary>Lists the new segment of such a log, which completes its opening.</summary>
    public async Task<SegmentLog> ListAsync(FencedLog fenced, CancellationToken stop)
    {
        var log = new SegmentLog(fenced, wal, fence, reader, history, stop);
        await log.Listed.ConfigureAwait(false);
        return log;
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

    private async Task<FencedLog> FenceAsync(
        string channel,
        long term,
        string owner,
        string openId,
        WalReplay? replay,
        Func<long, long>? termAt,
        CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        ArgumentOutOfRangeException.ThrowIfLessThan(term, 1);
        ArgumentException.ThrowIfNullOrWhiteSpace(owner);
        VersionedManifest held;
        using (WalTrace.Step("Fence"))
        {
            held = await fence.ClaimAsync(channel, term, owner, openId, termAt is not null, cancellationToken).ConfigureAwait(false);
        }

        reader.Note(held.Manifest);
        WalRecovered recovered;
        WalSegmentAppender segment;
        using (WalTrace.Step("Replay"))
        {
            (recovered, segment) = await SettleAsync(held.Manifest, replay, termAt ?? (_ => term), cancellationToken).ConfigureAwait(false);
        }

        wal.Logger.Log(
            termAt is null ? LogLevel.Information : LogLevel.Debug,
            "Opened channel {Channel} at term {Term} for {Owner}: next LSN {NextLsn}, {Segments} segments",
            channel,
            term,
            owner,
            recovered.NextLsn,
            held.Manifest.Segments.Count + 1);
        reader.Index.Restore(channel, replay?.SeekIndex?.Invoke());
        var tail = recovered.Tail is null ? null : reader.Index.WithPlaces(channel, recovered.Tail);
        return new FencedLog(held, tail, segment, recovered.DamagedSnapshots);
    }

    // Steps 3 to 5.
    private async Task<(WalRecovered Recovered, WalSegmentAppender Segment)> SettleAsync(
        WalManifest held, WalReplay? replay, Func<long, long> termAt, CancellationToken cancellationToken)
    {
        var underWay = new List<Task>();
        try
        {
            return await SettleAsync(held, replay, termAt, underWay, cancellationToken).ConfigureAwait(false);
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
        WalManifest held, WalReplay? replay, Func<long, long> termAt, List<Task> underWay, CancellationToken cancellationToken)
    {
        var sealing = held.Tail is { } tail ? fence.SealAsync(held.Channel, tail, cancellationToken) : Task.CompletedTask;
        underWay.Add(sealing);
        var read = await recovery.ReplayAsync(held, replay, before: null, cancellationToken).ConfigureAwait(false);
        var creating = fence.CreateSegmentAsync(held, read.NextLsn, formatVersion: 0, termAt(read.NextLsn), cancellationToken);
        underWay.Add(creating);
        await sealing.ConfigureAwait(false);
        var segment = await creating.ConfigureAwait(false);
        var heading = fence.WriteHeaderAsync(held, segment, cancellationToken);
        underWay.Add(heading);
        var settled = held.Tail is null ? read : await recovery.ReplayAsync(held, replay, read, cancellationToken).ConfigureAwait(false);
        await heading.ConfigureAwait(false);
        if (settled.NextLsn != read.NextLsn)
        {
            segment = await fence.CreateSegmentAsync(held, settled.NextLsn, formatVersion: 0, termAt(settled.NextLsn), cancellationToken)
                .ConfigureAwait(false);
            await fence.WriteHeaderAsync(held, segment, cancellationToken).ConfigureAwait(false);
        }

        return (settled, segment);
    }
}
