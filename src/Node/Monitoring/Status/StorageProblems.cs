using Baton.Core.Monitoring.Status;
using Baton.Edge.Status;
using Baton.Storage.Status;

namespace Baton.Node.Monitoring.Status;

/// <summary>What this node's own calls show of the storage account.</summary>
internal sealed class StorageProblems(TimeProvider time) : IProblemSource
{
    public StorageMonitor Blobs { get; } = new(StorageProblem.Blobs, time);

    public StorageMonitor Tables { get; } = new(StorageProblem.Tables, time);

    public IEnumerable<ServiceProblem> Problems() => new[] { Blobs.Problem, Tables.Problem }.OfType<ServiceProblem>();
}
