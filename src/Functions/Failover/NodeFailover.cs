using System.Collections.Concurrent;
using Azure;
using Baton.Core.Cluster;
using Baton.Core.Hooks;
using Baton.Core.Retries;
using Baton.Functions.Hosting;
using Baton.Functions.Messaging;
using Baton.Functions.Topology;
using Baton.Storage.Retries;

namespace Baton.Functions.Failover;

/// <summary>What became of a report against a node.</summary>
/// <param name="Plan">The plan that is in force now; its moves are this report's own work.</param>
/// <param name="ReadMs">How long the reading took.</param>
/// <param name="PlanMs">How long the planning took.</param>
/// <param name="WriteMs">How long the write took; 0 when there was nothing to write.</param>
/// <param name="WaitedMs">How long the storage did not answer before that, or let others come first; 0 as a rule.</param>
internal sealed record FailoverDone(FailoverPlan Plan, double ReadMs, double PlanMs, double WriteMs, double WaitedMs = 0);

/// <summary>
/// Steps 1 to 3 of a failover: read the state, plan, write the plan on condition. The write is the failover.
/// <para>
/// A storage service that throttles or restarts is part of the very day on which nodes fail. So each call is a single short attempt, and a
/// fault of the storage begins the three steps anew after a <see cref="Backoff"/> that stays short: the failover comes
/// that soon after the storage is back. After <see cref="StorageRetryTime"/> the report fails, and the queue delivers it again: ten times
/// that is what an outage may last before the message is set aside, and until then whoever watches has sent others.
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
    /// <summary>How long one delivery of a report outlasts faults of the storage.</summary>
    public static readonly TimeSpan StorageRetryTime = TimeSpan.FromSeconds(10);

    // Retry-After is ignored on purpose: channels take no writes until the state is written, and these few calls add little load.
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 10, MaxMs: 80);

    private static readonly TimeSpan DuplicateWait = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, Task> _inFlight = new(StringComparer.Ordinal);

    /// <summary>Moves the channels that <paramref name="evidence"/> is about away from its node, if the evidence stands.</summary>
    /// <exception cref="RequestFailedException">
    /// The state cannot be read or written, for <see cref="StorageRetryTime"/>; or two other writers came first, one after the other (412).
    /// </exception>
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
        FailoverPlan? unsure = null;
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
                unsure = round?.Written ?? unsure;
            });
        try
        {
            return await pipeline.ExecuteAsync(AttemptAsync, cancellationToken);
        }
        catch (RequestFailedException e) when (ConditionalWrite.IsLostRace(e))
        {
            // Another handler decided something: what is left of this report, if anything, is planned on top of that. Once; after that the
            // queue delivers the message again, which costs less than a loop that nobody sees.
            return await pipeline.ExecuteAsync(AttemptAsync, cancellationToken);
        }

        async ValueTask<FailoverDone> AttemptAsync(CancellationToken token)
        {
            round = new Round(time.GetElapsedTime(began).TotalMilliseconds);
            return await OnceAsync(evidence, round, unsure, token);
        }
    }

    private async Task<FailoverDone> OnceAsync(FailureEvidence evidence, Round round, FailoverPlan? unsure, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var read = await states.ReadOnceAsync(cancellationToken);
        var planning = time.GetTimestamp();
        var plan = FailoverPlanner.Plan(read.State, evidence, options.SuspicionCooldown, time.GetUtcNow(), placement.LeaderPolicy);
        var writing = time.GetTimestamp();
        if (plan.Outcome == FailoverOutcome.Planned)
        {
            plan = hooks.TellsFailovers ? plan with { State = FailoverNote.AddTo(plan, evidence, time.GetUtcNow()) } : plan;
            round.Written = plan;
            await states.WriteOnceAsync(read, plan.State, cancellationToken);
        }

        var done = time.GetTimestamp();
        return new FailoverDone(
            plan.Outcome == FailoverOutcome.Planned || unsure is null ? plan : InForce(plan, unsure),
            time.GetElapsedTime(began, planning).TotalMilliseconds,
            time.GetElapsedTime(planning, writing).TotalMilliseconds,
            plan.Outcome == FailoverOutcome.Planned ? time.GetElapsedTime(writing, done).TotalMilliseconds : 0,
            round.BeganMs);
    }

    // A write whose answer was lost may have been carried out. Its moves that the state shows were, and their leaders are still to be told.
    private static FailoverPlan InForce(FailoverPlan plan, FailoverPlan unsure)
    {
        var moves = unsure.Moves.Where(m => plan.State.Channels.TryGetValue(m.Channel, out var c) && c.Leader == m.To && c.Term == m.Term).ToList();
        return moves.Count == 0 ? plan : new FailoverPlan(FailoverOutcome.Planned, plan.State, moves);
    }

    // One attempt: when it began, and what it may have written.
    private sealed class Round(double beganMs)
    {
        public double BeganMs { get; } = beganMs;

        public FailoverPlan? Written { get; set; }
    }
}
