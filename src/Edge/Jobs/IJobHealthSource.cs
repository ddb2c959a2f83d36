using Baton.Core.Monitoring.Status;

namespace Baton.Edge.Jobs;

/// <summary>Shows background work to <see cref="JobProblems"/>. Only work that the runner does not run needs a source of its own.</summary>
public interface IJobHealthSource
{
    /// <summary>The work that exists now, from memory.</summary>
    public IEnumerable<JobHealth> Health();
}
