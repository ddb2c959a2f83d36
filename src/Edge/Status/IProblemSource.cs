using Baton.Core.Monitoring.Status;

namespace Baton.Edge.Status;

/// <summary>A part of a node or gateway that knows when it cannot serve. Status asks every registered source.</summary>
public interface IProblemSource
{
    /// <summary>The current problems, from memory: it must not block or call the storage.</summary>
    public IEnumerable<ServiceProblem> Problems();
}
