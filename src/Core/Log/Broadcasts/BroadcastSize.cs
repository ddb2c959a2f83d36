using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;

namespace Baton.Core.Log.Broadcasts;

/// <summary>The limits of a client's broadcast, whose task must fit one table row.</summary>
public static class BroadcastSize
{
    /// <summary>Null if <paramref name="message"/> is within them; else a 400.</summary>
    public static ApiError? Check(BroadcastMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return Check(Caps.BroadcastVChannels, message.VChannels.Count, "vchannels")
            ?? Check(Caps.BroadcastKeys, message.ResourceKeys.Count, "resource keys")
            ?? Check(Caps.BroadcastBytes, message.Payload?.Length ?? 0, "bytes of payload");
    }

    private static ApiError? Check(Limit limit, int used, string what) => used <= limit.Max
        ? null
        : limit.Exceeded(ApiErrorCode.InvalidArgument, $"A broadcast may have at most {limit.Max} {what}, and this one has {used}.");
}
