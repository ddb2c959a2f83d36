namespace Baton.Storage.Disks;

/// <summary>
/// A few threads for the disk calls of the replicas. On the thread pool, a slow disk would delay appends and heartbeats. The queue is
/// bounded, since each caller waits for its call, and <see cref="DiskCalls"/> adds none behind one that hangs.
/// </summary>
internal sealed class DiskThreads
{
    /// <summary>Calls that run at once.</summary>
    public const int MaxThreads = 4;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);

    // Also the monitor that guards the counts.
    private readonly Queue<Action> _queue = new();
    private int _threads;
    private int _idle;

    /// <summary>Runs <paramref name="call"/> after those that are queued.</summary>
    public Task<T> RunAsync<T>(Func<T> call)
    {
        var task = new Task<T>(call, TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_queue)
        {
            _queue.Enqueue(() => task.RunSynchronously(TaskScheduler.Default));
            if (_queue.Count > _idle && _threads < MaxThreads)
            {
                new Thread(Work) { IsBackground = true, Name = "Replica disk" }.UnsafeStart();
                _threads++;
            }

            Monitor.Pulse(_queue);
        }

        return task;
    }

    private void Work()
    {
        while (Next() is { } call)
        {
            call();
        }
    }

    // Null ends the thread, so nothing is left to dispose of.
    private Action? Next()
    {
        lock (_queue)
        {
            var isWoken = true;
            while (_queue.Count == 0 && isWoken)
            {
                _idle++;
                isWoken = Monitor.Wait(_queue, IdleTimeout);
                _idle--;
            }

            _threads -= _queue.Count == 0 ? 1 : 0;
            return _queue.TryDequeue(out var call) ? call : null;
        }
    }
}
