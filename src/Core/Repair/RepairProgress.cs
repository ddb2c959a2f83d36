using Baton.Core.Cluster;

namespace Baton.Core.Repair;

/// <summary>A job on a leader. Its scan is requested only once, so the id stands for that scan's findings.</summary>
public sealed record NodeJob(string Id, string NodeId, IReadOnlyList<string> Channels);

/// <summary>The state of a scan or a repair. It advances in rounds, each with one job on every leader.</summary>
/// <remarks>
/// <code>
/// a channel's job                      the channel
/// finds it whole, or repairs it        is done
/// finds damage                         in a scan, is done. In a repair, is rewritten if its loss is confirmed, and otherwise fails
/// fails it                             gets one more round, and any number while its leader changes
/// is lost, as in a restart of a node   gets another round
/// </code>
/// A repair gives the metadata its own rounds first, because the scan of a partition needs it.
/// </remarks>
/// <param name="Pending">The channels that are not done.</param>
public sealed record RepairProgress(IReadOnlyList<string> Pending)
{
    /// <summary>Bounds the work on a log whose scan kills its node.</summary>
    public const int MaxRounds = 10;

    /// <summary>The damage that the operator has seen and confirmed; null in a scan.</summary>
    public IReadOnlyList<ChannelRepair>? Confirmed { get; init; }

    /// <inheritdoc cref="ScanLogsRequest.WithoutSecondary"/>
    public bool WithoutSecondary { get; init; }

    /// <summary>How many rounds have begun. A repair continues the last jobs of its scan as round 0.</summary>
    public int Round { get; init; }

    /// <summary>The jobs of the running round; none between rounds.</summary>
    public IReadOnlyList<NodeJob> Jobs { get; init; } = [];

    /// <summary>The jobs of the round that has ended last.</summary>
    public IReadOnlyList<NodeJob> EndedJobs { get; init; } = [];

    /// <summary>The version of the replicate configuration when the last round began. A plan holds only for the cluster's role.</summary>
    public long ConfigurationVersion { get; init; }

    /// <summary>The channels that have had their one more round.</summary>
    public IReadOnlyList<string> Retried { get; init; } = [];

    /// <summary>What is known so far.</summary>
    public RepairView View { get; init; } = new(Running: false, Scanned: 0, [], []);

    /// <summary>The start of the repair of what this finished scan has found.</summary>
    public RepairProgress Confirm()
    {
        var damaged = View.Channels.Where(r => r.Status == RepairStatus.Damaged).ToList();

        // A partition's scan may have failed for lack of the metadata.
        var chosen = damaged.Exists(r => MetadataChannel.Is(r.Channel)) ? View.Channels : damaged;
        var repair = new RepairProgress([.. chosen.Select(r => r.Channel)])
        {
            Confirmed = damaged,
            WithoutSecondary = WithoutSecondary,
            ConfigurationVersion = ConfigurationVersion,
            View = View,
        };
        var due = repair.Due();
        var jobs = EndedJobs.Select(job => job with { Channels = [.. job.Channels.Intersect(due, StringComparer.Ordinal)] });
        return repair with { Jobs = [.. jobs.Where(job => job.Channels.Count > 0)] };
    }

    /// <summary>The channels of the next round.</summary>
    public IReadOnlyList<string> Due() => Confirmed is not null && Pending.Any(MetadataChannel.Is) ? [MetadataChannel.Name] : Pending;

    /// <summary>Without the pending channels that were deleted; the same object if there are none.</summary>
    public RepairProgress WithoutDeleted(ClusterState state)
    {
        var deleted = Pending.Where(channel => !state.Channels.ContainsKey(channel)).ToHashSet(StringComparer.Ordinal);
        return deleted.Count == 0 ? this : this with
        {
            Pending = [.. Pending.Where(channel => !deleted.Contains(channel))],
            View = View with { Channels = [.. View.Channels.Where(r => !deleted.Contains(r.Channel))] },
        };
    }

    /// <summary>Begins a round with jobs that the nodes have started.</summary>
    public RepairProgress Begin(IReadOnlyList<NodeJob> jobs, long configurationVersion) =>
        this with { Round = Round + 1, Jobs = jobs, ConfigurationVersion = configurationVersion };

    /// <summary>The channels that a job may rewrite, once its scan has ended.</summary>
    public IReadOnlyList<string> Accepted(NodeJob job, RepairView view)
    {
        if (Confirmed is null || view.Running)
        {
            return [];
        }

        var confirmed = ByChannel(Confirmed);
        var isMetadataWhole = IsMetadataWhole();
        var accepted = view.Channels.Where(r => r.Status == RepairStatus.Damaged
            && ConfirmedLoss.Covers(isMetadataWhole || MetadataChannel.Is(r.Channel) ? confirmed.GetValueOrDefault(r.Channel) : null, r));
        return [.. job.Channels.Intersect(accepted.Select(r => r.Channel), StringComparer.Ordinal)];
    }

    /// <summary>Ends the round.</summary>
    /// <param name="state">The cluster state.</param>
    /// <param name="views">The last view of each job that has finished, by node. The other jobs are lost.</param>
    public RepairProgress End(ClusterState state, IReadOnlyDictionary<string, RepairView> views)
    {
        var next = this with { Jobs = [], EndedJobs = Jobs };
        foreach (var job in Jobs.Where(job => views.ContainsKey(job.NodeId)))
        {
            next = next.With(state, job, views[job.NodeId]);
        }

        var reason = $"Its scan or repair was interrupted {MaxRounds} times. See why its leaders change or restart, and run it again.";
        return Round < MaxRounds ? next : next.GiveUp(next.Pending.Select(channel => (channel, reason)));
    }

    /// <summary>Fails pending channels.</summary>
    public RepairProgress GiveUp(IEnumerable<(string Channel, string Reason)> failures)
    {
        var reports = ByChannel(View.Channels);
        var pending = Pending.ToHashSet(StringComparer.Ordinal);
        foreach (var (channel, reason) in failures)
        {
            var report = reports.GetValueOrDefault(channel) ?? new ChannelRepair(channel, RepairStatus.Failed);
            reports[channel] = report with { Status = RepairStatus.Failed, Error = reason };
            pending.Remove(channel);
        }

        return this with { Pending = [.. Pending.Where(pending.Contains)], View = View with { Channels = InOrder(reports) } };
    }

    private static Dictionary<string, ChannelRepair> ByChannel(IEnumerable<ChannelRepair> reports) =>
        reports.ToDictionary(r => r.Channel, StringComparer.Ordinal);

    private static List<ChannelRepair> InOrder(Dictionary<string, ChannelRepair> reports) =>
        [.. reports.Values.OrderBy(r => !MetadataChannel.Is(r.Channel)).ThenBy(r => r.Channel, StringComparer.Ordinal)];

    // A job that was lost may have rewritten the log, so the result still names the loss.
    private static ChannelRepair AsWhole(ChannelRepair earlier) => earlier with
    {
        Status = RepairStatus.Repaired,
        Error = null,
        Notes = earlier.LosesRecords()
            ? [.. earlier.Notes, "A later scan found the log whole. `baton timeline` shows whether a repair has given up records."]
            : earlier.Notes,
    };

    private bool IsMetadataWhole() => !View.Channels.Any(r => MetadataChannel.Is(r.Channel) && r.Status != RepairStatus.Repaired);

    private RepairProgress With(ClusterState state, NodeJob job, RepairView view)
    {
        var (reports, found, confirmed) = (ByChannel(View.Channels), ByChannel(view.Channels), ByChannel(Confirmed ?? []));
        var retried = Retried.ToHashSet(StringComparer.Ordinal);
        var done = new HashSet<string>(StringComparer.Ordinal);
        var scanned = 0;
        foreach (var channel in job.Channels)
        {
            reports.Remove(channel, out var last);
            var earlier = last is { Term: > 0 } ? last : confirmed.GetValueOrDefault(channel);
            var report = found.GetValueOrDefault(channel) switch
            {
                null => earlier is null ? null : AsWhole(earlier),
                { Status: RepairStatus.Damaged } refused when Confirmed is not null => Refuse(state, refused),
                var other => other,
            };
            if (report is not null)
            {
                reports[channel] = report;
            }

            if (report?.Status != RepairStatus.Failed)
            {
                scanned++;
                done.Add(channel);
            }
            else if (state.Channels.GetValueOrDefault(channel)?.Leader == job.NodeId && !retried.Add(channel))
            {
                done.Add(channel);
            }
        }

        return this with
        {
            Pending = [.. Pending.Where(channel => !done.Contains(channel))],
            Retried = [.. retried.Order(StringComparer.Ordinal)],
            View = new RepairView(
                Running: false,
                View.Scanned + (Confirmed is null ? scanned : 0),
                [.. View.Rescued.Union(view.Rescued, StringComparer.Ordinal)],
                InOrder(reports)),
        };
    }

    private ChannelRepair Refuse(ClusterState state, ChannelRepair report)
    {
        var inOffsets = state.Channels.GetValueOrDefault(report.Channel)?.TopicId is not null;
        var reason = IsMetadataWhole() || MetadataChannel.Is(report.Channel)
            ? $"It is unchanged, since a new scan has found a loss that was not confirmed: the repair {report.Summary(inOffsets)}."
            : "It is unchanged, since no record is given up while the metadata is not repaired.";
        return report with { Status = RepairStatus.Failed, Error = $"{reason} Run `baton repair` again." };
    }
}
