namespace Baton.Storage.Wal;

/// <summary>An amount a second: an exponential moving average in which the last <paramref name="window"/> weighs 95%.</summary>
internal sealed class WriteRate(TimeSpan window, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly double _decaySeconds = window.TotalSeconds / 3;
    private long _at = time.GetTimestamp();
    private double _sum;

    public double PerSecond => Decay(0) / _decaySeconds;

    public void Add(long amount) => Decay(amount);

    private double Decay(long added)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            _sum = (_sum * Math.Exp(-time.GetElapsedTime(_at, now).TotalSeconds / _decaySeconds)) + added;
            _at = now;
            return _sum;
        }
    }
}
