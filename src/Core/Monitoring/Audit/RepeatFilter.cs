namespace Baton.Core.Monitoring.Audit;

/// <summary>Changes that an application may repeat for ever.</summary>
/// <param name="Resource">What they change.</param>
/// <param name="Shown">How many of one author's series are shown.</param>
public readonly record struct ChangeSeries(string Resource, int Shown);

/// <summary>Passes the first changes of each series. A series ends after 15 quiet minutes, or after a day. Not thread-safe.</summary>
public sealed class RepeatFilter
{
    /// <summary>With more series, all begin again. That shows more changes, and hides none.</summary>
    private const int Capacity = 20_000;

    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan Longest = TimeSpan.FromDays(1);

    private readonly Dictionary<(ChangeSeries, Author), (DateTimeOffset First, DateTimeOffset Last, long Count)> _series = [];

    /// <summary>Counts a change, and says whether it is shown.</summary>
    public bool Passes(MetadataChange change, Author author, DateTimeOffset at)
    {
        ArgumentNullException.ThrowIfNull(change);
        if (change.Series is not { } series)
        {
            return true;
        }

        if (_series.Count > Capacity)
        {
            _series.Clear();
        }

        var continues = _series.TryGetValue((series, author), out var known) && at - known.Last < Quiet && at - known.First < Longest;
        _series[(series, author)] = known = continues ? (known.First, at, known.Count + 1) : (at, at, 1);
        return known.Count <= series.Shown;
    }
}
