using Baton.Gateway.Forwarding;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// Keeps one partition from stalling a connection. Responses leave in order, so a held batch delays all that is behind it.
/// </summary>
/// <remarks>
/// <code>
/// the partition                         the connection has nothing else to serve   it has
/// makes progress within the timeout     the batch is held                          the batch is held
/// makes none                            held, and checked after each timeout       given up; the partition is unavailable
/// is known to be unavailable            held until something else arrives          rejected at once
/// </code>
/// Something else is a request of another kind behind the batch, or a healthy partition that the connection uses. The guard probes idle
/// ones, because a client whose requests in flight are all held cannot show what else it has to send.
/// </remarks>
internal sealed class StallGuard(
    Func<IReadOnlyList<PartitionQueue>> queues, WriteProbes probes, TimeSpan timeout, TimeProvider time, ILogger log)
{
    /// <summary>A connection uses a partition for this long after its last batch.</summary>
    private static readonly TimeSpan UsedFor = TimeSpan.FromMinutes(1);

    /// <summary>A write of this age spares the probe, and a batch of this age does not count as held.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    /// <summary>The queues that hold a batch for an unavailable partition, because it has delayed nothing so far.</summary>
    private readonly HashSet<PartitionQueue> _tolerated = [];
    private long? _healthyAt;
    private long _otherRequests;

    /// <summary>Counts the connection's requests other than Produce.</summary>
    public long OtherRequests => Volatile.Read(ref _otherRequests);

    private long? HealthyAt
    {
        get
        {
            lock (_lock)
            {
                return _healthyAt;
            }
        }
    }

    /// <summary>Whether a new batch for the queue is rejected at once.</summary>
    public bool Rejects(PartitionQueue queue) =>
        UnavailableSince(queue) is { } since && HealthyAt is { } at && at >= since && time.GetElapsedTime(at) < UsedFor;

    /// <summary>The timer that checks the queue while it has batches. <see cref="Restart"/> starts it.</summary>
    public ITimer CreateTimer(PartitionQueue queue) =>
        time.CreateTimer(state => _ = CheckAsync(queue), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Another batch has become the queue's oldest.</summary>
    public void Restart(ITimer timer, PartitionQueue queue) =>
        timer.Change(UnavailableSince(queue) is null ? timeout : TimeSpan.Zero, timeout);

    /// <summary>A batch of the connection was written. Call it outside any queue's lock.</summary>
    public void OnWritten() => CheckTolerated(time.GetTimestamp());

    /// <summary>A request other than Produce has arrived.</summary>
    public void OnOtherRequest()
    {
        Interlocked.Increment(ref _otherRequests);
        CheckTolerated(writtenAt: null);
    }

    private long? UnavailableSince(PartitionQueue queue) => probes.UnavailableSince(OutageKind.Writes, queue.Topic, queue.Partition);

    private void CheckTolerated(long? writtenAt)
    {
        PartitionQueue[] tolerated;
        lock (_lock)
        {
            _healthyAt = writtenAt ?? _healthyAt;
            if (_tolerated.Count == 0)
            {
                return;
            }

            tolerated = [.. _tolerated];
            _tolerated.Clear();
        }

        foreach (var queue in tolerated)
        {
            _ = CheckAsync(queue);
        }
    }

    private async Task CheckAsync(PartitionQueue queue)
    {
        // A batch that waits for its transaction's coordinator says nothing about its partition.
        if (queue.Oldest is not { TxnId.IsCompleted: true } batch)
        {
            return;
        }

        if (UnavailableSince(queue) is not null)
        {
            lock (_lock)
            {
                _tolerated.Add(queue);
            }
        }
        else if (time.GetElapsedTime(batch.OldestSince) < timeout - Recent)
        {
            // The timer was due for the batch before it, or the partition has recovered.
            return;
        }

        try
        {
            var usesHealthy = (HealthyAt is { } at && time.GetElapsedTime(at) < Recent) || await probes.IsAnyHealthyAsync(Idle(queue));
            if ((usesHealthy || OtherRequests > batch.OtherRequestsBefore) && queue.Oldest == batch)
            {
                probes.MarkUnavailable(OutageKind.Writes, queue.Topic, queue.Partition);
                lock (_lock)
                {
                    _healthyAt = usesHealthy ? time.GetTimestamp() : _healthyAt;
                }

                queue.GiveUp(batch);
            }
        }
        catch (Exception e)
        {
            log.LogError(e, "Unexpected error while checking {Topic}-{Partition}; its batch stays held", queue.Topic, queue.Partition);
        }
    }

    /// <summary>The other partitions that the connection uses and that hold no batch, the latest first.</summary>
    private IEnumerable<PartitionQueue> Idle(PartitionQueue held) => queues()
        .Where(queue => queue != held && queue.Exists && time.GetElapsedTime(queue.UsedAt) < UsedFor)
        .Where(queue => queue.Oldest is not { } oldest || time.GetElapsedTime(oldest.OldestSince) < Recent)
        .OrderByDescending(queue => queue.UsedAt);
}
