using Azure;
using Azure.Data.Tables;
using Baton.Core.Api;
using Baton.Core.Retries;
using Baton.Storage.Retries;
using Polly;

namespace Baton.Functions.Hosting;

/// <summary>Read, decide, write under a condition; again when somebody else wrote in between.</summary>
internal sealed class ConditionalWrite(TimeProvider time, Random random)
{
    /// <summary>
    /// Rounds before a writer gives up. Each lost round means that somebody else's write won, so this many in a row mean a storm of
    /// writers, and the caller is told to come back later.
    /// </summary>
    private const int MaxRounds = 32;

    // Full jitter spreads writers that lost to each other, so that they do not meet again at once.
    private readonly ResiliencePipeline _pipeline = RetryPipeline.Create(
        new ExponentialBackoff(FirstMs: 5, MaxMs: 100, Jitter: 1),
        time,
        random,
        attempt => attempt.Outcome.Exception is RequestFailedException e && IsLostRace(e),
        maxAttempts: MaxRounds);

    /// <summary>Runs <paramref name="round"/> until it does not lose to another writer.</summary>
    /// <param name="what">What is written, for the error's text.</param>
    /// <param name="round">Reads, decides and writes once.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unavailable"/> after too many lost rounds.</exception>
    public async Task<T> RunAsync<T>(string what, Func<CancellationToken, Task<T>> round, CancellationToken cancellationToken)
    {
        try
        {
            return await _pipeline.ExecuteAsync(token => new ValueTask<T>(round(token)), cancellationToken);
        }
        catch (RequestFailedException e) when (IsLostRace(e))
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"Too many concurrent updates to {what}. Retry the request.")
            {
                RetryAfterSeconds = 1,
            };
        }
    }

    /// <summary>
    /// A step of a transaction: adds <paramref name="row"/> where <paramref name="etag"/> is none, else replaces the row that has it.
    /// </summary>
    public static TableTransactionAction Write(TableEntity row, ETag etag) => etag == default
        ? new TableTransactionAction(TableTransactionActionType.Add, row)
        : new TableTransactionAction(TableTransactionActionType.UpdateReplace, row, etag);

    /// <summary>Somebody else's write came first: the row was there already, is gone, or has another ETag.</summary>
    public static bool IsLostRace(RequestFailedException failure) => failure.Status is 404 or 409 or 412;
}
