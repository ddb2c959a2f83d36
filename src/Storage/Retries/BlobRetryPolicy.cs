using Azure.Core;
using Azure.Core.Pipeline;

namespace Baton.Storage.Retries;

/// <summary>The SDK's retries, with a bound on the wait for a throttled account.</summary>
internal sealed class BlobRetryPolicy(RetryOptions options)
    : RetryPolicy(options.MaxRetries, DelayStrategy.CreateExponentialDelayStrategy(options.Delay, options.MaxDelay))
{
    protected override bool ShouldRetry(HttpMessage message, Exception? exception) =>
        !RetryAfter.IsTooLong(message, options.MaxRetries) && base.ShouldRetry(message, exception);

    protected override ValueTask<bool> ShouldRetryAsync(HttpMessage message, Exception? exception) =>
        RetryAfter.IsTooLong(message, options.MaxRetries) ? ValueTask.FromResult(false) : base.ShouldRetryAsync(message, exception);
}
