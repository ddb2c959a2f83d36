namespace Baton.Core.Log.Fairness;

/// <summary>The bytes that each producer or topic holds of a budget. Not thread-safe. It keeps nothing of one that holds none.</summary>
/// <typeparam name="TKey">Who holds them.</typeparam>
public sealed class ByteShares<TKey>
    where TKey : notnull
{
    /// <summary>Among more holders, a fair share is simply an equal one, so that a check stays cheap.</summary>
    private const int MaxCompared = 32;

    private readonly Dictionary<TKey, long> _held = [];

    /// <summary>What all hold.</summary>
    public long Total { get; private set; }

    /// <summary>Whether <paramref name="key"/> holds anything.</summary>
    public bool Contains(TKey key) => _held.ContainsKey(key);

    /// <summary>
    /// The least budget of which <paramref name="key"/>, with so many bytes more, holds no more than a fair share: what all would hold
    /// if none had more than it (max-min fairness).
    /// </summary>
    public long BudgetFor(TKey key, long bytes)
    {
        var own = _held.GetValueOrDefault(key);
        if (_held.Count > MaxCompared)
        {
            return Math.Min(Total + bytes, (own + bytes) * (_held.Count + (own > 0 ? 0 : 1)));
        }

        var budget = bytes;
        foreach (var held in _held.Values)
        {
            budget += Math.Min(held, own + bytes);
        }

        return budget;
    }

    /// <summary><paramref name="key"/> holds so many bytes more, or fewer if negative.</summary>
    public void Add(TKey key, long bytes)
    {
        Total += bytes;
        _held.Remove(key, out var held);
        if (held + bytes > 0)
        {
            _held[key] = held + bytes;
        }
    }
}
