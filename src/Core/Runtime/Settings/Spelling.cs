namespace Baton.Core.Runtime.Settings;

/// <summary>Finds the name that somebody meant to type.</summary>
public static class Spelling
{
    private const int MostEdits = 3;
    private const int ShortestPrefix = 3;

    /// <summary>" Did you mean 'status'?", to append to a sentence; empty if no name is close.</summary>
    public static string DidYouMean(string typed, IEnumerable<string> names) =>
        Closest(typed, names) is { } name ? $" Did you mean '{name}'?" : "";

    /// <summary>
    /// The name with the fewest edits, if about a third of <paramref name="typed"/> or less must change; else a name that starts with it;
    /// else null. Case and leading dashes are ignored. Ties go to the first name in ordinal order.
    /// </summary>
    public static string? Closest(string typed, IEnumerable<string> names)
    {
        ArgumentNullException.ThrowIfNull(typed);
        var word = Letters(typed);
        var allowed = Math.Min((word.Length + 1) / 3, MostEdits);
        return names
            .Select(name => (Name: name, Rank: Rank(word, Letters(name), allowed)))
            .Where(candidate => candidate.Rank is not null)
            .OrderBy(candidate => candidate.Rank)
            .ThenBy(candidate => candidate.Name, StringComparer.Ordinal)
            .Select(candidate => candidate.Name)
            .FirstOrDefault();
    }

    /// <summary>
    /// Whether <paramref name="typed"/> is so close to <paramref name="name"/> that it is hardly another word, as Ip is beside Id, or
    /// Brokers beside BrokerIds. Case is ignored.
    /// </summary>
    public static bool IsTypo(string typed, string name)
    {
        var allowed = typed.Length switch
        {
            < 4 => 0,
            < 12 => 1,
            _ => 2,
        };
        return Edits(Letters(typed), Letters(name)) <= allowed;
    }

    private static string Letters(string name) => name.TrimStart('-').ToUpperInvariant();

    private static int? Rank(string word, string name, int allowed)
    {
        if (Math.Abs(word.Length - name.Length) <= allowed && Edits(word, name) is var edits && edits <= allowed)
        {
            return edits;
        }

        return word.Length >= ShortestPrefix && name.StartsWith(word, StringComparison.Ordinal) ? allowed + 1 : null;
    }

    // Optimal string alignment distance: an insertion, a deletion, a substitution or a swap of neighbours is one edit.
    private static int Edits(string a, string b)
    {
        var (twoBack, previous, row) = (new int[b.Length + 1], Enumerable.Range(0, b.Length + 1).ToArray(), new int[b.Length + 1]);
        for (var i = 1; i <= a.Length; i++)
        {
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                row[j] = Math.Min(Math.Min(previous[j], row[j - 1]) + 1, previous[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1));
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                {
                    row[j] = Math.Min(row[j], twoBack[j - 2] + 1);
                }
            }

            (twoBack, previous, row) = (previous, row, twoBack);
        }

        return previous[b.Length];
    }
}
