using Baton.Gateway.Kafka.Connections;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// Keeps the order of librdkafka without idempotence. It sends new batches until it has read an error, and then retries from its oldest
/// record. So after a timeout nothing is accepted but that retry. Other clients have one batch in flight, or reorder their own retries.
/// Only its queue calls it, under the queue's lock.
/// </summary>
internal sealed class RetryGate(TimeProvider time)
{
    /// <summary>Twice librdkafka's longest backoff by default. A record that has not come back by then has expired.</summary>
    private static readonly TimeSpan RetryWithin = TimeSpan.FromSeconds(2);

    private long? _oldest;
    private long _waitsSince;
    private Task _oldestResponse = Task.CompletedTask;
    private Task _lastResponse = Task.CompletedTask;

    /// <summary>The client is told to retry <paramref name="batch"/>. Call it before the batch has its response.</summary>
    public void OnTimedOut(QueuedBatch batch)
    {
        if (!Applies(batch))
        {
            return;
        }

        _lastResponse = batch.Call.Ended;
        if (_oldest is null)
        {
            (_oldest, _oldestResponse, _waitsSince) = (RecordFingerprints.OfFirst(batch.Whole), _lastResponse, time.GetTimestamp());
        }
    }

    /// <summary>Whether the batch overtakes no record that its client is going to retry.</summary>
    public bool Admits(QueuedBatch batch)
    {
        if (_oldest is null || !Applies(batch))
        {
            return true;
        }

        if (RecordFingerprints.OfFirst(batch) == _oldest)
        {
            // A client that has not been sent every error would follow this retry with records that are behind a rejected batch.
            _oldest = null;
            return _lastResponse.IsCompleted;
        }

        if (!_oldestResponse.IsCompleted)
        {
            _waitsSince = time.GetTimestamp();
        }

        if (time.GetElapsedTime(_waitsSince) > RetryWithin)
        {
            _oldest = null;
        }

        return _oldest is null;
    }

    private static bool Applies(QueuedBatch batch) =>
        batch is { IsIdempotent: false, WantsResponse: true, Library: ClientLibrary.Librdkafka };
}
