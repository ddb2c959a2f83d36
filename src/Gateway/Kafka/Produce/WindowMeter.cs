using Baton.Gateway.Pairs;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>Where a batch belongs in both layouts. Each usual id's partitions are split among up to four grown ids.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Partition">Its partition.</param>
/// <param name="UsualId">Its leader among <see cref="VirtualBrokers.AutomaticCount"/> ids.</param>
/// <param name="GrownId">Its leader among as many as the host allows.</param>
internal readonly record struct BatchPlace(string Topic, int Partition, int UsualId, int GrownId);

/// <summary>
/// Measures whether librdkafka's five requests in flight hold back one connection, and more broker ids would help. It counts periods of
/// half a second up if the window was full in them, and down otherwise.
/// <code>
/// more ids would not help                        and the meter sees
/// a producer that catches up after a stall       too few records since then to fill the window at the present latency
/// an outage, or a cluster that is overloaded     slow responses; or few requests, since those that wait for admission do not count
/// a bulk load                                    large batches
/// a few busy partitions                          less than three runs of them, or all for one grown id
/// </code>
/// </summary>
internal sealed class WindowMeter(TimeProvider time) : IDisposable
{
    /// <summary>The highest value of <see cref="OnRequest"/>.</summary>
    public const int MaxPeriods = 4;

    private const int Window = 5;

    /// <summary>The mean number of requests in flight, as the client sees it. A busy client is slow to refill its window.</summary>
    private const double Full = 0.85 * Window;

    private const int MinPartitions = 3 * VirtualBrokers.RunLength;

    /// <summary>Full windows of such batches on all ids would about fill the default <c>Kafka:MaxBatchBytesInFlight</c>.</summary>
    private const int MaxBatchBytes = 64 * 1024;

    private const double PeriodSeconds = 0.5;
    private const double MaxLatencySeconds = 0.6;

    /// <summary>A producer that always takes longer to use a free place in its window is taken for slow, not for distant.</summary>
    private const double MaxRoundTripSeconds = 0.15;

    private readonly Lock _lock = new();
    private readonly HashSet<(string Topic, int Partition)> _partitions = [];

    /// <summary>When each free place in the window was freed, as timestamps.</summary>
    private readonly Queue<long> _freedAt = new(Window);

    /// <summary>The shortest time until a freed place was used again, in seconds. For a full window that is the round trip.</summary>
    private double _fastestRefill = double.MaxValue;
    private long _changedAt = time.GetTimestamp();
    private int _inFlight;
    private BatchPlace? _last;
    private (double Seconds, double RequestSeconds, int Requests, long Bytes, bool MixesUsualIds) _period;
    private double _lastLatency;
    private int _fullPeriods;

    /// <summary>Since <see cref="_fullPeriods"/> was zero, as <see cref="_partitions"/>.</summary>
    private (double Seconds, long Records, bool MixesGrownIds) _total;

    /// <summary>Takes a request that was admitted.</summary>
    /// <returns>For how many periods the connection has been held back, if one has just ended; otherwise 0.</returns>
    public int OnRequest(BatchPlace place, int records, int bytes)
    {
        lock (_lock)
        {
            ChangeInFlight(1);
            if (_inFlight + _freedAt.Count > Window && _freedAt.TryDequeue(out var freedAt))
            {
                _fastestRefill = Math.Min(_fastestRefill, time.GetElapsedTime(freedAt).TotalSeconds);
            }

            var heldBack = _period.Seconds >= PeriodSeconds ? EndPeriod() : 0;
            _period.Requests++;
            _period.Bytes += bytes;
            _period.MixesUsualIds |= (_last ?? place).UsualId != place.UsualId;
            _total.Records += records;
            _total.MixesGrownIds |= (_last ?? place).GrownId != place.GrownId;
            _last = place;
            if (_fullPeriods > 0 && _partitions.Count < MinPartitions)
            {
                _partitions.Add((place.Topic, place.Partition));
            }

            return heldBack;
        }
    }

    /// <summary>Ends one request. Its call does that when the response has been sent, which is what frees the client's window.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            ChangeInFlight(-1);
            _freedAt.Enqueue(_changedAt);
        }
    }

    private void ChangeInFlight(int change)
    {
        var now = time.GetTimestamp();
        var seconds = time.GetElapsedTime(_changedAt, now).TotalSeconds;
        _period.Seconds += seconds;
        _period.RequestSeconds += _inFlight * seconds;
        (_changedAt, _inFlight) = (now, _inFlight + change);
    }

    // By Little's law, the requests in flight are their rate times their latency.
    private int EndPeriod()
    {
        _period.RequestSeconds += _fastestRefill <= MaxRoundTripSeconds ? _fastestRefill * _period.Requests : 0;
        var latency = _period.RequestSeconds / Math.Max(1, _period.Requests);
        var isFull = _period.RequestSeconds >= Full * _period.Seconds && !_period.MixesUsualIds
            && _period.Bytes <= (long)MaxBatchBytes * _period.Requests;
        _total.Seconds += _period.Seconds;
        _fullPeriods = Math.Clamp(_fullPeriods + (isFull ? 1 : -(int)(_period.Seconds / PeriodSeconds)), 0, MaxPeriods);

        // A stall inflates the latency of the period in which it ends, so the lower of two counts.
        var isDemandAboveWindow = Math.Max(latency, _lastLatency) <= MaxLatencySeconds
            && _total.Records * Math.Min(latency, _lastLatency) >= Full * _total.Seconds;
        (_period, _lastLatency) = (default, latency);
        if (_fullPeriods == 0)
        {
            _total = default;
            _partitions.Clear();
        }

        return isDemandAboveWindow && _total.MixesGrownIds && _partitions.Count == MinPartitions ? _fullPeriods : 0;
    }
}
