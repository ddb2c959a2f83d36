using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Gateway.Metadata;
using Baton.Gateway.Runtime;
using Baton.Kafka;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>
/// Runs the changes of CreateTopics, DeleteTopics and CreatePartitions concurrently, within the request's <c>timeout_ms</c>. The metadata
/// leader writes concurrent changes together and places their partitions together, and each change has its own outcome.
/// <para>
/// As in Kafka, a change goes on after its timeout and after its client has gone. A timeout of 0 or less does not wait for the leaders
/// of new partitions: the change succeeds once the metadata has it.
/// </para>
/// </summary>
internal sealed class TopicChangeRunner(
    Catalogue catalogue,
    IOptions<GatewaySettings> settings,
    IOptions<KafkaSettings> kafka,
    IHostApplicationLifetime lifetime,
    LimitMonitor limits,
    TimeProvider time,
    ILogger<TopicChangeRunner> log) : IDisposable
{
    /// <summary>Each running change takes a connection to the metadata leader.</summary>
    private const int MaxRunning = 128;

    /// <summary>A change with a shorter timeout is retried for this long all the same.</summary>
    private static readonly TimeSpan MinLifetime = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan MaxLifetime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly SemaphoreSlim _running = new(MaxRunning);
    private int _pending;

    /// <summary>The outcome of one change, or REQUEST_TIMED_OUT.</summary>
    /// <param name="topic">Names it in messages.</param>
    /// <param name="timeoutMs">The request's timeout.</param>
    /// <param name="change">Makes the change, with calls that are held long enough.</param>
    /// <param name="findStored">For a change that waits for leaders: its outcome once the metadata has it, and null before.</param>
    /// <param name="aborted">The client has gone.</param>
    public async Task<AdminResult> RunAsync(
        string topic,
        int timeoutMs,
        Func<Catalogue, CancellationToken, Task<AdminResult>> change,
        Func<CancellationToken, Task<AdminResult?>>? findStored,
        CancellationToken aborted)
    {
        var pending = Interlocked.Increment(ref _pending);
        limits.Observe(Caps.TopicChanges, pending);
        if (pending > Caps.TopicChanges.Max)
        {
            Interlocked.Decrement(ref _pending);
            limits.Rejected(Caps.TopicChanges, $"a change of topic {Names.Shown(topic)}");
            return new(KafkaError.PolicyViolation, $"The gateway has {Caps.TopicChanges.Max} topic changes in flight: send fewer at once.");
        }

        var asked = TimeSpan.FromMilliseconds(Math.Min(timeoutMs > 0 ? timeoutMs : settings.Value.HoldMs, MaxLifetime.TotalMilliseconds));
        var maxWait = kafka.Value.MaxWait();
        var wait = asked < maxWait ? asked : maxWait;
        using var timeout = new CancellationTokenSource(wait, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, aborted);
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = ChangeAsync(change, asked > MinLifetime ? asked : MinLifetime, started);
        try
        {
            await Task.WhenAny(started.Task, running).WaitAsync(end.Token);
            var stored = timeoutMs > 0 || findStored is null ? null : await PollAsync(running, findStored, end.Token);
            return (stored ?? await running.WaitAsync(end.Token)).ForTopic(topic);
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            return TimedOut(wait);
        }
        finally
        {
            if (!running.IsCompleted)
            {
                _ = ReportAsync(topic, running);
            }
        }
    }

    public void Dispose() => _running.Dispose();

    private static AdminResult TimedOut(TimeSpan wait) => new(
        KafkaError.RequestTimedOut,
        $"Not finished within {(long)wait.TotalMilliseconds} ms. The change may still take effect: describe the topic before you retry.");

    private async Task<AdminResult> ChangeAsync(
        Func<Catalogue, CancellationToken, Task<AdminResult>> change, TimeSpan limit, TaskCompletionSource started)
    {
        using var timeout = new CancellationTokenSource(limit, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, lifetime.ApplicationStopped);
        try
        {
            await _running.WaitAsync(end.Token);
            try
            {
                started.SetResult();
                return await change(catalogue.Within(limit), end.Token);
            }
            finally
            {
                _running.Release();
            }
        }
        catch (ApiException e)
        {
            return AdminResult.Of(e);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return TimedOut(limit);
        }
        finally
        {
            Interlocked.Decrement(ref _pending);
        }
    }

    /// <summary>Null once the change has ended by itself.</summary>
    private async Task<AdminResult?> PollAsync(Task running, Func<CancellationToken, Task<AdminResult?>> findStored, CancellationToken ct)
    {
        while (await Task.WhenAny(running, Task.Delay(PollInterval, time, ct)) != running)
        {
            ct.ThrowIfCancellationRequested();
            try
            {
                if (await findStored(ct) is { } stored && !running.IsCompleted)
                {
                    return stored;
                }
            }
            catch (ApiException e)
            {
                log.LogDebug("Failed to check whether a topic change is stored; waiting for its result: {Reason}", e.Message);
                break;
            }
        }

        return null;
    }

    // No client hears of this outcome.
    private async Task ReportAsync(string topic, Task<AdminResult> running)
    {
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var result = running.IsCompletedSuccessfully ? await running : null;
        if (result?.Error != KafkaError.None)
        {
            log.LogWarning(
                running.Exception,
                "A change of topic {Topic} failed after its request had ended, and is not retried: {Reason}",
                Names.Shown(topic),
                result?.ForTopic(topic).Message);
        }
    }
}
