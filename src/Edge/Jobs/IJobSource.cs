namespace Baton.Edge.Jobs;

/// <summary>A part of a program that has background work. Register it with <see cref="JobServices.AddJobs"/>.</summary>
public interface IJobSource
{
    /// <summary>Its jobs; none if the settings turn it off. Called once, at startup.</summary>
    public IEnumerable<Job> Jobs();
}
