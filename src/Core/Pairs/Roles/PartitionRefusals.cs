using Baton.Core.Runtime.Errors;

namespace Baton.Core.Pairs.Roles;

/// <summary>The errors for clients of a partition that mirroring keeps them from.</summary>
public static class PartitionRefusals
{
    /// <summary>The error for clients of a retired partition.</summary>
    public static ApiError Retired(string channel) => new(
        ApiErrorCode.NotFound,
        $"channel {channel} belongs to a retired topic: `baton salvage` reads it, and /metadata/topics names the new ones");

    /// <summary>The error for readers of a partition that may end with a lost tail.</summary>
    public static ApiError AwaitsGap(string channel) => new(
        ApiErrorCode.Unavailable,
        $"channel {channel} may end with records that a promotion has lost, so it serves reads once the primary has compared its log. "
        + "Read at the primary meanwhile");
}
