using Baton.Core.Cluster;
using Baton.Core.Repair;
using Baton.Core.Runtime;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Repair;

/// <summary>A step of a scan's or a repair's operation.</summary>
internal sealed record RepairStep(int Number, string Name, string Detail);

/// <summary>The progress after one poll. With a <paramref name="Timeout"/>, it holds only once the wait has lasted that long.</summary>
internal sealed record RoundResult(RepairProgress Next, RepairStep? Step = null, TimeSpan? Timeout = null);

/// <summary>Starts the jobs of a round of a <see cref="RepairProgress"/>, polls them, and applies what is confirmed.</summary>
/// <remarks>
/// A node has one job, which a new scan replaces. So that two operations do not replace each other's for ever, a round begins only in the
/// first running one: repairs go before scans, and then the newest. They take no lock, so a promotion never waits for them.
/// </remarks>
internal sealed class LeaderJobs(
    OperationStore operations, ClusterStateStore states, ReplicateConfigurationStore configurations, RepairCalls calls, IdSource ids)
{
    private const int StepsPerRound = 3;

    /// <summary>How long a scan waits for a leader: enough for a failover, while an operator watches.</summary>
    private static readonly TimeSpan ScanLeaderTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How long a repair waits for a leader, and either for another operation.</summary>
    private static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns the same progress while jobs are running.</summary>
    public async Task<RoundResult> AdvanceAsync(OperationHead head, RepairProgress progress, CancellationToken ct)
    {
        var state = (await states.ReadAsync(ct)).State;
        var version = (await configurations.ReadStandingAsync(ct)).Version;
        if (progress.Jobs.Count > 0)
        {
            // After a promotion, a secondary's plan would leave out what a primary must do: skip offsets, and abort transactions.
            return version == progress.ConfigurationVersion
                ? await PollAsync(head, progress, state, ct)
                : new(progress.End(state, new Dictionary<string, RepairView>(StringComparer.Ordinal)));
        }

        var remaining = progress.WithoutDeleted(state);
        return ReferenceEquals(remaining, progress) ? await BeginAsync(head, progress, state, version, ct) : new(remaining);
    }

    private static TimeSpan LeaderTimeoutOf(RepairProgress progress) => progress.Confirmed is null ? ScanLeaderTimeout : LongTimeout;

    private static RoundResult Wait(RepairProgress progress, IReadOnlyList<JobResult> failed, TimeSpan timeout) => new(
        progress.GiveUp(failed.SelectMany(result => result.Job.Channels.Select(channel => (channel, result.Failure!)))),
        new RepairStep((StepsPerRound * progress.Round) + 2, "wait", StepText.List([.. failed.Select(result => result.Failure!)])),
        timeout);

    private static RepairStep StepOf(RepairProgress progress, IReadOnlyList<JobResult> results)
    {
        var count = progress.Jobs.Sum(job => job.Channels.Count);
        var views = results.Select(result => result.View).OfType<RepairView>().ToList();
        var rewrites = views.SelectMany(view => view.Channels).Where(r => r.Term > 0).ToList();
        var number = StepsPerRound * progress.Round;
        return rewrites.Count == 0 && progress.Round > 0
            ? new(number, "scan", $"{views.Sum(view => view.Scanned)} of {count} scanned")
            : new(number + 1, "rewrite", $"{rewrites.Count(r => r.Status == RepairStatus.Repaired)} of {count} repaired");
    }

    private async Task<RoundResult> BeginAsync(
        OperationHead head, RepairProgress progress, ClusterState state, long version, CancellationToken ct)
    {
        var jobId = ids.NewGuid().ToString("N");
        var jobs = progress.Due()
            .GroupBy(channel => state.Channels[channel].Leader ?? "", StringComparer.Ordinal)
            .Select(led => new NodeJob(jobId, led.Key, [.. led]))
            .ToList();
        if (await FindFirstAsync(ct) is { } first && first != head.Id)
        {
            var reason = $"Operation {first} goes first. `baton operation {first} --wait` follows it.";
            return Wait(progress, [new JobResult(new NodeJob(jobId, "", progress.Pending), Failure: reason)], LongTimeout);
        }

        var results = await Task.WhenAll(jobs.Select(job => StartAsync(head, progress, job, state, ct)));
        var started = results.Where(result => result.View is not null).Select(result => result.Job).ToList();
        return started.Count > 0 ? new(progress.Begin(started, version)) : Wait(progress, results, LeaderTimeoutOf(progress));
    }

    private async Task<string?> FindFirstAsync(CancellationToken ct) => (await operations.ListRunningAsync(ct))
        .Where(head => head.Kind == RepairOrchestration.Name)
        .OrderByDescending(head => RepairIds.IsRepair(head.Id))
        .ThenByDescending(head => head.StartedAt)
        .ThenBy(head => head.Id, StringComparer.Ordinal)
        .FirstOrDefault()?.Id;

    private async Task<JobResult> StartAsync(
        OperationHead head, RepairProgress progress, NodeJob job, ClusterState state, CancellationToken ct)
    {
        if (!state.Nodes.ContainsKey(job.NodeId))
        {
            return new(job, Failure: "It has no leader. Start a node.");
        }

        try
        {
            var request = new RepairRequest(job.Id, Scan: job.Channels, WithoutSecondary: progress.WithoutSecondary);
            return new(job, await SendAsync(head, job, state, request, ct));
        }
        catch (NodeCallException e)
        {
            return new(job, Failure: $"Node {job.NodeId} did not start the scan: {e.Problem?.Detail ?? e.Message}");
        }
    }

    private async Task<RoundResult> PollAsync(OperationHead head, RepairProgress progress, ClusterState state, CancellationToken ct)
    {
        var results = await Task.WhenAll(progress.Jobs.Select(job => PollAsync(head, progress, job, state, ct)));
        var step = StepOf(progress, results);
        if (results.Any(result => result.View is { Running: true }))
        {
            return new(progress, step);
        }

        var views = results.Where(result => result.View is not null).ToDictionary(r => r.Job.NodeId, r => r.View!, StringComparer.Ordinal);
        var ended = progress.End(state, views);
        var silent = results.Where(result => result.Failure is not null).ToList();
        return silent.Count == 0 ? new(ended, step) : Wait(ended, silent, LeaderTimeoutOf(progress));
    }

    private async Task<JobResult> PollAsync(
        OperationHead head, RepairProgress progress, NodeJob job, ClusterState state, CancellationToken ct)
    {
        if (!state.Nodes.ContainsKey(job.NodeId))
        {
            return new(job);
        }

        try
        {
            var view = await SendAsync(head, job, state, new RepairRequest(job.Id), ct);
            return progress.Accepted(job, view) is { Count: > 0 } accepted
                ? new(job, await SendAsync(head, job, state, new RepairRequest(job.Id, Apply: accepted), ct))
                : new(job, view);
        }
        catch (NodeCallException e)
        {
            var stillLeads = job.Channels.Any(channel => state.Channels.GetValueOrDefault(channel)?.Leader == job.NodeId);
            return e.Status == 404 || !stillLeads ? new(job) : new(job, Failure: $"Node {job.NodeId} does not respond: {e.Message}");
        }
    }

    private Task<RepairView> SendAsync(OperationHead head, NodeJob job, ClusterState state, RepairRequest request, CancellationToken ct) =>
        calls.SendAsync(state, new RepairCall(job.NodeId, request, job.Channels, head.Order, head.Id), ct);

    /// <summary>A job's view, or why the call failed. With neither, the job is lost.</summary>
    private sealed record JobResult(NodeJob Job, RepairView? View = null, string? Failure = null);
}
