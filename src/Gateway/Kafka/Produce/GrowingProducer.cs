using Baton.Gateway.Kafka.Connections;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// Decides whether one producer gets more than the usual broker ids. It asks any gateway for Metadata, so each must come to the same
/// result from the connections that it has.
/// <code>
/// state     shows more ids   begins when                                                   ends
/// usual     no               the producer connects
/// offered   yes              a connection is one period short of being held back           after a few seconds
/// grown     yes, redirects   a connection is held back, or the producer uses further ids   with its last connection
/// paused    no               redirects do not last                                         at the same time on all gateways
/// </code>
/// The offer comes first, so that the other gateways show the ids by the time that one redirects.
/// </summary>
internal sealed class GrowingProducer(long id, GrowingProducers table, TimeProvider time) : IGrowingProducer
{
    /// <summary>For one topic within <see cref="RedirectsCountFor"/>.</summary>
    public const int MaxRedirects = 6;

    /// <summary>Time for a producer to move, at the highest latency at which it grows.</summary>
    public static readonly TimeSpan RedirectInterval = TimeSpan.FromSeconds(2);

    /// <summary>A pause ends at a multiple of this on the clock. Otherwise gateways could pause each other in turn for ever.</summary>
    public static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan RedirectsCountFor = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan OfferLasts = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();

    /// <summary>The latest for each grown id.</summary>
    private readonly Dictionary<int, Streak> _streaks = [];

    /// <summary>By topic, since librdkafka refreshes only the topic that had the error.</summary>
    private readonly Dictionary<string, (long First, long Last, int Count)> _redirects = new(StringComparer.Ordinal);

    private (State State, long Since, TimeSpan Lasts) _state = (State.Usual, 0, TimeSpan.Zero);

    private enum State
    {
        Usual,
        Offered,
        Grown,
        Paused,
    }

    public long Id => id;

    public bool SeesMoreIds => Current is State.Offered or State.Grown;

    public bool IsGrown => Current == State.Grown;

    private State Current
    {
        get
        {
            lock (_lock)
            {
                return time.GetElapsedTime(_state.Since) < _state.Lasts ? _state.State : State.Usual;
            }
        }
    }

    public void Leave() => table.Leave(id);

    /// <summary>Takes the result of a connection's <see cref="WindowMeter"/>.</summary>
    public void OnHeldBack(int periods)
    {
        lock (_lock)
        {
            if (Current is State.Grown or State.Paused)
            {
                return;
            }

            if (periods == WindowMeter.MaxPeriods)
            {
                Enter(State.Grown, TimeSpan.MaxValue);
            }
            else if (periods == WindowMeter.MaxPeriods - 1)
            {
                Enter(State.Offered, OfferLasts);
            }
        }
    }

    /// <summary>
    /// A connection has carried batches for only one grown id from <paramref name="since"/> until now. A producer has one connection for
    /// each id. So two such connections at once for parts of one usual id show that another gateway has given it more ids.
    /// </summary>
    public void OnStreak(BatchPlace place, long since)
    {
        lock (_lock)
        {
            if (Current is State.Grown or State.Paused)
            {
                return;
            }

            var streak = _streaks[place.GrownId] = new Streak(place, since, time.GetTimestamp());
            if (SiblingOf(streak) is { } sibling && (sibling.Place.Topic == place.Topic || IsAnotherIdSplit(streak)))
            {
                Enter(State.Grown, TimeSpan.MaxValue);
            }
        }
    }

    /// <summary>False if the topic was just redirected on any connection, or too often.</summary>
    public bool TryBeginRedirect(string topic)
    {
        lock (_lock)
        {
            if (!IsGrown || (_redirects.TryGetValue(topic, out var last) && time.GetElapsedTime(last.Last) < RedirectInterval))
            {
                return false;
            }

            foreach (var (expired, _) in _redirects.Where(r => time.GetElapsedTime(r.Value.First) >= RedirectsCountFor))
            {
                _redirects.Remove(expired);
            }

            var now = time.GetTimestamp();
            var (first, _, count) = _redirects.GetValueOrDefault(topic, (now, now, 0));
            if (count == MaxRedirects)
            {
                Enter(State.Paused, LongestPause - TimeSpan.FromTicks(time.GetUtcNow().UtcTicks % LongestPause.Ticks));
                _redirects.Clear();
                return false;
            }

            _redirects[topic] = (first, now, count + 1);
            return true;
        }
    }

    private void Enter(State state, TimeSpan lasts) => _state = (state, time.GetTimestamp(), lasts);

    // One split between two topics proves nothing: one of them may not have been spread yet, and still be at the first broker.
    private bool IsAnotherIdSplit(Streak streak) => _streaks.Values.Any(
        other => other.Place.UsualId != streak.Place.UsualId && SiblingOf(other) is { } sibling
            && other.Overlaps(streak) && sibling.Overlaps(streak));

    private Streak? SiblingOf(Streak streak)
    {
        foreach (var other in _streaks.Values)
        {
            if (other.Place.UsualId == streak.Place.UsualId && other.Place.GrownId != streak.Place.GrownId && other.Overlaps(streak))
            {
                return other;
            }
        }

        return null;
    }

    private readonly record struct Streak(BatchPlace Place, long Since, long Until)
    {
        public bool Overlaps(Streak other) => Since < other.Until && other.Since < Until;
    }
}

/// <summary>The spread producers that have a connection to this gateway. The limit of connections bounds them.</summary>
internal sealed class GrowingProducers(TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, (GrowingProducer Producer, int Connections)> _producers = [];

    /// <summary>Adds a connection, which must later leave.</summary>
    public GrowingProducer Join(long id)
    {
        lock (_lock)
        {
            var (producer, connections) = _producers.TryGetValue(id, out var known) ? known : (new GrowingProducer(id, this, time), 0);
            _producers[id] = (producer, connections + 1);
            return producer;
        }
    }

    public void Leave(long id)
    {
        lock (_lock)
        {
            if (_producers.Remove(id, out var known) && known.Connections > 1)
            {
                _producers[id] = (known.Producer, known.Connections - 1);
            }
        }
    }
}
