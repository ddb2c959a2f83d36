using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Naming;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Failover;

namespace Baton.Functions.Promotion;

/// <summary>A channel that has the forced configuration in its log.</summary>
/// <param name="VChannel">The channel, or the control vchannel on the first one.</param>
/// <param name="Ack">The record's position.</param>
/// <param name="RolledBack">How many open transactions it ended.</param>
/// <param name="LastReplicated">The last record from the old primary.</param>
/// <param name="Missing">Records that the old primary deleted before it could send them.</param>
internal sealed record AppendedChannel(
    string VChannel, BroadcastAck Ack, int RolledBack, ReplicateCheckpoint? LastReplicated, IReadOnlyList<LsnRange>? Missing = null)
{
    /// <summary>See <see cref="ControlResponse.IsUnused"/>.</summary>
    public bool? IsUnused { get; init; }
}

/// <summary>The channels that are done: the note "appended".</summary>
internal sealed record AppendedChannels(IReadOnlyList<AppendedChannel> Channels);

/// <summary>
/// Step 2: appends the forced configuration to the channels that lack it. The broadcast id makes that idempotent under any leader. An
/// unreachable leader is failed over first. When a node responds, the channel's transactions are rolled back, it accepts writes, and all
/// its earlier broadcast records are acked here, so step 4 misses none.
/// </summary>
internal sealed class AppendForcedConfig(
    OperationStore operations, ChannelControl channels, KnownNames names, TimeProvider time, ILogger<AppendForcedConfig> logger)
{
    public const string NoteName = "appended";

    public static async Task<IReadOnlyList<AppendedChannel>> ReadAsync(
        OperationStore operations, string operationId, CancellationToken cancellationToken) =>
        (await operations.ReadNoteAsync<AppendedChannels>(operationId, NoteName, cancellationToken))?.Channels ?? [];

    /// <summary>One round. A failed append is shown in the step's text, and retried in the next round.</summary>
    public async Task<PromotionRound> RunAsync(
        string operationId, PromotionDecision decision, ClusterState state, CancellationToken cancellationToken)
    {
        var before = await ReadAsync(operations, operationId, cancellationToken);
        await RecordAsync(operationId, before.Count, decision, [], cancellationToken);
        var missing = decision.Message.VChannels.Except(before.Select(d => d.VChannel), StringComparer.Ordinal).ToList();
        if (missing.Count == 0)
        {
            return PromotionRound.Promoted;
        }

        var (appended, failed) = await AppendAsync(operationId, missing, decision, state, cancellationToken);
        var done = appended.Count == 0 ? before : (await operations.ChangeNoteAsync<AppendedChannels>(
            operationId,
            NoteName,
            note => new AppendedChannels([.. (note?.Channels ?? []).Concat(appended).DistinctBy(a => a.VChannel, StringComparer.Ordinal)]),
            cancellationToken)).Channels;
        await RecordAsync(operationId, done.Count, decision, failed, cancellationToken);
        return done.Count == decision.Message.VChannels.Count ? PromotionRound.Promoted
            : done.Count > before.Count ? PromotionRound.Advanced
            : PromotionRound.NodesMissing;
    }

    // Each leader has its share of the calls in flight, so one that hangs delays only its own channels.
    private async Task<(IReadOnlyCollection<AppendedChannel> Appended, IReadOnlyCollection<string> Failed)> AppendAsync(
        string operationId, IReadOnlyList<string> missing, PromotionDecision decision, ClusterState state, CancellationToken token)
    {
        var (began, known) = (time.GetTimestamp(), new KnownState(state));
        var (appended, failed) = (new ConcurrentQueue<AppendedChannel>(), new ConcurrentQueue<string>());
        var leaders = missing
            .GroupBy(v => state.Channels.GetValueOrDefault(VChannels.ChannelOf(v))?.Leader, StringComparer.Ordinal)
            .ToList();
        var share = new ParallelOptions
        {
            MaxDegreeOfParallelism = Math.Max(1, NodeClient.MaxControlCalls / leaders.Count),
            CancellationToken = token,
        };
        await Task.WhenAll(leaders.Select(leader => Parallel.ForEachAsync(leader, share, async (vchannel, ct) =>
        {
            try
            {
                if (time.GetElapsedTime(began) >= PromotionSteps.MaxRound)
                {
                    failed.Enqueue($"{vchannel}: queued behind its leader's other appends");
                    return;
                }

                appended.Enqueue(await AppendAsync(operationId, vchannel, decision, known, ct));
            }
            catch (Exception e) when (e is NodeCallException or ApiException)
            {
                logger.LogWarning(
                    "Promotion {OperationId}: failed to append to {VChannel}, will retry: {Reason} (forceUpdate=true)",
                    operationId,
                    vchannel,
                    e.Message);
                failed.Enqueue($"{vchannel}: {e.Message}");
            }
        })));
        return ([.. missing.Join(appended, v => v, a => a.VChannel, (_, a) => a, StringComparer.Ordinal)], failed);
    }

    private async Task<AppendedChannel> AppendAsync(
        string operationId, string vchannel, PromotionDecision decision, KnownState known, CancellationToken cancellationToken)
    {
        var response = await channels.AppendAsync(decision.BroadcastId, vchannel, decision.Message, known, cancellationToken);
        if (!response.Duplicate)
        {
            var channel = VChannels.ChannelOf(vchannel);
            PromotionMetrics.RolledBack(channel, names.FindPartition(channel), response.RolledBackTxnIds.Count);
            logger.LogInformation(
                "Promotion {OperationId}: {VChannel} promoted at LSN {Lsn}; rolled back transactions: {TxnIds} (forceUpdate=true)",
                operationId, vchannel, response.Ack.Lsn, string.Join(", ", response.RolledBackTxnIds));
        }

        return new AppendedChannel(vchannel, response.Ack, response.RolledBackTxnIds.Count, response.LastReplicated, response.Missing)
        {
            IsUnused = response.IsUnused,
        };
    }

    private Task RecordAsync(
        string operationId, int done, PromotionDecision decision, IReadOnlyCollection<string> failed, CancellationToken cancellationToken)
    {
        var waitingFor = failed.Count == 0 ? null : $"; waiting for {StepText.List([.. failed.Order(StringComparer.Ordinal)])}";
        var detail = $"{done} of {decision.Message.VChannels.Count} channels{waitingFor}";
        return operations.RecordAsync(operationId, PromotionStep.Append, detail, cancellationToken);
    }
}
