using System.Runtime.CompilerServices;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata.Topics;
using Baton.Node.Log.Partitions.Compaction;
using Baton.Node.Pairs.Protection;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Pages;

namespace Baton.Node.Log.Partitions;

/// <summary>Compacts one led partition by its <see cref="CompactionPlan"/>. <see cref="WalCompaction"/> has the crash table.</summary>
internal sealed class PartitionCompaction(
    ChannelLog log, ChannelMirror mirror, KafkaLog kafka, PartitionTransactionLog transactions, CleanupDependencies shared)
{
    /// <summary>A plan sees so many paged segments, and the next plan the following ones.</summary>
    private const int MaxPlannedSegments = 1_024;

    private (WalPage? Root, long FromLsn, IReadOnlyList<WalSegment> Segments) _paged = (null, 0, []);
    private long _attemptedLsn;

    /// <summary>How far the secondaries were when a pass stopped at a transaction whose marker they lacked.</summary>
    private long? _stalledAtLsn;

    /// <summary>The last LSN that is compacted, or may be by a pass in flight.</summary>
    public long ThroughLsn => Math.Max(Volatile.Read(ref _attemptedLsn), log.Storage.Manifest.CompactedLsn);

    private long NowMs => shared.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private long DirtyFromLsn => Math.Max(log.Storage.Manifest.CompactedLsn + 1, log.StartLsn);

    /// <summary>Loads the uncompacted segments that pages list, if those have changed. A plan sees no page.</summary>
    public async Task PrepareAsync(CancellationToken ct)
    {
        var (manifest, fromLsn) = (log.Storage.Manifest, DirtyFromLsn);
        if (manifest.Segments is not [WalPage root, ..] || root.LastLsn < fromLsn)
        {
            _paged = (null, 0, []);
        }
        else if ((_paged.Root, _paged.FromLsn) != (root, fromLsn))
        {
            _paged = (root, fromLsn, await shared.Store.Pages.SegmentsFromAsync(manifest, fromLsn, MaxPlannedSegments, ct));
        }
    }

    /// <summary>What is due now. It costs no call.</summary>
    public CompactionPlan Plan(TopicPolicy policy, long neededFromLsn)
    {
        if (!policy.RunsCompaction || neededFromLsn - 1 <= _stalledAtLsn)
        {
            return CompactionPlan.None;
        }

        var (manifest, fromLsn, stored, nowMs) = (log.Storage.Manifest, DirtyFromLsn, StoredSegments(), NowMs);
        var (bytes, tombstones) = (manifest.Compacted?.Segments.Sum(s => s.LengthBytes) ?? 0, manifest.Compacted?.Tombstones ?? []);
        return log.Index.Read(index => CompactionPlan.Of(
            new CompactionState(manifest.CompactedLsn, bytes, tombstones, index.From(fromLsn), stored, neededFromLsn), policy, nowMs));
    }

    /// <summary>One pass towards an LSN, as far as its keys fit in memory. It is dropped if the topic's policy changes meanwhile.</summary>
    /// <returns>Whether another pass should follow.</returns>
    public async Task<bool> CompactAsync(
        long throughLsn, SalvageHold salvage, TopicPolicy policy, Func<TopicPolicy?> currentPolicy, CancellationToken ct)
    {
        Volatile.Write(ref _attemptedLsn, throughLsn);
        if (log.StartLsn > throughLsn)
        {
            return false;
        }

        bool hasListed;
        var output = await log.Storage.BeginCompactionAsync(ct);
        try
        {
            hasListed = await PassAsync(output, Math.Max(throughLsn, output.From.CompactedLsn), salvage, policy, currentPolicy, ct);
        }
        finally
        {
            log.Index.FollowManifest();
            if (!log.Ended && !ct.IsCancellationRequested)
            {
                await output.AbandonAsync(ct);
            }
        }

        await shared.Store.SweepAsync(log.Name, LogProfile.Default, ct);
        return hasListed && log.Storage.Manifest.CompactedLsn < throughLsn;
    }

    private List<StoredSegment> StoredSegments()
    {
        var (open, manifest, fromLsn) = (log.Storage.OpenSegment, log.Storage.Manifest, DirtyFromLsn);
        var loadedLsn = _paged.Segments is [.., var last] ? last.LastLsn : 0;
        return
        [
            .. _paged.Segments.Concat(manifest.Segments.OfType<WalSegment>().Where(s => s.FirstLsn > loadedLsn))
                .Where(s => s.Sealed && s.FirstLsn < open.FirstLsn).Append(open)
                .Where(s => s.LastLsn >= Math.Max(fromLsn, s.FirstLsn))
                .Select(s => new StoredSegment(
                    s.FirstLsn, s.LastLsn!.Value, FirstAppendMs(s), RangeAt(s, s.LastLsn.Value).LastAppendMs, s.FirstLsn < open.FirstLsn)),
        ];

        long FirstAppendMs(WalSegment segment) => segment.FirstLsn <= manifest.CompactedLsn && manifest.Compacted?.UnerasedSinceMs is { } ms
            ? ms
            : RangeAt(segment, Math.Max(fromLsn, segment.FirstLsn)).FirstAppendMs;
    }

    // A coarse range may have the times of a whole page.
    private TimeRange RangeAt(WalSegment segment, long lsn)
    {
        var range = log.Index.Read(index => index.From(lsn).FirstOrDefault());
        return range.IsCoarse && (range.FirstLsn < segment.FirstLsn || range.LastLsn > segment.LastLsn) && log.Index.IsPaged(range)
            ? SegmentTimes.Whole(segment)
            : range;
    }

    private async Task<bool> PassAsync(
        WalCompaction output, long wantedLsn, SalvageHold salvage, TopicPolicy policy, Func<TopicPolicy?> currentPolicy,
        CancellationToken ct)
    {
        var (startLsn, cleanLsn, nowMs) = (log.StartLsn, output.From.CompactedLsn, NowMs);
        var kept = await KeptRecordsAsync(salvage, ct);
        var pass = new CompactionPass(ReadAsync, log.LastDurableLsn, kept, transactions.Outcomes);
        var throughLsn = await pass.CollectAsync(Math.Max(cleanLsn + 1, startLsn), wantedLsn, shared.Limits.MaxKeys, ct);
        if (throughLsn < wantedLsn && throughLsn < Math.Max(cleanLsn + 1, startLsn))
        {
            _stalledAtLsn = Math.Min(kept.MirroredLsn, log.LastDurableLsn);
            return false;
        }

        TombstoneMark[] marks = [.. (output.From.Compacted?.Tombstones ?? []).SkipWhile(m => m.IsExpired(policy, nowMs))];
        var (expiredThroughLsn, hasOutput) = (marks is [var oldest, ..] ? oldest.FirstLsn - 1 : cleanLsn, false);
        var reusable = new ReusableSegments(output.CompactedSegments, throughLsn);
        var writer = new PassWriter(output, reusable, ReadAsync, pass.DirtyBytes);
        await foreach (var entry in pass.RewriteAsync(startLsn, throughLsn, expiredThroughLsn, reusable, ct))
        {
            await writer.AddAsync(entry, ct);
            hasOutput = true;
        }

        await PrepareAsync(ct);
        if (!hasOutput || currentPolicy() != policy)
        {
            return false;
        }

        var tombstones = pass.LastTombstoneLsn > cleanLsn ? new TombstoneMark(cleanLsn + 1, NowMs).AddTo(marks) : marks;
        var partlyCompacted = StoredSegments().Find(s => s.FirstLsn <= throughLsn && throughLsn < s.LastLsn);
        await log.Removals.RecordPassAsync(throughLsn, ct);
        await output.ListAsync(tombstones, pass.RemovedTombstoneLsn, partlyCompacted?.FirstAppendMs, ct);
        shared.Metrics.Compacted(output.WrittenBytes);
        return true;
    }

    /// <summary>What a pass of compaction that begins now must keep.</summary>
    private async Task<KeptRecords> KeptRecordsAsync(SalvageHold salvage, CancellationToken ct)
    {
        var ends = await kafka.DurableEndsAsync(ct);
        var (kept, durable) = await log.LockedAsync(
            () => (new KeptRecords((ends.EndLsn - 1, ends.StableLsn - 1), log.Machine.ProducerLsns(), log.Voids), log.Tail),
            ct: CancellationToken.None);

        // A producer's earlier batch may go only when its last is durable.
        await log.SettledAsync(durable);
        await salvage.RefreshAsync(ct);
        return kept with
        {
            IsClusterAway = shared.Role.PlaceOf(log.Name).State?.Slots.Count > shared.Role.Mirror?.Peers.Count + 1,
            MirroredLsn = mirror.NeededFromLsn() - 1 ?? 0,
            SalvagedFromLsn = salvage.FromLsn,
            SalvagedTxnIds = salvage.TxnIds.ToHashSet(),
        };
    }

    private async IAsyncEnumerable<WalEntry> ReadAsync(long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var entry in shared.Store.ReadCompactedAsync(log.Name, fromLsn, throughLsn, ct))
        {
            log.ThrowIfEnded();
            yield return entry;
        }
    }
}
