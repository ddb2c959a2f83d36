namespace Baton.Core.Log.Channels;

/// <summary>A dictionary in the order of its last writes, with one object per entry. Not thread-safe.</summary>
internal sealed class RecencyTable<TKey, TValue>
    where TKey : struct
    where TValue : struct
{
    private const int SmallCapacity = 64;

    private readonly Dictionary<TKey, LinkedListNode<(TKey Key, TValue Value)>> _byKey = [];
    private readonly LinkedList<(TKey Key, TValue Value)> _oldestFirst = [];

    public int Count => _byKey.Count;

    public IEnumerable<(TKey Key, TValue Value)> OldestFirst => _oldestFirst;

    public TValue? Find(TKey key) => _byKey.TryGetValue(key, out var node) ? node.Value.Value : null;

    /// <summary>Sets an entry, and makes it the newest.</summary>
    public void Put(TKey key, TValue value)
    {
        if (_byKey.TryGetValue(key, out var node))
        {
            node.Value = (key, value);
            _oldestFirst.Remove(node);
            _oldestFirst.AddLast(node);
        }
        else
        {
            _byKey[key] = _oldestFirst.AddLast((key, value));
        }
    }

    /// <summary>Replaces each value, or removes it where <paramref name="change"/> returns null. The order stays.</summary>
    public void Rewrite(Func<TValue, TValue?> change)
    {
        foreach (var node in _byKey.Values)
        {
            if (change(node.Value.Value) is { } value)
            {
                node.ValueRef.Value = value;
            }
            else
            {
                Remove(node);
            }
        }
    }

    /// <summary>Removes the entries before the first that is not due, except the pinned ones.</summary>
    public void RemoveOldest(Func<TValue, bool> isDue, Func<TKey, bool> isPinned, Action<TKey, TValue>? removed = null)
    {
        for (var next = _oldestFirst.First; next is { } node && isDue(node.Value.Value);)
        {
            next = node.Next;
            if (!isPinned(node.Value.Key))
            {
                Remove(node);
                removed?.Invoke(node.Value.Key, node.Value.Value);
            }
        }

        if (_byKey.Capacity > SmallCapacity + (4 * Count))
        {
            _byKey.TrimExcess();
        }
    }

    private void Remove(LinkedListNode<(TKey Key, TValue Value)> node)
    {
        _byKey.Remove(node.Value.Key);
        _oldestFirst.Remove(node);
    }
}
