using System.Globalization;

namespace Baton.Core.Runtime.Text;

/// <summary>What sentences for operators have in common, whichever program says them.</summary>
public static class InWords
{
    private const int Named = 5;

    /// <summary>A moment in UTC, to the second.</summary>
    public static string Time(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>A moment to the millisecond, as commands take it and as restores store it.</summary>
    public static string ExactTime(DateTimeOffset at) =>
        at.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>A number with its noun: <c>1 node</c>, <c>2 nodes</c>.</summary>
    public static string Count(int count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count} {noun}{(count == 1 ? "" : "s")}");

    /// <summary>The first few of many names, and how many more there are.</summary>
    public static string Few(IReadOnlyCollection<string> names)
    {
        ArgumentNullException.ThrowIfNull(names);
        return names.Count <= Named
            ? string.Join(", ", names)
            : $"{string.Join(", ", names.Take(Named))} and {names.Count - Named} more";
    }
}
