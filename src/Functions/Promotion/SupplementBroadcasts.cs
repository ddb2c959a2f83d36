using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Failover;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Pairs;

namespace Baton.Functions.Promotion;

/// <summary>The note "supplemented": how many of the plan's first broadcasts are tombstones, and what it last waited for.</summary>
internal sealed record SupplementProgress(int Done, string? LastMissing = null);

/// <summary>
/// Step 4, second part: completes the plan's broadcasts in idempotent batches. Each batch, in this order:
/// <list type="number">
/// <item>stores stale configuration changes as ignored;</item>
/// <item>appends the missing records under their own ids, channels in parallel, each in the order of ids. A failed append stops its
/// channel, so no channel gets a later broadcast before an earlier one;</item>
/// <item>writes acks, callbacks and tombstones in the order of ids, adjacent rows in one transaction. A broadcast after an incomplete one
/// keeps its acks and waits. After a crash, the nodes recognise the appends, and a callback finds its own write.</item>
/// </list>
/// It takes no locks, since the promotion's exclusive lock keeps every broadcast out. It skips <see cref="CallbackOrder"/>, which would
/// wait for the broadcasts that this completes. It also skips channels that only the old primary had.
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
    /// <summary>The size of a batch. Progress is stored after each.</summary>
    public const int MaxBroadcasts = 100;

    /// <summary>Appends in flight.</summary>
    public const int MaxCalls = 16;

    public const string NoteName = "supplemented";

    // Bounds a batch's memory.
    private const long MaxPayloadBytes = 16 * 1024 * 1024;

    /// <summary>One round: runs batches until the plan is done (null), an append fails, or the time is up.</summary>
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
            var (done, missing) = await RunBatchAsync(operationId, next, began, cancellationToken);
            progress = new SupplementProgress(progress.Done + done, missing ?? progress.LastMissing);
            await StoreProgressAsync(operationId, plan, progress, isWaiting: missing is not null, cancellationToken);
            if (missing is not null)
            {
                return done > 0 ? PromotionRound.Advanced : PromotionRound.NodesMissing;
            }
        }

        return null;
    }

    // Returns how many of the first steps are done, and what the next one waits for.
    private async Task<(int Done, string? Missing)> RunBatchAsync(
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

    private async Task StoreProgressAsync(
        string operationId, SupplementPlan plan, SupplementProgress progress, bool isWaiting, CancellationToken cancellationToken)
    {
        var tail = progress.LastMissing is { } last ? $"; {(isWaiting ? "waiting" : "last waited")} for {last}" : null;
        var detail = string.Create(CultureInfo.InvariantCulture, $"{progress.Done} of {plan.Steps.Count} broadcasts{tail}");
        await Task.WhenAll(
            operations.ChangeNoteAsync<SupplementProgress>(
                operationId, NoteName, stored => stored is not null && stored.Done > progress.Done ? stored : progress, cancellationToken),
            operations.RecordAsync(operationId, PromotionStep.Supplement, detail, cancellationToken));
    }

    // The steps that fit this batch, and their unfinished tasks.
    private async Task<(IReadOnlyList<SupplementedBroadcast> Steps, IReadOnlyList<StoredBroadcast> Open)> ReadAsync(
        IReadOnlyList<SupplementedBroadcast> steps, CancellationToken cancellationToken)
    {
        var open = new List<StoredBroadcast>();
        var payloadBytes = 0L;
        var read = 0;
        foreach (var chunk in steps.Chunk(MaxCalls))
        {
            foreach (var stored in await Task.WhenAll(chunk.Select(s => broadcasts.ReadAsync(s.BroadcastId, cancellationToken))))
            {
                // A missing task was finished by an earlier attempt, and collected since.
                if (stored is { Task.State: BroadcastState.Pending or BroadcastState.Replicated })
                {
                    open.Add(stored);
                    payloadBytes += stored.Task.Message.Payload?.Length ?? 0;
                }
            }

            read += chunk.Length;
            if (payloadBytes > MaxPayloadBytes)
            {
                break;
            }
        }

        return ([.. steps.Take(read)], open);
    }

    private async Task<IReadOnlyList<StoredBroadcast>> MarkIgnoredAsync(
        IReadOnlyList<SupplementedBroadcast> steps, IReadOnlyList<StoredBroadcast> open, CancellationToken cancellationToken)
    {
        var stale = steps.Where(s => s.MarkIgnored).Select(s => s.BroadcastId).ToHashSet();
        var marks = open.Where(o => stale.Contains(o.Task.BroadcastId))
            .Select(o => new BroadcastChange(o, BroadcastRules.MarkIgnored)).ToList();
        if (marks.Count == 0)
        {
            return open;
        }

        await broadcasts.UpdateAsync(marks, cancellationToken);
        return await Task.WhenAll(open.Select(async o =>
            stale.Contains(o.Task.BroadcastId) ? (await broadcasts.ReadAsync(o.Task.BroadcastId, cancellationToken))! : o));
    }

    private async Task<IReadOnlyList<Lane>> AppendAsync(
        string operationId, IReadOnlyList<StoredBroadcast> open, ClusterState state, long began, CancellationToken cancellationToken)
    {
        var lanes = open
            .SelectMany(o => o.Task.PendingVChannels.Select(v => new MissingRecord(o.Task, v)))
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
                var left = lane.Missing.Count - lane.Acks.Count;
                lane.Failure = string.Create(
                    CultureInfo.InvariantCulture,
                    $"{vchannel} (broadcast {task.BroadcastId}, {left} missing on its channel): {e.Message}");
                logger.LogWarning(
                    "Promotion {OperationId}: broadcast {BroadcastId} could not be appended to {VChannel}: {Reason} (forceUpdate=true)",
                    operationId,
                    task.BroadcastId,
                    vchannel,
                    e.Message);
                return;
            }
        }
    }

    // Returns the first broadcast that is still incomplete.
    private async Task<long?> StoreAsync(
        IReadOnlyList<SupplementedBroadcast> steps,
        IReadOnlyList<StoredBroadcast> open,
        IReadOnlyList<Lane> lanes,
        ClusterState state,
        CancellationToken cancellationToken)
    {
        var acks = lanes.SelectMany(l => l.Acks).ToLookup(a => a.BroadcastId, a => (a.VChannel, a.Ack));
        var now = time.GetUtcNow();
        long? incomplete = null;
        var changes = new List<BroadcastChange>();
        var finished = new List<BroadcastTask>();
        foreach (var stored in open)
        {
            BroadcastTask Acked(BroadcastTask task) =>
                acks[task.BroadcastId].Aggregate(task, (t, a) => BroadcastRules.Ack(t, t.BroadcastId, a.VChannel, a.Ack, t.Message, now));
            BroadcastTask Finished(BroadcastTask task) =>
                Acked(task) is var acked && IsDelivered(acked, state) ? BroadcastRules.Tombstone(acked, now) : acked;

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
        finished.Where(BroadcastRules.AllAcked).ToList()
            .ForEach(t => PromotionMetrics.Supplemented(t.Message.Kind, planned[t.BroadcastId]));
        return incomplete;
    }

    private static bool IsDelivered(BroadcastTask task, ClusterState state) =>
        task.State is BroadcastState.Pending or BroadcastState.Replicated && !task.PendingVChannels.Any(v => HasChannel(state, v));

    private static bool HasChannel(ClusterState state, string vchannel) => state.HasPChannel(VChannels.ChannelOf(vchannel));

    private sealed record MissingRecord(BroadcastTask Task, string VChannel);

    // One channel's appends. Only one task writes to it.
    private sealed class Lane(IReadOnlyList<MissingRecord> missing)
    {
        public IReadOnlyList<MissingRecord> Missing { get; } = missing;

        public List<(long BroadcastId, string VChannel, BroadcastAck Ack)> Acks { get; } = [];

        public string? Failure { get; set; }
    }
}
