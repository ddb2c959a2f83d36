using System.Diagnostics.Metrics;
using System.Globalization;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Text;
using Baton.Storage.Retries;
using Polly;

namespace Baton.Storage.Wal.Calls;

/// <summary>Retries storage calls whose outcome is uncertain. Only for calls that are safe to repeat.</summary>
internal sealed class WalRetry(WalOptions options, TimeProvider time, Random? random = null)
{
    /// <summary>
    /// Attempts before <see cref="WalOptions.GiveUpMs"/> applies. A process that was suspended finds its time over and its connections
    /// dead, and must still find out that it was fenced. A response with Retry-After shows that the connection works.
    /// </summary>
    private const int LeastAttempts = 3;

    /// <summary>Small, because the sum of the delays is the longest storage outage that a leader survives.</summary>
    private const double Jitter = 0.2;

    private static readonly ResiliencePropertyKey<long> Began = new(nameof(Began));
    private static readonly Meter Meter = new("Baton.Storage");
    private static readonly Counter<long> Retries =
        Meter.CreateCounter<long>("baton_wal_storage_retries_total", description: "Storage calls of the log that were sent again");

    private readonly ResiliencePipeline _pipeline = RetryPipeline.Create(
        new ExponentialBackoff(options.RetryDelayMs, options.RetryMaxDelayMs, Jitter),
        time,
        random ?? Random.Shared,
        attempt => attempt.Outcome.Exception is WalStorageUncertainException
            && ((attempt.AttemptNumber + 1 < LeastAttempts && RetryAfter.Of(attempt.Outcome.Exception) == TimeSpan.Zero)
                || TimeLeft(attempt.Context, options, time) > TimeSpan.Zero),
        retry => Retries.Add(1, new KeyValuePair<string, object?>("call", retry.Context.OperationKey)),
        options.MaxAttempts,

        // The backoff comes on top, so that writers that were throttled together do not retry together.
        attempt => Shorter(RetryAfter.Of(attempt.Outcome.Exception), TimeLeft(attempt.Context, options, time)));

    // By default up to 100 ms at first, and 400 ms at most: long enough for a few dozen writers to take turns.
    private readonly ExponentialBackoff _conflicts = new(5 * options.RetryDelayMs, 20 * options.RetryDelayMs, Jitter: 1);

    /// <summary>Waits before a conditional write is repeated. Writers that retry at once keep the row busy with writes that fail.</summary>
    public Task AfterConflictAsync(int retry, CancellationToken ct) =>
        Task.Delay(_conflicts.Delay(retry, random ?? Random.Shared), time, ct);

    /// <summary>Runs <paramref name="call"/> until its end is certain.</summary>
    /// <exception cref="WalFaultedException">It never was.</exception>
    public async Task<T> RunAsync<T>(string what, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        var (began, attempts) = (time.GetTimestamp(), 0);
        var context = ResilienceContextPool.Shared.Get(what, cancellationToken);
        context.Properties.Set(Began, began);
        try
        {
            return await _pipeline.ExecuteAsync(AttemptAsync, context).ConfigureAwait(false);
        }
        catch (WalStorageUncertainException failure)
        {
            var elapsedMs = time.GetElapsedTime(began).TotalMilliseconds;
            var cause = TokenFaults.Find(failure) is { } token ? $" {token.Message}" : "";
            throw new WalFaultedException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Failed to {what}: storage did not complete it in {InWords.Count(attempts, "attempt")} and {elapsedMs:0} ms.{cause}"),
                failure);
        }
        finally
        {
            ResilienceContextPool.Shared.Return(context);
        }

        ValueTask<T> AttemptAsync(ResilienceContext attempt)
        {
            attempts++;
            return new ValueTask<T>(call(attempt.CancellationToken));
        }
    }

    /// <summary>Runs <paramref name="call"/> until its end is certain.</summary>
    /// <exception cref="WalFaultedException">It never was.</exception>
    public Task RunAsync(string what, Func<CancellationToken, Task> call, CancellationToken cancellationToken) => RunAsync(
        what,
        async token =>
        {
            await call(token).ConfigureAwait(false);
            return true;
        },
        cancellationToken);

    private static TimeSpan TimeLeft(ResilienceContext context, WalOptions options, TimeProvider time) =>
        TimeSpan.FromMilliseconds(options.GiveUpMs) - time.GetElapsedTime(context.Properties.GetValue(Began, 0));

    private static TimeSpan Shorter(TimeSpan asked, TimeSpan left) => TimeSpan.FromTicks(Math.Max(0, Math.Min(asked.Ticks, left.Ticks)));
}
