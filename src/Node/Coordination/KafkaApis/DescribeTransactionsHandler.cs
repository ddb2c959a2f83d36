using Baton.Kafka.Messages;
using Baton.Node.Coordination.Transactions;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>DescribeTransactions.</summary>
internal sealed class DescribeTransactionsHandler : IReportHandler<DescribeTransactionsRequest>
{
    public async Task<object> HandleAsync(
        Coordinator coordinator, DescribeTransactionsRequest request, RequestContext context, CancellationToken ct)
    {
        return TransactionListings.Describe(await coordinator.Transactions.ReadCompletedAsync(), request);
    }
}
