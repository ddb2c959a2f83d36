using Baton.Core.Runtime.Errors;

namespace Baton.Gateway.Cluster;

/// <summary>Why an attempt brought no answer that the client is to see.</summary>
/// <param name="Reason">The kind.</param>
/// <param name="Detail">For the report, the log, and the client in the end.</param>
/// <param name="Hint">With <see cref="RetryReason.NotLeader"/>: who leads, where the node knows.</param>
internal sealed record Setback(RetryReason Reason, string Detail, LeaderHint? Hint)
{
    /// <summary>What a node's 421 or 503 means; null for any other status.</summary>
    public static Setback? Of(int status, Problem? problem, string nodeId) => status switch
    {
        StatusCodes.Status421MisdirectedRequest => new(RetryReason.NotLeader, $"node {nodeId} is not the leader", problem?.Leader),
        StatusCodes.Status503ServiceUnavailable => new(RetryReason.Unavailable, $"node {nodeId}: {problem?.Detail ?? "503"}", null),
        _ => null,
    };
}
