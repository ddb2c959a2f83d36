using Microsoft.AspNetCore.Connections;

namespace Baton.DevHost.FunctionsHost.Worker;

/// <summary>
/// Keeps one worker running: another is started for one that ended. The third end within half an hour ends the host, as in Azure.
/// </summary>
internal sealed class Workers : IAsyncDisposable
{
    private const int EndsThatStopTheHost = 3;
    private const int PortsTried = 3;
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromMinutes(30);
    private readonly Func<CancellationToken, Task<WorkerProcess>> _start;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<string> _hostMustStop = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource<WorkerProcess> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WorkerProcess _current;
    private Task _watch = Task.CompletedTask;

    private Workers(WorkerProcess first, Func<CancellationToken, Task<WorkerProcess>> start, ILogger logger)
    {
        _current = first;
        _start = start;
        _logger = logger;
        _ready.SetResult(first);
    }

    /// <summary>The running worker, or the last one.</summary>
    public WorkerProcess Current => Volatile.Read(ref _current);

    /// <summary>Completes with the reason when the host must stop.</summary>
    public Task<string> HostMustStop => _hostMustStop.Task;

    /// <summary>Starts the first.</summary>
    public static async Task<Workers> StartAsync(
        Func<CancellationToken, Task<WorkerProcess>> start, ILogger logger, CancellationToken cancellationToken)
    {
        var workers = new Workers(await StartAtFreePortAsync(start, logger, cancellationToken), start, logger);
        workers._watch = workers.WatchAsync();
        return workers;
    }

    /// <summary>
    /// The worker to call. While one is being started this waits for it, so that a restart costs no deliveries of a queue.
    /// </summary>
    public Task<WorkerProcess> ReadyAsync(CancellationToken cancellationToken) => _ready.Task.WaitAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _watch;
        await Current.DisposeAsync();
        _stopping.Dispose();
    }

    // The worker's library finds a free port, lets go of it, and listens there a moment later: by then somebody else may.
    private static async Task<WorkerProcess> StartAtFreePortAsync(
        Func<CancellationToken, Task<WorkerProcess>> start, ILogger logger, CancellationToken cancellationToken)
    {
        for (var tried = 1; ; tried++)
        {
            try
            {
                return await start(cancellationToken);
            }
            catch (InvalidFunctionAppException e)
                when (tried < PortsTried && e.Message.Contains(nameof(AddressInUseException), StringComparison.Ordinal))
            {
                logger.LogWarning("The function app's port was already in use; restarting the app");
            }
        }
    }

    private async Task WatchAsync()
    {
        var ends = new Queue<long>();
        try
        {
            while (true)
            {
                var exitCode = await Current.Ended.WaitAsync(_stopping.Token);
                ends.Enqueue(TimeProvider.System.GetTimestamp());
                while (TimeProvider.System.GetElapsedTime(ends.Peek()) > ForgetAfter)
                {
                    ends.Dequeue();
                }

                if (ends.Count == EndsThatStopTheHost)
                {
                    Stop($"The function app exited (exit code {exitCode}) for the third time within {ForgetAfter.TotalMinutes} minutes.");
                    return;
                }

                _logger.LogWarning(
                    "The function app {ProcessId} exited with code {ExitCode}; restarting it", Current.Id, exitCode);
                await ReplaceAsync();
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            _ready.TrySetCanceled(_stopping.Token);
        }
        catch (InvalidFunctionAppException e)
        {
            Stop($"The function app cannot be restarted: {e.Message}");
        }
    }

    private async Task ReplaceAsync()
    {
        var old = Current;
        _ready = new TaskCompletionSource<WorkerProcess>(TaskCreationOptions.RunContinuationsAsynchronously);
        old.IsReplaced();
        Volatile.Write(ref _current, await StartAtFreePortAsync(_start, _logger, _stopping.Token));
        await old.DisposeAsync();
        _ready.SetResult(Current);
    }

    private void Stop(string reason)
    {
        _logger.LogError("{Reason} The host is stopping.", reason);
        _ready.TrySetCanceled();
        Current.IsReplaced();
        _hostMustStop.TrySetResult(reason);
    }
}
