namespace Baton.Core.Pairs.Protection;

/// <summary>
/// How far a leader's readers may see its log, as Kafka's high watermark, and the last stable LSN as of there. It never goes back. The
/// previous leader may have shown all of its log, so a new one has no watermark until all of that is safe. Not thread-safe.
/// </summary>
/// <param name="openedLsn">The log's last LSN when it was opened.</param>
/// <param name="openedStableLsn">No transaction through here was open then.</param>
public sealed class ReadWatermark(long openedLsn, long openedStableLsn)
{
    /// <summary>Ends of transactions above the watermark that are kept apart. Later ones become visible together.</summary>
    public const int Capacity = 1_024;

    /// <summary>The appends that ended the oldest open transaction, each with the last stable LSN before it.</summary>
    private readonly List<(long Lsn, long StableBefore)> _ends = [];
    private readonly long _leastLsn = openedLsn;
    private (long Lsn, long StableLsn) _last = (openedLsn, openedStableLsn);
    private long _lsn;

    /// <summary>The log has grown to <paramref name="lsn"/>, and no transaction through <paramref name="stableLsn"/> is open.</summary>
    public void Appended(long lsn, long stableLsn)
    {
        if (stableLsn < _last.StableLsn)
        {
            // A gap has voided those ends.
            _ends.Clear();
        }
        else if (_last.StableLsn < Math.Min(_last.Lsn, stableLsn))
        {
            if (_ends.Count < Capacity)
            {
                _ends.Add((lsn, _last.StableLsn));
            }
            else
            {
                _ends[^1] = (lsn, _ends[^1].StableBefore);
            }
        }

        _last = (lsn, stableLsn);
    }

    /// <summary>The watermark once the log is safe through <paramref name="safeLsn"/>; null while readers must wait.</summary>
    public (long Lsn, long StableLsn)? Advance(long safeLsn)
    {
        _lsn = Math.Clamp(safeLsn, _lsn, _last.Lsn);
        while (_ends is [var first, ..] && first.Lsn <= _lsn)
        {
            _ends.RemoveAt(0);
        }

        return _lsn < _leastLsn ? null : (_lsn, Math.Min(_lsn, _ends is [var next, ..] ? next.StableBefore : _last.StableLsn));
    }
}
