namespace Baton.Core.Monitoring.Overview;

/// <summary>Which rows of a list the reader wants.</summary>
/// <param name="Search">Text that a name must contain, in any case.</param>
/// <param name="Sort">What the list is ordered by.</param>
/// <param name="Skip">Rows before the page.</param>
/// <param name="Max">Rows of the page at most.</param>
public sealed record ListQuery(string Search = "", string Sort = ListQuery.ByName, int Skip = 0, int Max = ListQuery.DefaultRows)
{
    /// <summary>The order that every list has.</summary>
    public const string ByName = "name";

    /// <summary>Rows of a page, unless the reader asks for another number.</summary>
    public const int DefaultRows = 100;

    /// <summary>Rows of the largest page.</summary>
    public const int MaxRows = 1_000;

    /// <summary>Whether the search leaves this name.</summary>
    public bool Matches(string name) => name.Contains(Search, StringComparison.OrdinalIgnoreCase);

    /// <summary>The page of rows that are in order.</summary>
    public IEnumerable<T> Page<T>(IEnumerable<T> rows) => rows.Skip(Skip).Take(Max);

    /// <summary>The page of rows by a figure, largest first, and then by name. An unknown figure may be the largest, so it leads.</summary>
    public IEnumerable<T> Page<T>(IEnumerable<T> rows, Func<T, double?> figure, Func<T, string> name) => Page(rows
        .OrderByDescending(row => figure(row) ?? double.PositiveInfinity)
        .ThenBy(name, StringComparer.OrdinalIgnoreCase)
        .ThenBy(name, StringComparer.Ordinal));
}
