using System.Collections.Concurrent;
using Azure;
using Baton.Core.Failover;
using Baton.Core.Runtime;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;
using Baton.Storage.Retries;

namespace Baton.Functions.Failover;

/// <summary>
/// The plan in force, with the moves that this report caused, and the duration of each step. <paramref name="WaitedMs"/> is the time lost
/// to storage errors and write conflicts.
/// </summary>
internal sealed record FailoverDone(FailoverPlan Plan, double ReadMs, double PlanMs, double WriteMs, double WaitedMs = 0);

/// <summary>
/// Steps 1 to 3 of a failover: read the state, plan, and write conditionally. The write is the failover.
/// <para>
/// Storage often throttles or restarts just when nodes fail. So each call is one short attempt, and a storage error restarts the three
/// steps after a short <see cref="Backoff"/>. After <see cref="StorageRetryTime"/> the queue redelivers the report. It dead-letters the
/// report after ten deliveries, and observers have sent new ones by then.
/// </para>
/// </summary>
internal sealed class NodeFailover(
    ClusterStateStore states,
    FailoverOptions options,
    PlacementOptions placement,
    HookOptions hooks,
    TimeProvider time,
    Random random,
    ILogger<NodeFailover> logger)
{
    /// <summary>How long one delivery of a report retries storage errors.</summary>
    public static readonly TimeSpan StorageRetryTime = TimeSpan.FromSeconds(10);

    // Retry-After is ignored on purpose: channels take no writes until the state is written, and these few calls add little load.
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 10, MaxMs: 80);

    private static readonly TimeSpan DuplicateWait = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, Task> _inFlight = new(StringComparer.Ordinal);

    /// <summary>Moves the reported channels off their node if the evidence holds.</summary>
    /// <exception cref="RequestFailedException">Storage failed for <see cref="StorageRetryTime"/>, or two writes conflicted.</exception>
    public async Task<FailoverDone> RunAsync(FailureEvidence evidence, CancellationToken cancellationToken)
    {
        // Every gateway and node reports a dead leader in the same moment. Side by side, all would encode the state and all but one would
        // lose the write. It is no lock: a report that has waited goes on, and the conditional write still decides.
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            if (_inFlight.GetOrAdd(evidence.NodeId, done.Task) is var first && first != done.Task)
            {
                await first.WaitAsync(DuplicateWait, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return await DecideAsync(evidence, cancellationToken);
        }
        finally
        {
            _inFlight.TryRemove(KeyValuePair.Create(evidence.NodeId, done.Task));
            done.SetResult();
        }
    }

    private async Task<FailoverDone> DecideAsync(FailureEvidence evidence, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        Round? round = null;
        FailoverPlan? inDoubt = null;
        var pipeline = RetryPipeline.Create(
            Backoff,
            time,
            random,
            attempt => StorageFault.IsTransient(attempt.Outcome.Exception!) && time.GetElapsedTime(began) < StorageRetryTime,
            retry =>
            {
                if (retry.AttemptNumber == 0)
                {
                    var e = retry.Outcome.Exception!;
                    logger.LogWarning(
                        "The failover of node {NodeId} hit a storage error and is retrying: {Reason}", evidence.NodeId, e.Message);
                }

                FailoverMetrics.StorageRetries.Add(1);
                inDoubt = round?.Written ?? inDoubt;
            });
        try
        {
            return await pipeline.ExecuteAsync(AttemptAsync, cancellationToken);
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            // Another writer came first, so plan again on its state. After a second conflict the queue redelivers the report.
            return await pipeline.ExecuteAsync(AttemptAsync, cancellationToken);
        }

        async ValueTask<FailoverDone> AttemptAsync(CancellationToken token)
        {
            round = new Round(time.GetElapsedTime(began).TotalMilliseconds);
            return await OnceAsync(evidence, round, inDoubt, token);
        }
    }

    private async Task<FailoverDone> OnceAsync(
        FailureEvidence evidence, Round round, FailoverPlan? inDoubt, CancellationToken cancellationToken)
    {
        // 1. Read the cluster state.
        var reading = time.GetTimestamp();
        var read = await states.ReadOnceAsync(cancellationToken);

        // 2. Elect the new leaders.
        var planning = time.GetTimestamp();
        var plan = FailoverPlanner.Plan(read.State, evidence, options.SuspicionCooldown, time.GetUtcNow(), placement.LeaderPolicy);
        var writing = time.GetTimestamp();
        var readMs = time.GetElapsedTime(reading, planning).TotalMilliseconds;
        var planMs = time.GetElapsedTime(planning, writing).TotalMilliseconds;
        if (plan.Outcome != FailoverOutcome.Planned)
        {
            var inForce = inDoubt is null ? plan : InForce(plan, inDoubt);
            return new FailoverDone(inForce, readMs, planMs, WriteMs: 0, round.BeganMs);
        }

        // 3. Write the state, unless it has changed since step 1.
        if (hooks.SendsFailovers)
        {
            plan = plan with { State = FailoverNote.AddTo(plan, evidence, time.GetUtcNow()) };
        }

        round.Written = plan;
        await states.WriteOnceAsync(read, plan.State, cancellationToken);
        var writeMs = time.GetElapsedTime(writing).TotalMilliseconds;
        return new FailoverDone(plan, readMs, planMs, writeMs, round.BeganMs);
    }

    // A write whose response was lost may have been applied. If the state shows its moves, their leaders must still be notified.
    private static FailoverPlan InForce(FailoverPlan plan, FailoverPlan inDoubt)
    {
        var moves = inDoubt.Moves
            .Where(m => plan.State.Channels.TryGetValue(m.Channel, out var c) && c.Leader == m.To && c.Term == m.Term)
            .ToList();
        return moves.Count == 0 ? plan : new FailoverPlan(FailoverOutcome.Planned, plan.State, moves);
    }

    // One attempt: when it began, and what it may have written.
    private sealed class Round(double beganMs)
    {
        public double BeganMs { get; } = beganMs;

        public FailoverPlan? Written { get; set; }
    }
}
