using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Repair;

/// <summary><c>POST /channels/{channel}/replicated</c>: asks a secondary for the messages of a range of LSNs.</summary>
/// <param name="ClusterId">The cluster that has sent them.</param>
/// <param name="Channel">Its channel.</param>
/// <param name="Range">The LSNs in that channel.</param>
/// <param name="SearchFromLsn">Where to go on in the secondary's log: 1, or the last response's <c>nextLsn</c>.</param>
public sealed record ReplicatedRecordsRequest(string ClusterId, string Channel, LsnRange Range, long SearchFromLsn) : IRequestBody;

/// <summary>Messages and transactions with the LSNs that they had in their source.</summary>
/// <param name="Records">In the order of their arrival, which for a transaction is that of its commit.</param>
/// <param name="NextLsn">Where the search goes on; null at the log's end.</param>
public sealed record ReplicatedRecordsPage(IReadOnlyList<CopiedRecord> Records, long? NextLsn);

/// <summary>Turns what a channel without a topic has replicated back into the records of its source.</summary>
public static class ReplicatedRecords
{
    /// <summary>Whether a request asks for a record. Broadcasts and configurations name other channels, and stay out.</summary>
    public static bool Includes(ReplicatedRecordsRequest request, WalRecord record) =>
        record.Type is WalRecordType.Message or WalRecordType.KafkaBatch
            or WalRecordType.TxnBegin or WalRecordType.TxnBody or WalRecordType.TxnCommit
        && record.Source is { } source
        && (source.ClusterId, source.Channel) == (request.ClusterId, request.Channel)
        && source.Lsn >= request.Range.FirstLsn
        && source.Lsn <= request.Range.LastLsn;

    /// <summary>A replicated record as its source had it. All records of a transaction have the commit's time tick.</summary>
    /// <param name="record">The record.</param>
    /// <param name="beginLsn">For a commit, the LSN of its begin in the source.</param>
    public static WalRecord AsInSource(WalRecord record, long beginLsn) => record with
    {
        TimeTick = record.Source!.TimeTick,
        VChannel = record.VChannel is { } vchannel ? VChannels.MoveTo(vchannel, record.Source.Channel) : null,
        TxnBeginLsn = beginLsn,
        Source = null,
    };
}
