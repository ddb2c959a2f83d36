using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Recovery;

internal sealed record ReconcileToReport(
    string OperationId, Guid PassId, ReconcilePlan Plan, IReadOnlyList<NodeReconciled> Nodes, ReplicasRepaired Repaired);

/// <summary>Activity: puts a pass on the timeline, with its times.</summary>
internal sealed class ReportReconcile(OperationStore operations, TimelineStore timeline, TimeProvider time)
{
    // An entry is one property of a row, and a cluster may have many nodes.
    private const int MaxNames = 50;

    [Function(nameof(ReportReconcile))]
    public async Task RunAsync([ActivityTrigger] ReconcileToReport pass, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var problems = pass.Nodes.Where(n => n.Problem is not null).Select(n => $"{n.NodeId}: {n.Problem}").ToList();
        var skipped = pass.Plan.Skipped.Select(s => $"{s.NodeId} ({Words(s.Reason)})")
            .Concat(pass.Nodes.Where(n => n.Outcome == NodeOutcome.Skipped).Select(n => $"{n.NodeId} (another caller is probing it)"));
        var told = pass.Nodes.Sum(n => n.Told);
        string?[] parts =
        [
            InWords.Count(pass.Nodes.Count(n => n.Outcome == NodeOutcome.Answered), "node"),
            told > 0 ? $"{InWords.Count(told, "channel")} to be opened" : null,
            pass.Repaired.Channels > 0 ? $"{InWords.Count(pass.Repaired.Channels, "channel")} with changed replicas" : null,
            Names("skipped", [.. skipped]),
            Names("problems", problems),
        ];
        var summary = $"Reconciled: {string.Join(", ", parts.OfType<string>()).TrimEnd('.')}.";
        await operations.RecordStepAsync(pass.OperationId, 4, "Report", summary, cancellationToken);
        await timeline.AddAsync(
            new TimelineEntry($"reconcile-{pass.PassId:N}", TimelineKinds.Reconciled, now, summary, pass.OperationId, Times(pass, now)),
            cancellationToken);
        ReconcileMetrics.Record(pass, (now - pass.Plan.StartedAt).TotalMilliseconds);
    }

    // All times count from the start of the pass. Answering ends when the last node responded, NotAnswering when the last was given up.
    private static List<TimelineStep> Times(ReconcileToReport pass, DateTimeOffset now)
    {
        var nodes = pass.Nodes.ToLookup(n => n.Outcome == NodeOutcome.Answered);
        return
        [
            new("Answering", Last(nodes[true]), $"{nodes[true].Count()} nodes"),
            new("NotAnswering", Last(nodes[false]), $"{nodes[false].Count()} nodes"),
            new("Replicas", pass.Repaired.ElapsedMs, $"state version {pass.Repaired.Version}"),
            new("Pass", Since(now)),
        ];

        long Last(IEnumerable<NodeReconciled> some) => some.Select(n => Since(n.DoneAt)).DefaultIfEmpty().Max();

        long Since(DateTimeOffset at) => Math.Max(0, (long)(at - pass.Plan.StartedAt).TotalMilliseconds);
    }

    private static string Words(SkipReason reason) => reason switch
    {
        SkipReason.Failed => "failed",
        SkipReason.Removed => "removed",
        SkipReason.Silent => "silent",
        _ => "its circuit breaker is open",
    };

    private static string? Names(string what, List<string> names) => names.Count switch
    {
        0 => null,
        <= MaxNames => $"{what}: {string.Join("; ", names)}",
        _ => $"{what}: {string.Join("; ", names.Take(MaxNames))}; and {names.Count - MaxNames} more",
    };
}
