using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Core.Broadcasts;
using Baton.Core.Cluster;
using Baton.Core.Replication;
using Baton.Edge.Naming;
using Baton.Functions.Failover;
using Baton.Functions.Operations;
using Baton.Functions.Topology;

namespace Baton.Functions.ForcedPromotion;

/// <summary>A channel that has the forced configuration in its log.</summary>
/// <param name="VChannel">The vchannel it was appended to: the channel, or the control vchannel on the first.</param>
/// <param name="Ack">Where it stands.</param>
/// <param name="RolledBack">How many open transactions it ended.</param>
/// <param name="LastReplicated">What the channel had last taken over from the old primary.</param>
/// <param name="Missing">What the old primary had deleted before it could be sent.</param>
internal sealed record AppendedChannel(
    string VChannel, BroadcastAck Ack, int RolledBack, ReplicateCheckpoint? LastReplicated, IReadOnlyList<LsnRange>? Missing = null);

/// <summary>The channels that are done: the note "appended".</summary>
internal sealed record AppendedChannels(IReadOnlyList<AppendedChannel> Channels);

/// <summary>
/// Step 2 of a promotion: one round with all channels that are missing. Each node's log is what counts, idempotent by broadcast
/// id, whoever leads by then; the note "appended" keeps what they answered, so that a channel that is done is not asked again. A
/// leader that cannot be reached is failed over first. When a node answers, its transactions are rolled back, the channel is
/// writable, and every broadcast record before it has been acked here, so that step 4 misses none.
/// </summary>
internal sealed class AppendForcedConfig(
    OperationStore operations, ChannelControl channels, KnownNames names, TimeProvider time, ILogger<AppendForcedConfig> logger)
{
    /// <summary>The note that holds the <see cref="AppendedChannels"/>.</summary>
    public const string NoteName = "appended";

    /// <summary>The channels that are done by now.</summary>
    public static async Task<IReadOnlyList<AppendedChannel>> ReadAsync(
        OperationStore operations, string operationId, CancellationToken cancellationToken) =>
        (await operations.ReadNoteAsync<AppendedChannels>(operationId, NoteName, cancellationToken))?.Channels ?? [];

    /// <summary>One round. A node that cannot do it is an answer, not a failure: the promotion shows it and comes back.</summary>
    public async Task<PromotionRound> RunAsync(string operationId, Fenced fenced, ClusterState state, CancellationToken cancellationToken)
    {
        var before = await ReadAsync(operations, operationId, cancellationToken);
        await RecordAsync(operationId, before.Count, fenced, [], cancellationToken);
        var missing = fenced.Message.VChannels.Except(before.Select(d => d.VChannel), StringComparer.Ordinal).ToList();
        if (missing.Count == 0)
        {
            return PromotionRound.Promoted;
        }

        var (appended, failed) = await AppendAsync(operationId, missing, fenced, state, cancellationToken);
        var done = appended.Count == 0 ? before : (await operations.ChangeNoteAsync<AppendedChannels>(
            operationId,
            NoteName,
            kept => new AppendedChannels([.. (kept?.Channels ?? []).Concat(appended).DistinctBy(a => a.VChannel, StringComparer.Ordinal)]),
            cancellationToken)).Channels;
        await RecordAsync(operationId, done.Count, fenced, failed, cancellationToken);
        return done.Count == fenced.Message.VChannels.Count ? PromotionRound.Promoted
            : done.Count > before.Count ? PromotionRound.Advanced
            : PromotionRound.NodesMissing;
    }

    // Each leader has its share of the calls that may be under way: one that hangs holds up no channels but its own.
    private async Task<(IReadOnlyCollection<AppendedChannel> Appended, IReadOnlyCollection<string> Failed)> AppendAsync(
        string operationId, IReadOnlyList<string> missing, Fenced fenced, ClusterState state, CancellationToken cancellationToken)
    {
        var (began, known) = (time.GetTimestamp(), new KnownState(state));
        var (appended, failed) = (new ConcurrentQueue<AppendedChannel>(), new ConcurrentQueue<string>());
        var leaders = missing
            .GroupBy(v => state.Channels.GetValueOrDefault(VChannels.ChannelOf(v))?.Leader, StringComparer.Ordinal)
            .ToList();
        var share = new ParallelOptions
        {
            MaxDegreeOfParallelism = Math.Max(1, NodeClient.MaxControlCalls / leaders.Count),
            CancellationToken = cancellationToken,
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

                appended.Enqueue(await AppendAsync(operationId, vchannel, fenced, known, ct));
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
        string operationId, string vchannel, Fenced fenced, KnownState known, CancellationToken cancellationToken)
    {
        var response = await channels.AppendAsync(fenced.BroadcastId, vchannel, fenced.Message, known, cancellationToken);
        if (!response.Duplicate)
        {
            var channel = VChannels.ChannelOf(vchannel);
            PromotionMetrics.RolledBack(channel, names.FindPartition(channel), response.RolledBackTxnIds.Count);
            logger.LogInformation(
                "Promotion {OperationId}: {VChannel} promoted at LSN {Lsn}; rolled back transactions: {TxnIds} (forceUpdate=true)",
                operationId, vchannel, response.Ack.Lsn, string.Join(", ", response.RolledBackTxnIds));
        }

        return new AppendedChannel(vchannel, response.Ack, response.RolledBackTxnIds.Count, response.LastReplicated, response.Missing);
    }

    private Task RecordAsync(
        string operationId, int done, Fenced fenced, IReadOnlyCollection<string> failed, CancellationToken cancellationToken)
    {
        var waitingFor = failed.Count == 0 ? null : $"; waiting for {StepText.List([.. failed.Order(StringComparer.Ordinal)])}";
        var detail = $"{done} of {fenced.Message.VChannels.Count} channels{waitingFor}";
        return operations.RecordStepAsync(operationId, PromotionSteps.Append, nameof(PromotionSteps.Append), detail, cancellationToken);
    }
}
