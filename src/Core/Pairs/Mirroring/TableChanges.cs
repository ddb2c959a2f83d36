using System.Collections.Immutable;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>Compares two versions of a table in one pass. It runs for every sync, on tables of 100,000 entries.</summary>
internal static class TableChanges
{
    /// <summary>The entries that are new or another object, and the keys that are gone.</summary>
    public static (List<TValue> Changed, List<TKey> Deleted) Between<TKey, TValue>(
        ImmutableSortedDictionary<TKey, TValue> before, ImmutableSortedDictionary<TKey, TValue> now)
        where TKey : notnull
        where TValue : class
    {
        var (changed, deleted) = (new List<TValue>(), new List<TKey>());
        foreach (var (key, value) in Entries(before, now))
        {
            if (value is null)
            {
                deleted.Add(key);
            }
            else
            {
                changed.Add(value);
            }
        }

        return (changed, deleted);
    }

    /// <summary>The same in the order of the keys, with null for an entry that is gone.</summary>
    public static IEnumerable<(TKey Key, TValue? Value)> Entries<TKey, TValue>(
        ImmutableSortedDictionary<TKey, TValue> before, ImmutableSortedDictionary<TKey, TValue> now)
        where TKey : notnull
        where TValue : class
    {
        if (ReferenceEquals(before, now))
        {
            yield break;
        }

        using var earlier = before.GetEnumerator();
        using var later = now.GetEnumerator();
        var (hasEarlier, hasLater) = (earlier.MoveNext(), later.MoveNext());
        while (hasEarlier || hasLater)
        {
            var order = !hasLater ? -1 : !hasEarlier ? 1 : now.KeyComparer.Compare(earlier.Current.Key, later.Current.Key);
            if (order < 0)
            {
                yield return (earlier.Current.Key, null);
            }
            else if (order > 0 || !ReferenceEquals(earlier.Current.Value, later.Current.Value))
            {
                yield return (later.Current.Key, later.Current.Value);
            }

            (hasEarlier, hasLater) = (order <= 0 ? earlier.MoveNext() : hasEarlier, order >= 0 ? later.MoveNext() : hasLater);
        }
    }
}
