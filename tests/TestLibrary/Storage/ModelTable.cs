namespace Baton.TestLibrary;

/// <summary>The entities of a table, in the order of their keys.</summary>
internal sealed class ModelTable
{
    private readonly List<ModelRow> _rows = [];

    public IReadOnlyList<ModelRow> Rows => _rows;

    public ModelTable Copy()
    {
        var copy = new ModelTable();
        copy._rows.AddRange(_rows);
        return copy;
    }

    public ModelRow? Find(ModelRowKey key) => IndexOf(key) is >= 0 and var index ? _rows[index] : null;

    /// <summary>Inserts or replaces an entity, or removes it if <paramref name="row"/> is null.</summary>
    public void Set(ModelRowKey key, ModelRow? row)
    {
        var index = IndexOf(key);
        if (row is null)
        {
            _rows.RemoveAt(index);
        }
        else if (index >= 0)
        {
            _rows[index] = row;
        }
        else
        {
            _rows.Insert(~index, row);
        }
    }

    /// <summary>The entities that match, from a key on. It looks only at the range of keys that the filter allows.</summary>
    public IEnumerable<ModelRow> Scan(RowFilter filter, ModelRowKey from)
    {
        var first = IndexOf(ModelRowKey.Compare(from, filter.First) > 0 ? from : filter.First);
        for (var index = first < 0 ? ~first : first; index < _rows.Count && !filter.EndsBefore(_rows[index].Key); index++)
        {
            if (filter.Matches(_rows[index]))
            {
                yield return _rows[index];
            }
        }
    }

    // The complement of its place if there is no such entity.
    private int IndexOf(ModelRowKey key)
    {
        var (low, high) = (0, _rows.Count - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = ModelRowKey.Compare(_rows[middle].Key, key);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return ~low;
    }
}
