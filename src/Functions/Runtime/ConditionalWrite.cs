using Azure;
using Azure.Data.Tables;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Storage.Retries;
using Polly;

namespace Baton.Functions.Runtime;

/// <summary>Optimistic concurrency: repeats a read and its conditional write after a conflict.</summary>
internal sealed class ConditionalWrite(TimeProvider time, Random random)
{
    /// <summary>Each conflict means that another write won. After this many in a row, the caller is told to retry later.</summary>
    private const int MaxRounds = 32;

    // Full jitter keeps conflicting writers from colliding again.
    private readonly ResiliencePipeline _pipeline = RetryPipeline.Create(
        new ExponentialBackoff(FirstMs: 5, MaxMs: 100, Jitter: 1),
        time,
        random,
        attempt => attempt.Outcome.Exception is RequestFailedException e && IsLostRace(e),
        maxAttempts: MaxRounds);

    /// <summary>Runs <paramref name="round"/> until it meets no conflict. <paramref name="what"/> names the row in the error.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unavailable"/> after too many conflicts.</exception>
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

    /// <summary>A transaction action that replaces the row with this ETag, or inserts it if the ETag is the default.</summary>
    public static TableTransactionAction Write(TableEntity row, ETag etag) => etag == default
        ? new TableTransactionAction(TableTransactionActionType.Add, row)
        : new TableTransactionAction(TableTransactionActionType.UpdateReplace, row, etag);

    /// <summary>Whether another write came first: the row already exists, is gone, or has another ETag.</summary>
    public static bool IsLostRace(RequestFailedException failure) => failure.Status is 404 or 409 or 412;
}
