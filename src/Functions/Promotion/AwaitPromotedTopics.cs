using Baton.Core.Promotion;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Pairs;

namespace Baton.Functions.Promotion;

/// <summary>Step 5, first part: waits until the nodes have begun the topics' new epoch, which step 3 has told them to do.</summary>
internal sealed class AwaitPromotedTopics(OperationStore operations, MirrorNodes mirror)
{
    /// <summary>The nodes go on after it, and the report says what it does not know.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <returns>What the promotion may have cost the topics; null if the cluster mirrored none.</returns>
    public async Task<TopicLoss?> RunAsync(string operationId, PromotionDecision decision, CancellationToken cancellationToken)
    {
        await operations.RecordAsync(operationId, PromotionStep.Report, null, cancellationToken);
        return decision.MirrorsTopics ? await mirror.LossAsync(decision.MaxLagMs, Timeout, cancellationToken) : null;
    }
}
