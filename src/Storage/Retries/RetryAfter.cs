using System.Globalization;
using System.Net.Http.Headers;
using Azure;
using Azure.Core;

namespace Baton.Storage.Retries;

/// <summary>How long a throttled storage account asks its caller to wait.</summary>
public static class RetryAfter
{
    private static readonly string[] MillisecondHeaders = ["retry-after-ms", "x-ms-retry-after-ms"];

    /// <summary>The most that an SDK client waits for a throttled account, over all attempts of one call.</summary>
    private static readonly TimeSpan MaxWaitOfCall = TimeSpan.FromSeconds(10);

    /// <summary>The delay that the response behind <paramref name="failure"/> asks for; zero if there is none.</summary>
    public static TimeSpan Of(Exception? failure) => failure switch
    {
        null => TimeSpan.Zero,
        RequestFailedException failed when failed.GetRawResponse() is { } response => Of(response),
        _ => Of(failure.InnerException),
    };

    /// <summary>
    /// Whether an SDK client must fail the call instead of retrying it. The SDK waits for any Retry-After, even above its maximum delay.
    /// </summary>
    internal static bool IsTooLong(HttpMessage message, int maxRetries) =>
        message.HasResponse && Of(message.Response) * maxRetries > MaxWaitOfCall;

    // The same headers as the SDK reads, in the same order.
    private static TimeSpan Of(Response response)
    {
        foreach (var name in MillisecondHeaders)
        {
            if (response.Headers.TryGetValue(name, out var text)
                && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds))
            {
                return TimeSpan.FromMilliseconds(milliseconds);
            }
        }

        var delay = response.Headers.TryGetValue("Retry-After", out var value) && RetryConditionHeaderValue.TryParse(value, out var parsed)
            ? parsed.Delta ?? (parsed.Date - (response.Headers.Date ?? DateTimeOffset.UtcNow))
            : null;
        return delay > TimeSpan.Zero ? delay.Value : TimeSpan.Zero;
    }
}
