namespace Baton.Storage.Wal.Journals;

/// <summary>Bytes a second, as an exponential moving average in which the last minute has 95% of the weight.</summary>
internal sealed class WriteRate(TimeProvider time)
{
    private const double DecaySeconds = 20;

    private readonly Lock _gate = new();
    private long _at = time.GetTimestamp();
    private double _bytes;

    public long BytesPerSecond => (long)(Decay(0) / DecaySeconds);

    public void Add(long bytes) => Decay(bytes);

    private double Decay(long addedBytes)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            _bytes = (_bytes * Math.Exp(-time.GetElapsedTime(_at, now).TotalSeconds / DecaySeconds)) + addedBytes;
            _at = now;
            return _bytes;
        }
    }
}
