using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;

namespace Baton.Core.Log.Fairness;

/// <summary>What writes cost: CPU follows their batches, and storage their bytes.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct WriteCost(long Batches, long Bytes);

/// <summary>Decides which waiting write starts next. It is not thread-safe, and keeps nothing of a topic without writes.</summary>
/// <remarks>
/// <code>
/// in flight, in batches or in bytes   who is admitted
/// less than the budget                the topics in turn; within a topic small writes overtake large ones, but not for ever
/// up to twice the budget              only topics that hold less than a sixteenth of it
/// more                                nobody
/// </code>
/// So a light topic does not wait for a heavy one, even if that one's writes hang. A write may exceed what is free, so any size gets in.
/// </remarks>
/// <typeparam name="T">A write.</typeparam>
[SuppressMessage("Naming", "CA1711", Justification = "It is a queue.")]
public sealed class AdmissionQueue<T>(WriteCost budget)
{
    private const double LightShare = 1.0 / 16;

    /// <summary>The rest of the reserve is for light topics.</summary>
    private const double MaxLightProducerLoad = 1.5;

    /// <summary>Room for all that this queue admits, and for all that another one with the same budget does.</summary>
    private const int MaxAdoptedLoad = 4;

    private readonly Dictionary<string, Topic> _topics = new(StringComparer.Ordinal);

    /// <summary>The topics with waiting writes, in the order in which they are served.</summary>
    private readonly LinkedList<Topic> _rotation = [];
    private long _lastId;

    /// <summary>What was admitted, and not yet released.</summary>
    public WriteCost InFlight { get; private set; }

    /// <summary>Queues a write of at least one batch, and returns its id for <see cref="Withdraw"/>.</summary>
    public long Enqueue(T write, string topic, WriteCost cost)
    {
        var state = _topics.GetValueOrDefault(topic) ?? (_topics[topic] = new Topic());
        if (state.Waiting.Count == 0)
        {
            _rotation.AddLast(state);
        }

        state.Waiting.Enqueue((write, cost), ++_lastId, WeightOf(cost));
        return _lastId;
    }

    /// <summary>Takes the next write that may start. It is in flight until <see cref="Release"/>.</summary>
    public bool TryAdmit([MaybeNullWhen(false)] out T write)
    {
        // At most 32 topics are not light, so the search is short.
        var load = ShareOf(InFlight);
        var next = load < 2 ? _rotation.First : null;
        while (next is not null && load >= 1 && ShareOf(next.Value.InFlight) >= LightShare)
        {
            next = next.Next;
        }

        if (next is null)
        {
            write = default;
            return false;
        }

        (write, var cost) = next.Value.Waiting.Dequeue();
        Count(next.Value, cost.Batches, cost.Bytes);
        _rotation.Remove(next);
        if (next.Value.Waiting.Count > 0)
        {
            _rotation.AddLast(next);
        }

        return true;
    }

    /// <summary>Counts a write that another queue has admitted as in flight here; false if there is no room for it.</summary>
    public bool TryAdopt(string topic, WriteCost cost)
    {
        if (ShareOf(InFlight) >= MaxAdoptedLoad)
        {
            return false;
        }

        Count(_topics.GetValueOrDefault(topic) ?? (_topics[topic] = new Topic()), cost.Batches, cost.Bytes);
        return true;
    }

    /// <summary>
    /// Admits a write out of turn while only bytes are short, if its producer holds less than half a fair share. A connection has one
    /// waiting write at a time, so beside a bulk load of the same topic it would send only one whenever a large one ends.
    /// </summary>
    public bool TryAdmitLight(string topic, WriteCost cost, ByteShares<long> producers, long producer)
    {
        ArgumentNullException.ThrowIfNull(producers);
        return InFlight.Batches < budget.Batches && InFlight.Bytes >= budget.Bytes && ShareOf(InFlight) < MaxLightProducerLoad
            && 2 * producers.BudgetFor(producer, cost.Bytes) < budget.Bytes && TryAdopt(topic, cost);
    }

    /// <summary>An admitted write has ended.</summary>
    public void Release(string topic, WriteCost cost)
    {
        Count(_topics[topic], -cost.Batches, -cost.Bytes);
        ForgetIfIdle(topic);
    }

    /// <summary>Drops a write that still waits.</summary>
    public void Withdraw(T write, string topic, WriteCost cost, long id)
    {
        var state = _topics[topic];
        state.Waiting.Remove((write, cost), id, WeightOf(cost));
        if (state.Waiting.Count == 0)
        {
            _rotation.Remove(state);
        }

        ForgetIfIdle(topic);
    }

    private double ShareOf(WriteCost cost) => Math.Max((double)cost.Batches / budget.Batches, (double)cost.Bytes / budget.Bytes);

    private int WeightOf(WriteCost cost) => (int)Math.Clamp(ShareOf(cost) * 1e8, 1, int.MaxValue);

    private void Count(Topic topic, long batches, long bytes)
    {
        topic.InFlight = new WriteCost(topic.InFlight.Batches + batches, topic.InFlight.Bytes + bytes);
        InFlight = new WriteCost(InFlight.Batches + batches, InFlight.Bytes + bytes);
    }

    private void ForgetIfIdle(string topic)
    {
        if (_topics[topic] is { InFlight.Batches: 0, Waiting.Count: 0 })
        {
            _topics.Remove(topic);
        }
    }

    private sealed class Topic
    {
        public FairScheduler<(T Write, WriteCost Cost)> Waiting { get; } = new();

        public WriteCost InFlight { get; set; }
    }
}
