using System.Text.Json.Serialization;
using Baton.Core.Cluster;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Failover;

/// <summary><c>PUT /api/pause</c>.</summary>
/// <param name="ForMs">How long from now, in milliseconds: a minute to seven days.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record PauseRequest(long ForMs) : IRequestBody;

/// <summary>A pause of automatic failover.</summary>
/// <param name="Since">When it began (UTC).</param>
/// <param name="Until">When it is over (UTC).</param>
/// <param name="By">Who ordered it, if they said so.</param>
/// <param name="Reason">Why, if they said so.</param>
/// <param name="HeldBack">The nodes that are failed over when it is over, unless they are heard of again.</param>
public sealed record PauseView(
    DateTimeOffset Since, DateTimeOffset Until, string? By, string? Reason, IReadOnlyList<HeldBackView> HeldBack)
{
    /// <summary>The pause of a cluster; null where none is in force at <paramref name="now"/>.</summary>
    public static PauseView? Of(ClusterState state, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Pause is { } pause && pause.IsInForceAt(now) ? Of(state, pause) : null;
    }

    /// <summary>The same, whether it is over or not.</summary>
    public static PauseView Of(ClusterState state, FailoverPause pause)
    {
        ArgumentNullException.ThrowIfNull(pause);
        var held = HeldFailovers.In(state).Select(n => new HeldBackView(n.Key, n.Value.HeldBack!.At, n.Value.HeldBack.Reason));
        return new PauseView(pause.Since, pause.Until, pause.By, pause.Reason, [.. held]);
    }
}

/// <summary>A failover that is held back.</summary>
/// <param name="NodeId">The node that is gone.</param>
/// <param name="At">When it was reported (UTC).</param>
/// <param name="Reason">What was observed.</param>
public sealed record HeldBackView(string NodeId, DateTimeOffset At, string Reason);
