using System.Globalization;
using Baton.Core.Api;
using Baton.Core.Broadcasts;
using Baton.Core.Cluster;
using Baton.Core.Replication;
using Baton.Functions.Broadcasts;
using Baton.Functions.Failover;
using Baton.Functions.Operations;
using Baton.Functions.Replication;
using Baton.Functions.Topology;

namespace Baton.Functions.ForcedPromotion;

/// <summary>How far a supplement is: the note "supplemented".</summary>
/// <param name="Done">How many of the plan are done: all before are tombstones.</param>
/// <param name="LastMissing">What it last waited for, in words; null when it never did.</param>
internal sealed record SupplementProgress(int Done, string? LastMissing = null);

/// <summary>
/// Second part of step 4 of a promotion: the broadcasts of the plan, in turns of at most <see cref="MaxBroadcasts"/>. In each, in
/// this order, all of it idempotent:
/// <list type="number">
/// <item>stale changes of configuration are marked ignored, and that is stored, before anything of the turn is appended;</item>
/// <item>what is missing is appended under the broadcasts' own ids: on a channel one after the other in the order of ids,
/// channels beside each other, at most <see cref="MaxCalls"/> calls under way. Where an append fails, nothing more goes to that
/// channel in this turn, so no channel gets a later broadcast before an earlier one;</item>
/// <item>acks, callbacks and tombstones, in the order of ids: a broadcast behind one that is missing somewhere keeps its acks and
/// waits. Rows that follow each other are written in one transaction, and a broadcast without a callback has one write for all
/// three. A crash before it repeats appends that answer from the log, and a callback that finds its own write.</item>
/// </list>
/// No locks are taken: every broadcast needs the cluster at least shared, and the promotion holds it alone. Callbacks do not wait
/// for their turn here (<see cref="CallbackOrder"/>): what they would wait for is what this completes. A copy for a channel that
/// this cluster does not have is not waited for: the old primary grew, and this cluster had yet to.
/// </summary>
internal sealed class SupplementBroadcasts(
    OperationStore operations,
    BroadcastStore broadcasts,
    ChannelControl channels,
    ClusterStateStore states,
    ConfigurationCallback callback,
    TimeProvider time,
    ILogger<SupplementBroadcasts> logger)
{
    /// <summary>Broadcasts of a turn: what is done is kept after each.</summary>
    public const int MaxBroadcasts = 100;

    /// <summary>Appends under way at once.</summary>
    public const int MaxCalls = 16;

    /// <summary>The note that holds the <see cref="SupplementProgress"/>.</summary>
    public const string NoteName = "supplemented";

    // What one turn keeps in memory.
    private const long MaxPayloadBytes = 16 * 1024 * 1024;

    /// <summary>One round: turns until the plan is done (null), something is missing, or the round has lasted long enough.</summary>
    public async Task<PromotionRound?> RunAsync(string operationId, SupplementPlan plan, CancellationToken cancellationToken)
    {
        if (plan.Steps.Count == 0)
        {
            return null;
        }

        var began = time.GetTimestamp();
        var progress = await operations.ReadNoteAsync<SupplementProgress>(operationId, NoteName, cancellationToken)
            ?? new SupplementProgress(0);
        while (progress.Done < plan.Steps.Count)
        {
            if (time.GetElapsedTime(began) >= PromotionSteps.MaxRound)
            {
                return PromotionRound.Advanced;
            }

            var next = plan.Steps.Skip(progress.Done).Take(MaxBroadcasts).ToList();
            var (done, missing) = await TurnAsync(operationId, next, began, cancellationToken);
            progress = new SupplementProgress(progress.Done + done, missing ?? progress.LastMissing);
            await KeepAsync(operationId, plan, progress, isWaiting: missing is not null, cancellationToken);
            if (missing is not null)
            {
                return done > 0 ? PromotionRound.Advanced : PromotionRound.NodesMissing;
            }
        }

        return null;
    }

    // How many of the steps are done, from the first on, and what is missing for the next, in words.
    private async Task<(int Done, string? Missing)> TurnAsync(
        string operationId, IReadOnlyList<SupplementedBroadcast> next, long began, CancellationToken cancellationToken)
    {
        var (steps, open) = await ReadAsync(next, cancellationToken);
        open = await MarkIgnoredAsync(steps, open, cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        var lanes = await AppendAsync(operationId, open, state, began, cancellationToken);
        var incomplete = await StoreAsync(steps, open, lanes, state, cancellationToken);
        var missing = incomplete is null ? null : StepText.List([.. lanes.Select(l => l.Failure).OfType<string>()]);
        return (steps.TakeWhile(s => s.BroadcastId != incomplete).Count(), missing);
    }

    private async Task KeepAsync(
        string operationId, SupplementPlan plan, SupplementProgress progress, bool isWaiting, CancellationToken cancellationToken)
    {
        var tail = progress.LastMissing is { } last ? $"; {(isWaiting ? "waiting" : "last waited")} for {last}" : null;
        await Task.WhenAll(
            operations.ChangeNoteAsync<SupplementProgress>(
                operationId, NoteName, kept => kept is not null && kept.Done > progress.Done ? kept : progress, cancellationToken),
            operations.RecordStepAsync(
                operationId, PromotionSteps.Supplement, nameof(PromotionSteps.Supplement),
                string.Create(
                    CultureInfo.InvariantCulture, $"{progress.Done} of {plan.Steps.Count} broadcasts{tail}"), cancellationToken));
    }

    // The steps of this turn, and the tasks among them that are not done.
    private async Task<(IReadOnlyList<SupplementedBroadcast> Steps, IReadOnlyList<StoredBroadcast> Open)> ReadAsync(IReadOnlyList<SupplementedBroadcast> steps, CancellationToken cancellationToken)
    {
        var open = new List<StoredBroadcast>();
        var payloadBytes = 0L;
        var read = 0;
        foreach (var some in steps.Chunk(MaxCalls))
        {
            foreach (var stored in await Task.WhenAll(some.Select(s => broadcasts.ReadAsync(s.BroadcastId, cancellationToken))))
            {
                // One that is not there was done by an earlier attempt, and collected since.
                if (stored is { Task.State: BroadcastState.Pending or BroadcastState.Replicated })
                {
                    open.Add(stored);
                    payloadBytes += stored.Task.Message.Payload?.Length ?? 0;
                }
            }

            read += some.Length;
            if (payloadBytes > MaxPayloadBytes)
            {
                break;
            }
        }

        return ([.. steps.Take(read)], open);
    }

    private async Task<IReadOnlyList<StoredBroadcast>> MarkIgnoredAsync(IReadOnlyList<SupplementedBroadcast> steps, IReadOnlyList<StoredBroadcast> open, CancellationToken cancellationToken)
    {
        var stale = steps.Where(s => s.MarkIgnored).Select(s => s.BroadcastId).ToHashSet();
        var marks = open.Where(o => stale.Contains(o.Task.BroadcastId)).Select(o => new BroadcastChange(o, BroadcastRules.MarkIgnored)).ToList();
        if (marks.Count == 0)
        {
            return open;
        }

        await broadcasts.UpdateAsync(marks, cancellationToken);
        return await Task.WhenAll(open.Select(async o => stale.Contains(o.Task.BroadcastId) ? (await broadcasts.ReadAsync(o.Task.BroadcastId, cancellationToken))! : o));
    }

    private async Task<IReadOnlyList<Lane>> AppendAsync(
        string operationId, IReadOnlyList<StoredBroadcast> open, ClusterState state, long began, CancellationToken cancellationToken)
    {
        var lanes = open
            .SelectMany(o => o.Task.PendingVChannels.Select(v => new MissingCopy(o.Task, v)))
            .Where(m => HasChannel(state, m.VChannel))
            .GroupBy(m => VChannels.ChannelOf(m.VChannel), StringComparer.Ordinal)
            .Select(g => new Lane([.. g]))
            .ToList();
        var known = new KnownState(state);
        await Parallel.ForEachAsync(
            lanes,
            new ParallelOptions { MaxDegreeOfParallelism = MaxCalls, CancellationToken = cancellationToken },
            async (lane, ct) => await AppendAsync(operationId, lane, known, began, ct));
        return lanes;
    }

    private async Task AppendAsync(string operationId, Lane lane, KnownState known, long began, CancellationToken cancellationToken)
    {
        foreach (var (task, vchannel) in lane.Missing)
        {
            if (time.GetElapsedTime(began) >= PromotionSteps.MaxRound)
            {
                lane.Failure = $"{vchannel}: queued behind its leader's other appends";
                return;
            }

            try
            {
                var response = await channels.AppendAsync(task.BroadcastId, vchannel, task.Message, known, cancellationToken);
                lane.Acks.Add((task.BroadcastId, vchannel, response.Ack));
            }
            catch (Exception e) when (e is NodeCallException or ApiException)
            {
                lane.Failure = string.Create(CultureInfo.InvariantCulture, $"{vchannel} (broadcast {task.BroadcastId}, {lane.Missing.Count - lane.Acks.Count} missing on its channel): {e.Message}");
                logger.LogWarning("Promotion {OperationId}: broadcast {BroadcastId} could not be appended to {VChannel}: {Reason} (forceUpdate=true)", operationId, task.BroadcastId, vchannel, e.Message);
                return;
            }
        }
    }

    // Answers the first broadcast that is still incomplete.
    private async Task<long?> StoreAsync(IReadOnlyList<SupplementedBroadcast> steps, IReadOnlyList<StoredBroadcast> open, IReadOnlyList<Lane> lanes, ClusterState state, CancellationToken cancellationToken)
    {
        var acks = lanes.SelectMany(l => l.Acks).ToLookup(a => a.BroadcastId, a => (a.VChannel, a.Ack));
        var now = time.GetUtcNow();
        long? incomplete = null;
        var changes = new List<BroadcastChange>();
        var finished = new List<BroadcastTask>();
        foreach (var stored in open)
        {
            BroadcastTask Acked(BroadcastTask task) => acks[task.BroadcastId].Aggregate(task, (t, a) => BroadcastRules.Ack(t, t.BroadcastId, a.VChannel, a.Ack, t.Message, now));
            BroadcastTask Finished(BroadcastTask task) => Acked(task) is var acked && IsDelivered(acked, state) ? BroadcastRules.Tombstone(acked, now) : acked;

            var acked = Acked(stored.Task);
            if (!IsDelivered(acked, state))
            {
                PromotionMetrics.SupplementFailed(acked.Message.Kind);
            }

            if (incomplete is not null || !IsDelivered(acked, state))
            {
                incomplete ??= acked.BroadcastId;
                changes.Add(new BroadcastChange(stored, Acked));
                continue;
            }

            if (ConfigurationCallback.HasWork(acked))
            {
                await broadcasts.UpdateAsync(changes, cancellationToken);
                changes.Clear();
                await callback.RunAsync(stored with { Task = acked }, cancellationToken);
            }

            changes.Add(new BroadcastChange(stored, Finished));
            finished.Add(acked);
        }

        await broadcasts.UpdateAsync(changes, cancellationToken);
        var planned = steps.ToDictionary(s => s.BroadcastId, s => s.VChannels);
        finished.Where(BroadcastRules.AllAcked).ToList().ForEach(t => PromotionMetrics.Supplemented(t.Message.Kind, planned[t.BroadcastId]));
        return incomplete;
    }

    private static bool IsDelivered(BroadcastTask task, ClusterState state) =>
        task.State is BroadcastState.Pending or BroadcastState.Replicated && !task.PendingVChannels.Any(v => HasChannel(state, v));

    private static bool HasChannel(ClusterState state, string vchannel) => state.HasPChannel(VChannels.ChannelOf(vchannel));

    private sealed record MissingCopy(BroadcastTask Task, string VChannel);

    // One channel's appends; only the one task that works it writes to it.
    private sealed class Lane(IReadOnlyList<MissingCopy> missing)
    {
        public IReadOnlyList<MissingCopy> Missing { get; } = missing;

        public List<(long BroadcastId, string VChannel, BroadcastAck Ack)> Acks { get; } = [];

        public string? Failure { get; set; }
    }
}
