using Baton.Core.Http.Routes;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Repair;
using Baton.Node.Cluster;
using Baton.Node.Log;

namespace Baton.Node.Repair;

/// <summary>A secondary's copy of a channel without a topic, as a repair at the primary reads it. One caller at a time.</summary>
/// <remarks>The copy has its own LSNs and another order, so the secondary searches its whole log once for each damaged range.</remarks>
internal sealed class ReplicatedCopy(PeerClusters peers, MirrorPeer peer, string peerChannel, string clusterId, string channel)
{
    /// <summary>What one request searches. Each record counts for at least <see cref="RecordBytes"/>.</summary>
    private const int PageBytes = 1024 * 1024;

    private const int RecordBytes = 100;

    private LsnRange _searched = new(0, 0);
    private List<(long Lsn, CopiedRecord Record)> _found = [];

    /// <summary>The secondary's side: searches the next part of its log.</summary>
    public static async Task<ReplicatedRecordsPage> SearchAsync(ChannelLog log, ReplicatedRecordsRequest request, CancellationToken ct)
    {
        List<CopiedRecord> records = [];
        var bytes = 0L;
        await foreach (var (lsn, _, record) in log.RecordsAsync(Math.Max(request.SearchFromLsn, log.FirstLsn), log.LastDurableLsn, ct))
        {
            if (ReplicatedRecords.Includes(request, record) && await BeginInSourceAsync(log, record, ct) is { } beginLsn)
            {
                var firstLsn = record.Source!.Lsn - record.Positions + 1;
                records.Add(new CopiedRecord(Term: 0, WalBatchCodec.Encode(firstLsn, [ReplicatedRecords.AsInSource(record, beginLsn)])));
            }

            bytes += RecordBytes + record.Payload.Length;
            if (bytes >= PageBytes)
            {
                return new ReplicatedRecordsPage(records, lsn + 1);
            }
        }

        return new ReplicatedRecordsPage(records, NextLsn: null);
    }

    /// <summary>The records of a range, by their LSNs here.</summary>
    /// <exception cref="PeerException">The secondary cannot be asked.</exception>
    public async Task<CopiedRecord[]> ReadAsync(long fromLsn, LogEnd through, CancellationToken ct)
    {
        if (fromLsn < _searched.FirstLsn || through.Lsn > _searched.LastLsn)
        {
            var range = new LsnRange(fromLsn, through.Lsn);
            _found = await FetchAsync(range, ct);
            _searched = range;
        }

        return [.. _found.Where(found => found.Lsn >= fromLsn && found.Lsn <= through.Lsn).Select(found => found.Record)];
    }

    /// <summary>0 for any record but a commit; null for a commit whose begin is deleted.</summary>
    private static async Task<long?> BeginInSourceAsync(ChannelLog log, WalRecord record, CancellationToken ct)
    {
        if (record.Type != WalRecordType.TxnCommit)
        {
            return 0;
        }

        return record.TxnBeginLsn < log.FirstLsn
            ? null
            : await log.RecordsAsync(record.TxnBeginLsn, record.TxnBeginLsn, ct).Select(e => e.Record.Source?.Lsn).FirstOrDefaultAsync(ct);
    }

    private async Task<List<(long Lsn, CopiedRecord Record)>> FetchAsync(LsnRange range, CancellationToken ct)
    {
        List<CopiedRecord> records = [];
        for (long? nextLsn = 1; nextLsn is { } searchFromLsn;)
        {
            var request = new ReplicatedRecordsRequest(clusterId, channel, range, searchFromLsn);
            var route = PeerRoutes.ReadReplicated.At(peerChannel).Sending(request);
            var page = await peers.AskAnyNodeAsync(peer, route, PeerClusters.LongTimeout, ct);
            records.AddRange(page.Records);
            nextLsn = page.NextLsn > searchFromLsn ? page.NextLsn : null;
        }

        // A transaction arrives twice if the secondary has rolled back its first part.
        var byLsn = records.Select(record => (Lsn: WalBatchCodec.Decode(record.Batch).LastLsn, Record: record));
        return [.. byLsn.DistinctBy(found => found.Lsn).OrderBy(found => found.Lsn)];
    }
}
