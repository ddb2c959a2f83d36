using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;
using Baton.Node.Pairs.Protection;

namespace Baton.Node.Log.Partitions;

/// <summary>
/// Both sides of <c>attach --since</c> for one partition. The primary ships a gap and nothing else. The secondary moves its start behind
/// that gap before it asks for more.
/// <code>
/// a crash             leaves                          and the next leader
/// before the gap      an empty log                    asks again
/// before the start    a log that ends with the gap    moves the start; a promoted one has readers skip the gap
/// after the start     a partial start                 keeps it until the primary's start passes it
/// </code>
/// </summary>
internal sealed class PartialHistory(ChannelLog log, ChannelMirror mirror, KafkaLog kafka)
{
    private long _checkedLsn;
    private Search? _search;

    /// <summary>
    /// An LSN below which every record was appended before <paramref name="sinceMs"/> and is in no open transaction. It is as exact as the
    /// time index.
    /// </summary>
    public async Task<long> FirstLsnSinceAsync(long sinceMs, CancellationToken ct)
    {
        // Read first: the index has every record below it.
        var lsn = Math.Min(log.ConfirmedLsn, log.LastDurableLsn) + 1;
        var startLsn = log.StartLsn;
        while (log.Index.Read(i => i.From(startLsn).Where(r => r.LastAppendMs >= sinceMs).Take(1).ToArray()) is [var range])
        {
            if (!range.IsCoarse || range.FirstAppendMs >= sinceMs)
            {
                lsn = Math.Min(lsn, range.FirstLsn);
                break;
            }

            await log.Index.RefineAsync(range, ct);
        }

        // A promotion's gap may reopen transactions, and is shipped whole, in place of the tail that it has voided.
        var gap = mirror.DurableEnd.Epochs.FirstOrDefault(e => e.PreviousLsn < lsn && lsn <= e.Lsn);
        return Math.Max(startLsn, gap is null ? lsn : gap.PreviousLsn + 1);
    }

    /// <summary>On a primary: the start to which a secondary skips instead of getting <paramref name="fromLsn"/>; null if none.</summary>
    /// <param name="fromLsn">The LSN that the secondary would get next.</param>
    /// <param name="since">Null if it is to get all that this log has.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<LogStart?> SkipsToAsync(long fromLsn, DateTimeOffset? since, CancellationToken ct)
    {
        var manifest = log.Storage.Manifest;
        if (since is { } time && manifest.Compacted is null
            && await FirstLsnSinceAsync(time.ToUnixTimeMilliseconds(), ct) is var lsn && lsn > manifest.Start.Lsn)
        {
            return await FindStartAsync(lsn).WaitAsync(ct);
        }

        return manifest.Start is { IsPartial: true } start && fromLsn < start.Lsn ? start : null;
    }

    /// <summary>On a secondary: moves the start if the log ends with a gap that omits history.</summary>
    /// <exception cref="Core.Runtime.Errors.ApiException">NotLeader; Unavailable.</exception>
    public Task StartBehindGapAsync(CancellationToken ct) =>
        log.Machine is { LastTimeTick: 0, LastLsn: var lsn } && lsn >= log.StartLsn && lsn != _checkedLsn
            ? log.SettledAsync(CheckEndAsync(lsn, ct))
            : Task.CompletedTask;

    // The search outlasts its request. A fetch that times out over many partitions, or a long aborted tail, would otherwise never succeed.
    private Task<LogStart> FindStartAsync(long lsn)
    {
        if (_search is not { Start: { IsFaulted: false, IsCanceled: false } } search || search.Lsn != lsn)
        {
            _search = search = new Search(lsn, kafka.FindStartAsync(lsn, CancellationToken.None));
        }

        return search.Start;
    }

    private async Task CheckEndAsync(long lsn, CancellationToken ct)
    {
        await log.Tail;
        var last = await log.AllRecordsAsync(lsn, lsn, ct).Select(entry => entry.Record).ToListAsync(ct);
        if (last is [{ Type: WalRecordType.Gap } record] && LogGap.Of(record) is { OmitsHistory: true } gap)
        {
            await log.Removals.MoveStartAsync((gap.Start ?? LogStart.At(lsn + 1)) with { IsPartial = true });
            log.Progress.Pulse();
        }

        _checkedLsn = lsn;
    }

    private sealed record Search(long Lsn, Task<LogStart> Start);
}
