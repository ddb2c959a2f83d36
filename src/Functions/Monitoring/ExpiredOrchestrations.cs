using System.Runtime.CompilerServices;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Monitoring;

/// <summary>
/// Finds expired Durable instances by querying the task hub, so it covers every kind of orchestration and instances whose operation is
/// gone. They are purged one by one: a purge by filter has no bound, and would take the lost attempts of a running operation too.
/// </summary>
internal sealed class ExpiredOrchestrations(OperationStore operations)
{
    private static readonly OrchestrationRuntimeStatus[] Ended =
        [OrchestrationRuntimeStatus.Completed, OrchestrationRuntimeStatus.Failed, OrchestrationRuntimeStatus.Terminated];

    /// <summary>One deletion for each instance.</summary>
    public async IAsyncEnumerable<Deletion> ListAsync(
        DurableTaskClient client, Expiry expiry, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var query = new OrchestrationQuery(CreatedTo: expiry.Cutoff, Statuses: Ended, PageSize: 100);
        await foreach (var instance in client.GetAllInstancesAsync(query).WithCancellation(cancellationToken))
        {
            // An instance's id is {operation}-{attempt}. The head is read last, because a new operation may have reused the id since the
            // query. If one does so between this read and the purge, it loses an attempt, and OperationSweep starts the next.
            var id = instance.InstanceId;
            var head = id.LastIndexOf('-') is > 0 and var dash ? await operations.ReadHeadAsync(id[..dash], cancellationToken) : null;
            if (head is not null && head.IsAttemptOfThisRun(id) ? expiry.IsExpired(head) : instance.LastUpdatedAt < expiry.Cutoff)
            {
                yield return new Deletion($"orchestration {id}", () => client.PurgeInstanceAsync(id, options: null, cancellationToken));
            }
        }
    }
}
