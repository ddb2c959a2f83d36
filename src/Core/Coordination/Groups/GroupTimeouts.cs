using System.Runtime.InteropServices;
using Baton.Core.Metadata;

namespace Baton.Core.Coordination.Groups;

/// <summary>The session timeout and the heartbeat interval of the members that use the consumer protocol.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct GroupTimeouts(int SessionTimeoutMs, int HeartbeatIntervalMs)
{
    /// <summary>How long a member may be silent.</summary>
    public TimeSpan SessionTimeout => TimeSpan.FromMilliseconds(SessionTimeoutMs);

    /// <summary>What is in force for a group with <paramref name="config"/>, if these are the coordinator's settings.</summary>
    public GroupTimeouts With(GroupConfig? config)
    {
        var timeoutMs = config?.SessionTimeoutMs ?? SessionTimeoutMs;
        var intervalMs = config?.HeartbeatIntervalMs ?? HeartbeatIntervalMs;

        // The config may have been checked against other settings, such as a former primary's. Live members must still not expire.
        return new(timeoutMs, intervalMs < timeoutMs ? intervalMs : timeoutMs / 3);
    }
}
