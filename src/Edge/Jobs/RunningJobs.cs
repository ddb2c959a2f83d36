using System.Collections.Concurrent;
using Baton.Core.Monitoring.Status;

namespace Baton.Edge.Jobs;

/// <summary>The jobs that the <see cref="JobRunner"/> has started. Unlike the runner, it does not depend on their owners.</summary>
public sealed class RunningJobs : IJobHealthSource
{
    private readonly ConcurrentQueue<JobLoop> _loops = new();

    /// <summary>In the order of their start.</summary>
    public IEnumerable<JobLoop> Loops => _loops;

    /// <summary>The one job of this name.</summary>
    public JobLoop this[string name] => _loops.Single(loop => loop.Job.Name == name);

    /// <inheritdoc/>
    public IEnumerable<JobHealth> Health() => _loops.Select(loop => loop.Health);

    internal void Start(JobLoop loop)
    {
        _loops.Enqueue(loop);
        loop.Start();
    }
}
