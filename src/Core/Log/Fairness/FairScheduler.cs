using System.Diagnostics.CodeAnalysis;

namespace Baton.Core.Log.Fairness;

/// <summary>
/// Gives each flow the same bytes, and keeps the order within a flow (fair queueing; Demers, Keshav and Shenker, 1989). Items leave in the
/// order in which they would end if all flows were served at once. So a small item overtakes the backlog of other flows, and a large one
/// does not starve. It is not thread-safe, and keeps nothing of a flow without items.
/// </summary>
/// <typeparam name="T">An item.</typeparam>
public sealed class FairScheduler<T>
{
    private readonly PriorityQueue<Entry, (long Finish, long Arrival)> _entries = new();
    private readonly Dictionary<long, (long Finish, int Count)> _flows = [];

    /// <summary>The bytes that a flow would have had by now, had it never been idle.</summary>
    private long _served;
    private long _arrivals;

    /// <summary>The items that wait.</summary>
    public int Count => _entries.Count;

    /// <summary>Adds an item behind the others of its flow.</summary>
    public void Enqueue(T item, long flow, int bytes)
    {
        var (previous, count) = _flows.GetValueOrDefault(flow);
        var finish = Math.Max(previous, _served) + bytes;
        _flows[flow] = (finish, count + 1);
        _entries.Enqueue(new Entry(item, flow, bytes), (finish, _arrivals++));
    }

    /// <summary>The item that is next.</summary>
    public bool TryPeek([MaybeNullWhen(false)] out T item)
    {
        var exists = _entries.TryPeek(out var entry, out _);
        item = entry.Item;
        return exists;
    }

    /// <summary>Takes the item that is next.</summary>
    /// <exception cref="InvalidOperationException">There is none.</exception>
    public T Dequeue()
    {
        var entry = _entries.Dequeue();
        _served += Math.Max(1, entry.Bytes / _flows.Count);
        Leave(entry.Flow);
        return entry.Item;
    }

    /// <summary>Drops an item that was enqueued with these arguments, if it still waits. It takes linear time.</summary>
    public void Remove(T item, long flow, int bytes)
    {
        if (_entries.Remove(new Entry(item, flow, bytes), out _, out _))
        {
            Leave(flow);
        }
    }

    private void Leave(long flow)
    {
        if (_flows.Remove(flow, out var state) && state.Count > 1)
        {
            _flows[flow] = (state.Finish, state.Count - 1);
        }
    }

    private readonly record struct Entry(T Item, long Flow, int Bytes);
}
