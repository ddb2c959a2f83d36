using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Runtime.Text;
using Baton.Edge.Telemetry;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Failover;

/// <summary>A failover's steps as the timeline and a trace show them, under the same names.</summary>
internal static class FailoverTimeline
{
    /// <param name="evidence">The report.</param>
    /// <param name="done">Steps 1 to 3.</param>
    /// <param name="queued">How long the report was in the queue; null for a direct one.</param>
    /// <param name="hintMs">How long step 4 took.</param>
    /// <param name="missed">How many new leaders it did not reach.</param>
    public static FailoverReport ReportOf(FailureEvidence evidence, FailoverDone done, TimeSpan? queued, double hintMs, int missed) =>
        new(Summary(evidence, done.Plan), Timings(queued, done, hintMs, missed), CommandAuthor.Current);

    /// <summary>Adds spans for the completed steps, backwards from now.</summary>
    public static void Trace(TimeSpan? queued, FailoverDone done)
    {
        if (FailoverTrace.Current?.SetTag("baton.outcome", done.Plan.Outcome.ToString()).Id is not { } span)
        {
            return;
        }

        var end = FailoverTrace.Now;
        foreach (var (step, took) in new[]
        {
            ("Write", done.WriteMs),
            ("Plan", done.PlanMs),
            ("Read", done.ReadMs),
            ("Wait", done.WaitedMs),
            ("Queue", queued?.TotalMilliseconds ?? 0),
        })
        {
            if (took > 0)
            {
                FailoverTrace.Add(step, span, end, TimeSpan.FromMilliseconds(took));
                end -= TimeSpan.FromMilliseconds(took);
            }
        }
    }

    private static string Summary(FailureEvidence evidence, FailoverPlan plan)
    {
        var what = evidence.Kind switch
        {
            FailureEvidenceKind.Leaving => "is leaving",
            FailureEvidenceKind.Operator => "was failed over",
            FailureEvidenceKind.CannotLead when plan.Moves.Count > 1 =>
                $"cannot lead channel {plan.Moves[0].Channel} and {plan.Moves.Count - 1} others",
            FailureEvidenceKind.CannotLead => $"cannot lead channel {plan.Moves[0].Channel}",
            _ => "is gone",
        };
        var byHasLeader = plan.Moves.ToLookup(m => m.To is not null, m => m.Channel);
        string?[] outcomes =
        [
            Outcome(plan.State, [.. byHasLeader[true]], "has a new leader", "have new leaders"),
            Outcome(plan.State, [.. byHasLeader[false]], "is offline until a node joins", "are offline until a node joins"),
        ];
        var result = string.Join("; ", outcomes.OfType<string>().DefaultIfEmpty("it led nothing"));
        return $"Node {evidence.NodeId} {what} ({evidence.Reason}): {result}.";
    }

    private static string? Outcome(ClusterState state, List<string> channels, string ofOne, string ofMany)
    {
        var partitions = channels.Count(c => state.Channels[c].TopicId is not null);
        var others = channels.Count(state.HasPChannel) - partitions;
        string?[] kinds =
        [
            partitions > 0 ? InWords.Count(partitions, "partition") : null,
            others > 0 ? InWords.Count(others, "channel") : null,
            channels.Exists(MetadataChannel.Is) ? "the metadata" : null,
        ];
        return channels.Count == 0 ? null : $"{string.Join(" and ", kinds.OfType<string>())} {(channels.Count == 1 ? ofOne : ofMany)}";
    }

    private static List<TimelineStep> Timings(TimeSpan? queued, FailoverDone done, double hintMs, int missed) =>
    [
        .. queued is { } waited ? (TimelineStep[])[new("Queue", Math.Max(0, (long)waited.TotalMilliseconds))] : [],
        .. done.WaitedMs < 1 ? (TimelineStep[])[] : [new("Wait", (long)done.WaitedMs, "transient storage error or write conflict")],
        new("Read", (long)done.ReadMs),
        new("Plan", (long)done.PlanMs, $"state version {done.Plan.State.Version}"),
        new("Write", (long)done.WriteMs),
        new(
            "Open",
            (long)hintMs,
            missed == 0 ? null : $"failed to notify {missed} new leaders; they get the assignment with their next heartbeat"),
    ];
}
