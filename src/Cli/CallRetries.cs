using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime;
using Baton.Storage.Retries;
using Polly;

namespace Baton.Cli;

/// <summary>Retries idempotent calls while Baton or an import's source is unavailable, and says so.</summary>
internal sealed class CallRetries
{
    private static readonly TimeSpan NoticeInterval = TimeSpan.FromSeconds(15);
    private static readonly ResiliencePropertyKey<long> Began = new("began");

    private readonly ResiliencePipeline _pipeline;
    private readonly Lock _lock = new();
    private long? _lastNotice;

    public CallRetries(TimeSpan timeout) => _pipeline = RetryPipeline.Create(
        new ExponentialBackoff(FirstMs: 200, MaxMs: 3_000),
        Machine.Time,
        Machine.Random,
        attempt => IsRetried(
            attempt.Outcome.Exception, Machine.Time.GetElapsedTime(attempt.Context.Properties.GetValue(Began, 0)) < timeout),
        retry => Report(retry.AttemptNumber, retry.Outcome.Exception!));

    /// <summary>An import that follows its source waits out any outage: Baton's here, and the source's in its own loop.</summary>
    public bool IsFollowing { get; set; }

    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> callAsync, CancellationToken ct)
    {
        var context = ResilienceContextPool.Shared.Get(ct);
        try
        {
            context.Properties.Set(Began, Machine.Time.GetTimestamp());
            return await _pipeline.ExecuteAsync(async attempt => await callAsync(attempt.CancellationToken), context);
        }
        finally
        {
            ResilienceContextPool.Shared.Return(context);
        }
    }

    private bool IsRetried(Exception? failure, bool hasTimeLeft) => failure switch
    {
        NoAnswerException => IsFollowing || hasTimeLeft,
        SourceException { IsTransient: true } => !IsFollowing && hasTimeLeft,
        _ => false,
    };

    // One failure is usual: a new partition has no leader yet, or a node asks to slow down.
    private void Report(int attempt, Exception failure)
    {
        lock (_lock)
        {
            var isNews = attempt >= 2 || failure is SourceException;
            if (isNews && (_lastNotice is not { } last || Machine.Time.GetElapsedTime(last) >= NoticeInterval))
            {
                _lastNotice = Machine.Time.GetTimestamp();
                Machine.Error.WriteLine(Printable.Plain($"{failure.Message} Retrying."));
            }
        }
    }
}
