namespace Baton.Core.Log.Fairness;

/// <summary>
/// How much a node may have written that its secondaries have not confirmed: what they confirm in three seconds, shared equally between
/// producers. Not thread-safe.
/// </summary>
/// <remarks>
/// Without a backlog every batch is admitted. With one, the window must have room, or the producer be within its share. And what it then
/// holds must be confirmed well before the batch's deadline.
/// The speed is measured only under a backlog. Otherwise it would be that of the producers.
/// </remarks>
public sealed class ConfirmationWindow
{
    /// <summary>A third of the advised socket timeout, since a client's own queue of requests counts towards that.</summary>
    private const double WindowSeconds = 3;

    /// <summary>One journal block. With less, storage that is slow to respond would take ever less.</summary>
    private const long LeastWindowBytes = 4 * BacklogBytes;

    private const long BacklogBytes = 1024 * 1024;

    /// <summary>A batch also waits for the write in flight, and the speed varies.</summary>
    private const double DeadlineMargin = 1.5;

    /// <summary>A stalled partition lowers the measured speed, and must not keep small batches out of the others.</summary>
    private const double LeastBytesPerSecond = 128 * 1024;

    /// <summary>The time constant of the moving average.</summary>
    private const double MemorySeconds = 4;

    private readonly ByteShares<long> _unconfirmed = new();
    private TimeSpan _measuredAt;

    /// <summary>What is left of the last backlog. Its end counts too, since one confirmation may release all of it.</summary>
    private long _backlogLeft;

    // A guess of little weight, until the first backlog is confirmed.
    private double _confirmedBytes = BacklogBytes;
    private double _backlogSeconds = 0.5;

    /// <summary>The secondaries' speed.</summary>
    public double BytesPerSecond => Math.Max(LeastBytesPerSecond, _confirmedBytes / _backlogSeconds);

    private bool HasBacklog => _unconfirmed.Total >= BacklogBytes;

    /// <summary>Whether the producer has anything unconfirmed.</summary>
    public bool Holds(long producer) => _unconfirmed.Contains(producer);

    /// <summary>Counts a batch as unconfirmed, if it may be written now.</summary>
    /// <param name="producer">Whose it is.</param>
    /// <param name="bytes">Its size.</param>
    /// <param name="deadline">When its client gives up; null if that is not known.</param>
    /// <param name="now">The time, on the same clock.</param>
    public bool TryAdmit(long producer, int bytes, TimeSpan? deadline, TimeSpan now)
    {
        Measure(now);
        var ahead = _unconfirmed.BudgetFor(producer, bytes);
        var hasRoom = Math.Min(_unconfirmed.Total, ahead) < Math.Max(LeastWindowBytes, BytesPerSecond * WindowSeconds);
        var isTooLate = DeadlineMargin * ahead / BytesPerSecond > (deadline - now)?.TotalSeconds;
        if (HasBacklog && (!hasRoom || isTooLate))
        {
            return false;
        }

        _unconfirmed.Add(producer, bytes);
        return true;
    }

    /// <summary>An admitted batch is confirmed, or nobody waits for that any more.</summary>
    public void Release(long producer, int bytes, bool isConfirmed, TimeSpan now)
    {
        Measure(now);
        _backlogLeft = HasBacklog ? _unconfirmed.Total : _backlogLeft;
        _confirmedBytes += isConfirmed && _backlogLeft > 0 ? bytes : 0;
        _backlogLeft -= Math.Min(_backlogLeft, bytes);
        _unconfirmed.Add(producer, -bytes);
    }

    private void Measure(TimeSpan now)
    {
        if (HasBacklog && now > _measuredAt)
        {
            var kept = Math.Exp((_measuredAt - now).TotalSeconds / MemorySeconds);
            _confirmedBytes *= kept;
            _backlogSeconds = double.Lerp(MemorySeconds, _backlogSeconds, kept);
        }

        _measuredAt = now;
    }
}
