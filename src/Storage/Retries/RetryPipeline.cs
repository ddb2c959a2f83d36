using Baton.Core.Runtime;
using Polly;
using Polly.Retry;

namespace Baton.Storage.Retries;

/// <summary>Builds Polly pipelines that retry a call with an <see cref="ExponentialBackoff"/>.</summary>
/// <remarks>
/// Polly's own formula is not used. It has no jitter at the maximum delay, and loops that are not a retry of one call cannot share it.
/// </remarks>
public static class RetryPipeline
{
    /// <summary>A pipeline that throws the last failure when it gives up.</summary>
    /// <param name="backoff">The delays between attempts.</param>
    /// <param name="time">The clock of the delays.</param>
    /// <param name="random">Their jitter.</param>
    /// <param name="shouldRetry">Whether a failed attempt is retried. A cancelled call is not: it throws its cancellation.</param>
    /// <param name="onRetry">Called before each delay, to log and count.</param>
    /// <param name="maxAttempts">Attempts including the first. Without it, only the predicate or cancellation ends the retries.</param>
    /// <param name="extraDelay">Added to the backoff after a failure, for a server that says how long to wait.</param>
    public static ResiliencePipeline Create(
        ExponentialBackoff backoff,
        TimeProvider time,
        Random random,
        Func<RetryPredicateArguments<object>, bool> shouldRetry,
        Action<OnRetryArguments<object>>? onRetry = null,
        int? maxAttempts = null,
        Func<RetryDelayGeneratorArguments<object>, TimeSpan>? extraDelay = null)
    {
        if (maxAttempts == 1)
        {
            // Polly refuses a strategy with no retries.
            return ResiliencePipeline.Empty;
        }

        var options = new RetryStrategyOptions
        {
            MaxRetryAttempts = (maxAttempts - 1) ?? int.MaxValue,
            ShouldHandle = attempt => ValueTask.FromResult(attempt.Outcome.Exception is not null && shouldRetry(attempt)),
            DelayGenerator = attempt => ValueTask.FromResult<TimeSpan?>(
                backoff.Delay(attempt.AttemptNumber, random) + (extraDelay?.Invoke(attempt) ?? TimeSpan.Zero)),
            OnRetry = retry =>
            {
                retry.Context.CancellationToken.ThrowIfCancellationRequested();
                onRetry?.Invoke(retry);
                return ValueTask.CompletedTask;
            },
        };
        return new ResiliencePipelineBuilder { TimeProvider = time }.AddRetry(options).Build();
    }
}
