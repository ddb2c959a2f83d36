namespace Baton.Gateway.Cluster;

/// <summary>Whether the route's addresses may all be old: a node has failed or owes a response, and none has responded since.</summary>
internal sealed class RouteDoubt
{
    private TaskCompletionSource _raised = NewSignal();

    /// <summary>Completes when there is doubt. It stays the same task until that is cleared.</summary>
    public Task Raised => Volatile.Read(ref _raised).Task;

    public void Raise() => Volatile.Read(ref _raised).TrySetResult();

    public void Clear()
    {
        if (Volatile.Read(ref _raised) is { Task.IsCompleted: true } raised)
        {
            Interlocked.CompareExchange(ref _raised, NewSignal(), raised);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
