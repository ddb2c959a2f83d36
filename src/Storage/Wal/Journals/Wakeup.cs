namespace Baton.Storage.Wal.Journals;

/// <summary>Wakes a loop. Any number of calls between two of its passes cause one pass.</summary>
internal sealed class Wakeup
{
    private volatile TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Woken => _woken.Task;

    public void Set() => _woken.TrySetResult();

    /// <summary>Returns whether it was set. The loop calls it before it reads what may have changed.</summary>
    public bool Reset()
    {
        var wasSet = Woken.IsCompleted;
        if (wasSet)
        {
            Interlocked.Exchange(ref _woken, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        return wasSet;
    }
}
