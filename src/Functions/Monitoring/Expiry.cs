using Baton.Core.Api;
using Baton.Functions.Operations;

namespace Baton.Functions.Monitoring;

/// <summary>What one sweep may delete: history from before the cutoff that no current state refers to.</summary>
/// <param name="Cutoff">Now, less the retention.</param>
/// <param name="Running">The operations that have not finished, by id.</param>
/// <param name="Referenced">Operations that current state names.</param>
/// <param name="ConfigurationVersion">The version of the replicate configuration in force.</param>
/// <param name="Switchover">The switchover that waits for its time.</param>
internal sealed record Expiry(
    DateTimeOffset Cutoff,
    IReadOnlyDictionary<string, OperationHead> Running,
    IReadOnlySet<string> Referenced,
    long ConfigurationVersion,
    ScheduledSwitchover? Switchover)
{
    /// <summary>
    /// Whether an operation stays whatever its age. The id of a configuration change holds the version that it starts from. While that
    /// version is in force, a repeated request resumes the failed change from its notes. Afterwards no request gets that id again.
    /// </summary>
    public bool IsReferenced(string operationId) =>
        Referenced.Contains(operationId)
        || operationId.StartsWith($"alter-{ConfigurationVersion}-", StringComparison.Ordinal)
        || operationId.StartsWith($"promote-{ConfigurationVersion}-", StringComparison.Ordinal);

    /// <summary>Whether the operation has finished before the cutoff, and nothing refers to it.</summary>
    public bool IsExpired(OperationHead head) => !head.Running && (head.FinishedAt ?? head.AttemptAt) < Cutoff && !IsReferenced(head.Id);

    /// <summary>Whether an old log entry stays with its operation. The entries of a reused id's earlier runs do not.</summary>
    public bool KeepsEntry(string operationId, DateTimeOffset at) =>
        IsReferenced(operationId) || (Running.TryGetValue(operationId, out var head) && (head.FirstAttempt == 1 || at >= head.StartedAt));
}
