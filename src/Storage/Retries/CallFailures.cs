using Azure;

namespace Baton.Storage.Retries;

/// <summary>What the failure of a storage call says about its outcome.</summary>
internal static class CallFailures
{
    /// <summary>Whether <paramref name="failure"/> leaves open if the call was done, and so may be tried again.</summary>
    public static bool IsUncertain(Exception failure) => failure switch
    {
        RequestFailedException { Status: 0 or 408 or 429 or 500 or 502 or 503 or 504 } => true,
        RequestFailedException => false,
        IOException or HttpRequestException or OperationCanceledException => true,

        // What the pipeline throws when its own attempts have all failed.
        AggregateException several => several.InnerExceptions.All(IsUncertain),
        _ => false,
    };

    /// <summary>Whether the service has turned the request away: for lack of permission, or because it is throttling.</summary>
    public static bool IsRefusal(RequestFailedException failure) => failure.Status is 403 or 429 or 503;
}
