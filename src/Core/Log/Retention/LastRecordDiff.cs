using Baton.Core.Http.Messages;

namespace Baton.Core.Log.Retention;

/// <summary>
/// Finds the keys whose last messages differ in two logs that were compacted independently. It takes both in LSN order. A tombstone
/// equals no message, since either log may have removed it.
/// <para>
/// It remembers a key only while the logs disagree on it. That misses a value which both have and only one has deleted. So the keys that
/// end in a tombstone of one log get a second pass, which remembers all their messages. Above <paramref name="maxKeys"/> it narrows its
/// range of key hashes, and leaves the rest to further passes.
/// </para>
/// </summary>
public sealed class LastRecordDiff(int maxKeys)
{
    private Dictionary<long, (KeyChecksum? A, KeyChecksum? B)> _differing = [];
    private bool _isSecondPass;
    private long _firstKey;
    private long _width = 1L << KeyChecksum.Bits;

    /// <summary>For each key that differs so far, the LSN of the later message.</summary>
    public IEnumerable<long> Lsns =>
        _differing.Values.Where(last => last.A != last.B).Select(last => Math.Max(last.A?.Lsn ?? 0, last.B?.Lsn ?? 0));

    /// <summary>Takes the messages that each log has of the next LSNs. Returns how many are equal in both.</summary>
    public int Add(IEnumerable<KeyChecksum> ofA, IEnumerable<KeyChecksum> ofB)
    {
        var (inA, inB, equal) = (ofA.ToHashSet(), ofB.ToHashSet(), 0);
        foreach (var message in inA.Union(inB).OrderBy(m => m.Lsn))
        {
            var (isInA, isInB, live) = (inA.Contains(message), inB.Contains(message), message.Value is null ? null : message);
            equal += isInA && isInB ? 1 : 0;
            var isKnown = _differing.Remove(message.Key, out var last);
            if (_isSecondPass ? isKnown : isInA != isInB && IsInPass(message.Key))
            {
                _differing[message.Key] = (isInA ? live : last.A, isInB ? live : last.B);
            }

            while (_differing.Count > maxKeys)
            {
                _width /= 2;
                _differing = _differing.Where(d => IsInPass(d.Key)).ToDictionary();
            }
        }

        return equal;
    }

    /// <summary>Forgets the keys that have a message behind the compared range.</summary>
    public void Replace(IEnumerable<KeyChecksum> later)
    {
        ArgumentNullException.ThrowIfNull(later);
        foreach (var message in later)
        {
            _differing.Remove(message.Key);
        }
    }

    /// <summary>Begins the next pass over both logs. False if all keys have been compared.</summary>
    public bool NextPass()
    {
        _differing = _differing.Where(d => !_isSecondPass && d.Value.A == d.Value.B).ToDictionary();
        _isSecondPass = _differing.Count > 0;
        _firstKey += _isSecondPass ? 0 : _width;
        return _firstKey < 1L << KeyChecksum.Bits;
    }

    private bool IsInPass(long key) => key >= _firstKey && key < _firstKey + _width;
}
