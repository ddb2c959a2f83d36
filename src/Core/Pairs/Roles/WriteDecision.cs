using Baton.Core.Runtime.Errors;

namespace Baton.Core.Pairs.Roles;

/// <summary>Whether the role of a cluster admits a write.</summary>
/// <param name="Refusal">The error for the client; null where the write is allowed.</param>
/// <param name="WantsHeartbeat">
/// The node should send its next heartbeat early. A client that was sent here may know of a switchover before the node does.
/// </param>
public readonly record struct WriteDecision(ApiError? Refusal, bool WantsHeartbeat = false)
{
    /// <summary>The write may go ahead.</summary>
    public static WriteDecision Allowed => default;
}
