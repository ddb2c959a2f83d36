namespace Baton.Node.Replicas.Feed;

/// <summary>Limits the bytes that all feed buffers of a node hold together.</summary>
internal sealed class FeedBudget(long maxBytes)
{
    private long _heldBytes;

    /// <summary>Takes bytes if they are left.</summary>
    public bool TryTake(long bytes)
    {
        if (Interlocked.Add(ref _heldBytes, bytes) <= maxBytes)
        {
            return true;
        }

        Return(bytes);
        return false;
    }

    /// <summary>Gives bytes back.</summary>
    public void Return(long bytes) => Interlocked.Add(ref _heldBytes, -bytes);
}
