using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Promotion;
using Baton.Functions.Cluster;
using Baton.Functions.Pairs;

namespace Baton.Functions.Promotion;

/// <summary>Predicts a promotion's report for a dry run. It runs during an outage, so a silent leader delays it only briefly.</summary>
internal sealed class ExpectedPromotion(
    ClusterStateStore states, NodeClient nodes, MirrorNodes mirror, PlanSupplement supplement, TimeProvider time)
{
    /// <summary>For all channels together.</summary>
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(5);

    private const int MaxParallelCalls = 32;

    public async Task<PromotionReport> PreviewAsync(
        Core.Pairs.Configuration.ReplicateConfiguration current, PromotionMode? promoteAs, CancellationToken cancellationToken)
    {
        var topics = current.Topics is null ? null : mirror.LossAsync(current.MaxLagMs, TimeSpan.Zero, cancellationToken);
        var broadcasts = supplement.PreviewAsync(long.MaxValue, cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        var channels = state.PChannels.Where(c => topics is null || c.Value.TopicId is null).OrderBy(c => c.Value.Index).ToList();
        var found = new (LastReplicated Last, int OpenTransactions)[channels.Count];
        using var timeout = new CancellationTokenSource(StatusTimeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxParallelCalls, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(channels.Index(), parallel, async (channel, _) =>
            found[channel.Index] = await PreviewAsync(state, channel.Item.Key, channel.Item.Value, topics is not null, limit.Token));
        cancellationToken.ThrowIfCancellationRequested();
        List<LastReplicated> last = [.. found.Select(f => f.Last)];
        var plan = await broadcasts;
        var report = new PromotionReport(
            channels.Count,
            found.Sum(f => f.OpenTransactions),
            plan.Completed,
            [.. plan.LeftIncomplete.Select(b => b.BroadcastId).Order()],
            last,
            TakenOver.LossWindowMs(last, time.GetUtcNow()),
            ElapsedMs: 0,
            Steps: []);
        return topics is null ? report : (await topics).PromotedAs(promoteAs).AddTo(report, time.GetUtcNow());
    }

    private async Task<(LastReplicated Last, int OpenTransactions)> PreviewAsync(
        ClusterState state, string name, ChannelState channel, bool mirrorsTopics, CancellationToken limit)
    {
        if (channel.Leader is not { } leader)
        {
            return Unknown(name, "it has no leader");
        }

        try
        {
            var status = await nodes.StatusAsync(state.Nodes[leader].Endpoint, name, limit);
            return (TakenOver.Of(name, status.Checkpoint, isUnused: mirrorsTopics && status.IsUnused == true), status.OpenTransactions.Count);
        }
        catch (Exception e) when (e is NodeCallException or OperationCanceledException)
        {
            return Unknown(name, $"its leader, node {leader}, did not report its status");
        }
    }

    private static (LastReplicated Last, int OpenTransactions) Unknown(string channel, string problem) =>
        (new LastReplicated(channel, 0, null) { Problem = problem }, 0);
}
