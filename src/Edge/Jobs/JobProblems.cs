using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Text;
using Baton.Edge.Metrics;
using Baton.Edge.Naming;
using Baton.Edge.Status;

namespace Baton.Edge.Jobs;

/// <summary>Reports the background work that keeps failing or hangs: one problem and one series for each name.</summary>
public sealed class JobProblems : IProblemSource
{
    private readonly IEnumerable<IJobHealthSource> _sources;
    private readonly KnownNames _names;
    private readonly string _program;
    private readonly string _id;

    /// <summary>Defines the metric.</summary>
    /// <param name="sources">All background work of the process.</param>
    /// <param name="metrics">Gets the metric.</param>
    /// <param name="names">Names the channels.</param>
    /// <param name="program">What the process is: node or gateway.</param>
    /// <param name="id">Its id.</param>
    public JobProblems(IEnumerable<IJobHealthSource> sources, MetricRegistry metrics, KnownNames names, string program, string id)
    {
        (_sources, _names, _program, _id) = (sources, names, program, id);

        // Prometheus has a label "job" of its own.
        metrics.Gauge("baton_job_failing", "1 while a background job keeps failing or hangs.", ["name"], Samples);
    }

    /// <inheritdoc/>
    public IEnumerable<ServiceProblem> Problems() => Find(isAnonymous: false);

    /// <summary>The same for a caller without a secret, who is not shown addresses, paths or the names of channels.</summary>
    public IEnumerable<ServiceProblem> PublicProblems() => Find(isAnonymous: true);

    private IEnumerable<JobHealth> All() => _sources.SelectMany(source => source.Health());

    private IEnumerable<Sample> Samples() => All().GroupBy(job => job.Name, StringComparer.Ordinal)
        .Select(g => new Sample(g.Any(job => job.Problem is not null) ? 1 : 0, g.Key));

    private IEnumerable<ServiceProblem> Find(bool isAnonymous)
    {
        var failing = All().Select(job => (Job: job, Reason: job.Problem)).Where(f => f.Reason is not null)
            .OrderBy(f => f.Job.Channel, StringComparer.Ordinal);
        foreach (var alike in failing.GroupBy(f => f.Job.Name, StringComparer.Ordinal))
        {
            var (job, reason) = alike.First();
            var channels = alike.Select(f => f.Job.Channel).OfType<string>().Select(_names.NameOf).ToList();
            var detail = isAnonymous && !job.IsPublic ? ": its log has the cause"
                : channels.Count == 0 ? $": {reason}"
                : $" for {InWords.Few(channels)}: {reason}";
            yield return new ServiceProblem(ServiceProblem.Job, _id, $"Job {job.Name} is failing on {_program} {_id}{detail}.", job.Fix);
        }
    }
}
