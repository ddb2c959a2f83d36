namespace Baton.Storage.Wal.JournalReads;

/// <summary>The memory that the tails of a scan share for their batches.</summary>
/// <param name="maxBytes">Its size.</param>
/// <param name="shared">A budget that it draws on beside other scans, until <see cref="Release"/>.</param>
internal sealed class BatchBudget(long maxBytes, BatchBudget? shared = null)
{
    private readonly Lock _gate = new();
    private long _takenBytes;

    public bool TryTake(long bytes)
    {
        lock (_gate)
        {
            if (_takenBytes + bytes > maxBytes || shared?.TryTake(bytes) == false)
            {
                return false;
            }

            _takenBytes += bytes;
            return true;
        }
    }

    /// <summary>Gives everything back.</summary>
    public void Release()
    {
        lock (_gate)
        {
            shared?.Return(_takenBytes);
            _takenBytes = 0;
        }
    }

    private void Return(long bytes)
    {
        lock (_gate)
        {
            _takenBytes -= bytes;
        }
    }
}
