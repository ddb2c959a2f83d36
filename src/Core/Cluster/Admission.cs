using Baton.Core.Runtime.Errors;

namespace Baton.Core.Cluster;

/// <summary>Who a process says it is, at <c>GET /health</c>.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="ClusterId">Its cluster.</param>
/// <param name="Instance">The id that the process drew at its start; null where its version does not say it.</param>
/// <param name="Incarnation">The incarnation that its last join gave it; 0 while it has not joined.</param>
public sealed record ProcessIdentity(string? NodeId, string? ClusterId, string? Instance = null, long? Incarnation = null);

/// <summary>What came of a call to an address.</summary>
/// <param name="Who">The process that answered; null where none did, or nothing that is a node.</param>
/// <param name="Saw">What was seen there, for people.</param>
/// <param name="NobodyListens">The connection was refused: no process has the address.</param>
public sealed record AddressCall(ProcessIdentity? Who, string Saw, bool NobodyListens = false);

/// <summary>A process that asks to be taken in as a node.</summary>
/// <param name="ClusterId">The cluster that it asks.</param>
/// <param name="NodeId">The node that it says it is.</param>
/// <param name="Endpoint">The address at which it says it can be reached.</param>
/// <param name="Instance">The id that it drew at its start, if it says one.</param>
public sealed record Applicant(string ClusterId, string NodeId, Uri Endpoint, string? Instance);

/// <summary>
/// Who is taken in: a process that answers at the address it gives out, unless another lives that has joined under its id.
/// <code>
/// the node's last process                   at its address answers             the applicant
/// none, or this very one                                                       comes in
/// left, or was removed: it ends by itself                                      comes in
/// silent for the heartbeat timeout                                             comes in: it is gone, as for a failover
/// heard of since                            that process, or one more          is refused for good
///                                           with its id
///                                           nobody listens, another node,      comes in: the process has ended
///                                           the applicant
///                                           nothing, or nothing that is a node asks again, until the silence counts
/// </code>
/// So a node that is started again comes in at once, and one that was frozen finds its place taken when it goes on.
/// </summary>
public static class Admission
{
    /// <summary>Whether another process may live that has joined under the applicant's id, and neither leaves nor was removed.</summary>
    /// <param name="before">The node as the state has it.</param>
    /// <param name="instance">The applicant's.</param>
    public static bool HasRival(NodeState? before, string? instance) =>
        before is { RemovedAt: null, Left: false } && !IsSameProcess(before, instance);

    /// <summary>
    /// Where both say none, it may be the same: without proof that the process ended, nothing that rests on it is forgotten.
    /// </summary>
    public static bool IsSameProcess(NodeState? before, string? instance) => before is not null && Is(before.Instance, instance);

    /// <summary>Why the applicant is not taken in now; null where it is.</summary>
    /// <param name="applicant">The process that asks.</param>
    /// <param name="before">The node as the state has it.</param>
    /// <param name="own">The call to the address that the applicant gives out.</param>
    /// <param name="rivals">
    /// The call to the address of <paramref name="before"/>, where that is a rival which was heard of just now: the same call where both
    /// give out the same. Else null.
    /// </param>
    /// <returns>
    /// A 409 with <see cref="ApiError.HeldBy"/> where another process has the id; a 503 where the same again may succeed.
    /// </returns>
    public static ApiError? Judge(Applicant applicant, NodeState? before, AddressCall own, AddressCall? rivals)
    {
        ArgumentNullException.ThrowIfNull(applicant);
        ArgumentNullException.ThrowIfNull(own);
        if (before is not null && IsAnother(applicant, rivals?.Who, before.Incarnation))
        {
            return InUse(applicant, before.Endpoint);
        }

        // Whoever has joined is not who is only asking for it.
        if (IsAnother(applicant, own.Who, own.Who?.Incarnation is > 0 and var joined ? joined : null))
        {
            return Ends(before, own.Who!)
                ? Later($"The previous process of node '{applicant.NodeId}' still responds at {applicant.Endpoint}, and is about to exit.")
                : InUse(applicant, applicant.Endpoint);
        }

        if (!IsOfNode(applicant, own.Who))
        {
            return Later(Unreachable(applicant, own));
        }

        return rivals is null or { NobodyListens: true } or { Who: not null } ? null : Later(
            $"Another process has joined as node '{applicant.NodeId}' and was active recently. It may still be running "
            + $"({before?.Endpoint}: {rivals.Saw}). It counts as failed after Failover:HeartbeatTimeoutMs without a heartbeat.");
    }

    /// <summary>Whether <paramref name="who"/> is the process that last joined as <paramref name="node"/>.</summary>
    internal static bool IsProcessOf(NodeState node, ProcessIdentity who) =>
        who.Instance is { } instance ? Is(instance, node.Instance) : who.Incarnation == node.Incarnation;

    private static bool IsOfNode(Applicant applicant, ProcessIdentity? who) =>
        Is(who?.NodeId, applicant.NodeId) && Is(who?.ClusterId, applicant.ClusterId);

    // A version that does not say its instance is known by its incarnation.
    private static bool IsAnother(Applicant applicant, ProcessIdentity? who, long? incarnation) =>
        IsOfNode(applicant, who)
        && (who!.Instance is { } instance ? !Is(instance, applicant.Instance) : incarnation is not null && who.Incarnation == incarnation);

    private static bool Ends(NodeState? before, ProcessIdentity who) =>
        before is { Left: true } or { RemovedAt: not null } && IsProcessOf(before, who);

    private static bool Is(string? one, string? other) => string.Equals(one, other, StringComparison.Ordinal);

    private static ApiError Later(string why) => new(ApiErrorCode.Unavailable, why);

    private static ApiError InUse(Applicant applicant, Uri heldBy) => ApiError.Conflict(
        $"The id '{applicant.NodeId}' is in use by another process, which responds at {heldBy}; " +
        $"this process advertises {applicant.Endpoint}. Stop one of the two, or give it a different Node:Id.") with
    {
        HeldBy = heldBy,
    };

    private static string Unreachable(Applicant applicant, AddressCall own) =>
        $"Node '{applicant.NodeId}' advertises the address {applicant.Endpoint}, but the control plane cannot reach it there: {own.Saw}. " +
        (applicant.Endpoint.IsLoopback ? $"{applicant.Endpoint.Host} is a loopback address, which other machines cannot reach. " : "") +
        "Set Node:Endpoint to the address at which the control plane, gateways and other nodes reach this node. " +
        "If it is correct, check the network between them.";
}
