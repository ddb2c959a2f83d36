using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;

namespace Baton.Node.Recovery;

/// <summary>
/// Reading what this node itself has, be it behind.
/// <para>
/// A replica can still return deleted records, so only the superuser reads it. A read gets 416 below the first record, 421 without a
/// replica, and 503 until the replica is verified and knows which records are void.
/// </para>
/// </summary>
internal static class LocalReads
{
    /// <summary>Whether the caller asks for this node's own copy.</summary>
    /// <exception cref="ApiException">InvalidArgument.</exception>
    public static bool Asked(IQueryCollection query) => query["local"].ToString() switch
    {
        "" or "false" => false,
        "true" => true,
        _ => throw new ApiException(ApiErrorCode.InvalidArgument, "local must be true or false"),
    };

    /// <summary>How far a replica may be read. It knows its leader's limits only from the high watermark in the metadata.</summary>
    public static long VisibleLsn(MirrorRole role, string channel, Isolation isolation) =>
        role.LimitsReads(channel, isolation) ? role.PlaceOf(channel).HighWatermark : long.MaxValue;
}
