using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;

namespace Baton.Cli.Promotion.Salvage;

/// <summary>
/// Tells the <see cref="RecordRecovery"/> of lost Kafka transactions, from the metadata's history on both clusters.
/// <code>
/// it committed offsets here   the promotion kept that commit   its records are
/// no                                                           manual
/// yes                         no                               reprocessed
/// yes                         yes, as without a cut            manual: the consumer is past their input
/// </code>
/// </summary>
internal sealed class LostTransactions
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<long, RecordRecovery> _known = [];

    /// <summary>The first failure that has left transactions unknown.</summary>
    public string? Failure { get; private set; }

    /// <summary>The message's Kafka transaction; 0 for none. A transaction of the HTTP API has no offsets.</summary>
    public static long IdOf(ReadMessage message) => message.TxnId is { } id && TransactionIds.IsKafka(id) ? id : 0;

    /// <summary>The recovery of the records that have this result of <see cref="IdOf"/>.</summary>
    public RecordRecovery RecoveryOf(long txnId) =>
        txnId == 0 ? RecordRecovery.Manual : _known.GetValueOrDefault(txnId, RecordRecovery.Unknown);

    /// <summary>Looks up transactions of <paramref name="cluster"/> that <paramref name="targetId"/> lacks.</summary>
    public async Task LookUpAsync(ClusterApi cluster, string targetId, IEnumerable<long> txnIds, CancellationToken ct)
    {
        try
        {
            var committed = await ReadAsync(cluster, txnIds, epoch: null, ct);
            foreach (var transaction in committed.Where(t => !t.HasOffsets))
            {
                _known[transaction.TxnId] = RecordRecovery.Manual;
            }

            if (committed.FindAll(t => t.HasOffsets) is { Count: > 0 } withOffsets)
            {
                var view = await cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);
                using var target = new ClusterApi((await ConnectedPeer.FindAsync(cluster, view, targetId, ct)).Cluster);
                await CompareAsync(target, withOffsets, ct);
            }
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            Failure ??= $"{e.Message} {(e as CannotLookException)?.Advice}".TrimEnd();
        }
    }

    private static async Task<List<PastTransaction>> ReadAsync(
        ClusterApi cluster, IEnumerable<long> txnIds, long? epoch, CancellationToken ct)
    {
        var found = new List<PastTransaction>();
        foreach (var some in txnIds.Order().Chunk(PastTransactionsRequest.MaxTxnIds))
        {
            found.AddRange(await PollAsync(cluster, new PastTransactionsRequest(some, epoch), ct));
        }

        return found;
    }

    private static async Task<IReadOnlyList<PastTransaction>> PollAsync(
        ClusterApi cluster, PastTransactionsRequest request, CancellationToken ct)
    {
        var route = MetadataRoutes.ReadPastTransactions.Sending(request);
        var retries = new CallRetries(TimeSpan.FromMinutes(1));
        var began = Machine.Time.GetTimestamp();
        while (Machine.Time.GetElapsedTime(began) < Timeout)
        {
            if ((await retries.RunAsync(end => MetadataClient.PostAsync(cluster, route, end), ct)).Transactions is { } found)
            {
                return found;
            }

            await Task.Delay(PollInterval, Machine.Time, ct);
        }

        throw new CannotLookException("The cluster has not finished reading the metadata's history.", "Retry.");
    }

    private async Task CompareAsync(ClusterApi target, List<PastTransaction> withOffsets, CancellationToken ct)
    {
        foreach (var epoch in withOffsets.GroupBy(t => t.Epoch, t => t.TxnId))
        {
            foreach (var there in await ReadAsync(target, epoch, epoch.Key, ct))
            {
                _known[there.TxnId] = there.HasOffsets ? RecordRecovery.Manual : RecordRecovery.Reprocessed;
            }
        }
    }
}
