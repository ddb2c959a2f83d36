using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Channels;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Pairs.Mirroring;

namespace Baton.Node.Promotion.Salvage;

/// <summary>Serves <see cref="MirrorCompareRequest"/>: tells a former primary what this cluster's readers get of its logs.</summary>
internal sealed class CompareHandler(ChannelTable channels, MirrorRole role, MirrorFetchHandler fetches)
{
    /// <exception cref="ApiException">InvalidArgument; NotLeader.</exception>
    public async Task<MirrorCompareResponse> CompareAsync(MirrorCompareRequest request, CancellationToken ct)
    {
        if (request.TxnIds is { } ids
            && (ids.Count > ChannelMachine.MaxOpenKafkaTransactions || request.Topics is not [{ Partitions: [_] }]))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, $"txnIds needs one partition, and takes up to {ChannelMachine.MaxOpenKafkaTransactions} ids");
        }

        var metadata = role.Metadata;
        var response = fetches.Compare(request);
        if (role.Mirror is not (null or PairRole.Secondary) && (role.IsCopy || !metadata.IsRecovered()))
        {
            // The promotion may still void records that both logs have now.
            return new MirrorCompareResponse(new long?[response.CommonLsns.Count]);
        }

        if (request is not { TxnIds: { } txnIds, Topics: [var asked] } || response.CommonLsns is not [{ } lsn and > 0])
        {
            return response;
        }

        if (!metadata.Topics.TryGetValue(asked.Name, out var topic))
        {
            throw MirrorAccess.Changing.ToException();
        }

        var led = channels.Partition(topic.ChannelOf(asked.Partitions[0].Partition));
        return response with { Committed = await led.Salvage.CommittedAfterAsync(lsn, txnIds, ct) };
    }
}
