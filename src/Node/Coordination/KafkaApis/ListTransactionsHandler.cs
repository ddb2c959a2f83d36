using Baton.Kafka.Messages;
using Baton.Node.Coordination.Transactions;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>ListTransactions.</summary>
internal sealed class ListTransactionsHandler(TimeProvider time) : IReportHandler<ListTransactionsRequest>
{
    public async Task<object> HandleAsync(
        Coordinator coordinator, ListTransactionsRequest request, RequestContext context, CancellationToken ct)
    {
        return TransactionListings.List(await coordinator.Transactions.ReadCompletedAsync(), request, time.GetUtcNow());
    }
}
