using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Monitoring.Status;

/// <summary>A node's response to <c>GET /status/problems</c>.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Problems">Its problems; null if the call failed.</param>
/// <param name="Failure">Why the call failed.</param>
public sealed record NodeProblems(string NodeId, IReadOnlyList<ServiceProblem>? Problems, string? Failure = null);

/// <summary>
/// Decides what a cluster cannot serve. It does not rely on a node to report its own failure: every leader must list its channel, at
/// the current term, in its heartbeat.
/// </summary>
/// <param name="At">When the tables were read.</param>
/// <param name="State">Who should lead what.</param>
/// <param name="Heartbeats">The last heartbeat of each node.</param>
/// <param name="Nodes">The response of each live node.</param>
/// <param name="Storage">How the checker's own storage probe failed; null if it passed.</param>
public sealed record ServiceCheck(
    DateTimeOffset At,
    ClusterState State,
    IReadOnlyDictionary<string, NodeBeat> Heartbeats,
    IReadOnlyList<NodeProblems> Nodes,
    ServiceProblem? Storage)
{
    /// <summary>Entries for one kind of problem. One more counts the rest.</summary>
    public const int MaxLines = 5;

    /// <summary>After this long without a heartbeat, a node's failover is overdue and not worth waiting for.</summary>
    private static readonly TimeSpan LongSilence = TimeSpan.FromSeconds(15);

    /// <summary>The report.</summary>
    public ServiceReport Report()
    {
        var reported = Nodes.SelectMany(n => (n.Problems ?? []).Select(p => (n.NodeId, Problem: p)))
            .ToLookup(r => r.Problem.Kind == ServiceProblem.Storage);
        var witnesses = reported[true].Select(r => r.NodeId).Distinct(StringComparer.Ordinal).Count();
        var isStorageDown = Storage is not null || 2 * witnesses > Nodes.Count(n => n.Problems is not null);
        var storage = reported[true].GroupBy(r => r.Problem.Subject, StringComparer.Ordinal)
            .Select(seen => seen.First().Problem with
            {
                Cause = $"{seen.First().Problem.Cause} Seen by {InWords.Few([.. seen.Select(r => r.NodeId)])}.",
            })
            .Concat(Storage is null ? [] : [Storage])
            .DistinctBy(p => p.Subject, StringComparer.Ordinal);

        var others = reported[false].Select(r => r.Problem).Distinct().ToList();
        var explained = others.Where(p => p.Kind == ServiceProblem.Channel).Select(p => p.Subject).ToHashSet(StringComparer.Ordinal);
        var all = WithOneRepair([.. others, .. Damaged(explained)]).Concat(NotOpened(explained))
            .Concat(Nodes.Where(n => n.Failure is not null).Select(Unreachable))

            // Opening, joining, writes and most jobs need the storage. Listing them would blame the nodes.
            .Where(p => !isStorageDown || p.Kind is not (ServiceProblem.Pending or ServiceProblem.Job or ServiceProblem.Overloaded));
        return new ServiceReport(
            [.. storage, .. all.GroupBy(p => p.Kind, StringComparer.Ordinal).SelectMany(kind => Summarize([.. kind]))],
            isStorageDown);
    }

    // One command repairs all logs, in the order that they need: a partition's repair fails while the metadata is damaged.
    private static IEnumerable<ServiceProblem> WithOneRepair(List<ServiceProblem> problems)
    {
        var damaged = problems.Where(p => p.IsDamage()).Select(p => p.Subject).Distinct(StringComparer.Ordinal).Count();
        return problems.Select(p => damaged > 1 && p.IsDamage() ? p with { Fix = ServiceProblem.RepairFix(partition: null) } : p);
    }

    private List<ServiceProblem> Summarize(List<ServiceProblem> problems)
    {
        if (problems.Count <= MaxLines)
        {
            return problems;
        }

        // Causes differ in offsets and blob names. Problems with the same fix are one piece of work.
        var byFix = problems.OrderBy(p => p.Subject, StringComparer.Ordinal)
            .GroupBy(p => p.Subject.Length == 0 ? p.Fix : p.Fix.Replace(NameOf(p), "", StringComparison.Ordinal), StringComparer.Ordinal)
            .Select(alike => alike.ToList())
            .OrderByDescending(alike => alike.Count)
            .ToList();
        var lines = byFix.Take(MaxLines)
            .Select(alike => alike is [var one] ? one : alike[0] with { Cause = $"{alike[0].Cause} Likewise: {Subjects(alike[1..])}." })
            .ToList();
        if (byFix.Skip(MaxLines).SelectMany(alike => alike).ToList() is [var next, ..] rest)
        {
            lines.Add(next with { Cause = $"More problems of this kind: {Subjects(rest)}.", Fix = "They show once the others are fixed." });
        }

        return lines;
    }

    private string Subjects(List<ServiceProblem> problems) => InWords.Few([.. problems.Select(NameOf)]);

    private string NameOf(ServiceProblem problem) =>
        problem.Kind == ServiceProblem.Channel ? State.NameOf(problem.Subject) : problem.Subject;

    // The leader that has scanned reports the damage itself, with its place. Its successors know nothing of it.
    private IEnumerable<ServiceProblem> Damaged(HashSet<string> explained) => (State.Damaged ?? [])
        .Where(channel => State.Channels.ContainsKey(channel) && !explained.Contains(channel))
        .Select(channel => new ServiceProblem(
            ServiceProblem.Channel,
            channel,
            $"A scan has found damage in the log of {State.NameOf(channel)}.",
            ServiceProblem.RepairFix(State.NameOf(channel))));

    private IEnumerable<ServiceProblem> NotOpened(HashSet<string> explained) => State.Channels
        .Where(c => c.Value.Leader is not null && !explained.Contains(c.Key) && NodeBeat.OfLeader(Heartbeats, c.Key, c.Value) is null)
        .GroupBy(c => c.Value.Leader!, c => State.NameOf(c.Key), StringComparer.Ordinal)
        .Select(led => new ServiceProblem(
            ServiceProblem.Pending,
            led.Key,
            $"{InWords.Few([.. led.Order(StringComparer.Ordinal)])} cannot be written or read: not open on the leader, node {led.Key}.",
            "Opening takes seconds. If this stays, that node's log has the cause, and `baton move` tries another node."));

    private ServiceProblem Unreachable(NodeProblems node) => new(
        IsSilent(node.NodeId) ? ServiceProblem.Node : ServiceProblem.Pending,
        node.NodeId,
        $"Node {node.NodeId} could not be checked: {node.Failure!.TrimEnd('.')}.",
        $"Check its log and network. `baton failover {node.NodeId}` moves its channels.");

    private bool IsSilent(string nodeId) => State.Nodes[nodeId].IsSilent || At - Heartbeats.GetValueOrDefault(nodeId)?.At > LongSilence;
}
