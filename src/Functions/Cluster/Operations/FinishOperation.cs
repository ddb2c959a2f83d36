using System.Text.Json.Serialization;
using Baton.Core.Cluster.Operations;
using Baton.Core.Runtime.Errors;

namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// The outcome that an orchestration instance reports. <paramref name="RequestsServed"/> is the operation's request count when the work
/// began, or null if later requests need no further pass.
/// </summary>
internal sealed record OperationEnd(string OperationId, string InstanceId, ApiError? Error = null, long? RequestsServed = null)
{
    [JsonIgnore]
    public OperationStatus Status => Error is null ? OperationStatus.Succeeded : OperationStatus.Failed;
}

/// <summary>
/// The last activity of an operation, after its result is stored. It releases the locks, then finishes the operation. A crash in between
/// leaves a running operation without locks, whose next attempt finds the result and comes straight here. An activity may be repeated at
/// any time, so a call from before the operation was reopened changes nothing.
/// </summary>
internal sealed class FinishOperation(OperationStore operations, LockStore locks, ILogger<FinishOperation> logger)
{
    /// <summary>Returns false if the operation was requested again meanwhile, and so keeps running.</summary>
    [Function(nameof(FinishOperation))]
    public async Task<bool> RunAsync([ActivityTrigger] OperationEnd end, CancellationToken cancellationToken)
    {
        await locks.ReleaseAsync(
            end.OperationId, ct => operations.IsPresentRunAsync(end.OperationId, end.InstanceId, ct), cancellationToken);
        var finished = await operations.FinishAsync(end, cancellationToken);
        if (finished)
        {
            var reason = end.Error is null ? string.Empty : $", because {end.Error.Detail}";
            logger.LogInformation("Operation {OperationId}: {Status}{Reason}", end.OperationId, end.Status, reason);
        }

        return finished;
    }
}
