using Azure;

namespace Baton.Functions.Runtime;

internal static class StorageFault
{
    /// <summary>
    /// Whether a retry may succeed: the service is throttling, restarting or unreachable. A write that failed this way may have been
    /// applied. Cancellation also counts, so check the token first.
    /// </summary>
    public static bool IsTransient(Exception fault) => fault switch
    {
        RequestFailedException e => e.Status is 0 or 408 or 429 or >= 500,
        AggregateException all => all.InnerExceptions.All(IsTransient),
        HttpRequestException or IOException or TimeoutException or OperationCanceledException => true,
        _ => false,
    };
}
