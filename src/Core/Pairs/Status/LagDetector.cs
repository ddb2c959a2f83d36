namespace Baton.Core.Pairs.Status;

/// <summary>
/// Finds the <see cref="SecondaryLag"/> of one node from periodic samples. A sample has a mark for each channel, which changes whenever the
/// channel catches up, even an idle one. It counts samples and not time, so a pause of the process is no lag. Not thread-safe.
/// </summary>
public sealed class LagDetector
{
    /// <summary>The key of the cut's mark. No channel has this name.</summary>
    public const string Cut = "";

    private const int SuspectAfter = 3;
    private const int LaggingAfter = 5;

    /// <summary>A primary that has just returned gives its secondary this many samples to catch up.</summary>
    private const int Confirmations = 3;

    private Dictionary<string, (long? Mark, int Unchanged)> _channels = new(StringComparer.Ordinal);
    private int _confirmed;

    /// <summary>Takes a sample. If true, something stands still: check the primary and call <see cref="Judge"/>.</summary>
    public bool Sample(IEnumerable<(string Channel, long? Mark)> marks)
    {
        _channels = marks.ToDictionary(
            m => m.Channel,
            m => (m.Mark, _channels.TryGetValue(m.Channel, out var last) && last.Mark == m.Mark ? last.Unchanged + 1 : 0),
            StringComparer.Ordinal);
        var isSuspect = _channels.Values.Any(c => c.Unchanged >= SuspectAfter);
        _confirmed = isSuspect ? _confirmed : 0;
        return isSuspect;
    }

    /// <summary>The lag as of the last sample; null while it is too early to tell.</summary>
    public SecondaryLag? Judge(bool primaryServes)
    {
        _confirmed = primaryServes ? _confirmed + 1 : 0;
        if (!primaryServes)
        {
            return new SecondaryLag([], IsPrimaryUnreachable: true);
        }

        List<string> lagging = [.. _channels.Where(c => c.Value.Unchanged >= LaggingAfter).Select(c => c.Key)];
        var isCutStalled = lagging.Remove(Cut);
        return _confirmed < Confirmations ? null : new SecondaryLag(lagging, isCutStalled);
    }
}
