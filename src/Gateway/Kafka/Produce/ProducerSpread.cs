using System.Collections.Concurrent;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// Spreads idempotent librdkafka producers over <see cref="VirtualBrokers"/>. Such a producer has five requests in flight to a broker, with
/// one partition in each. No other client has that limit, and only an idempotent producer keeps its order when a leader moves.
/// <code>
/// a connection carries                                            then
/// an idempotent batch for a topic with a whole run of partitions  its Metadata responses show all brokers
/// one of a producer that has written to many small topics         the same
/// a full window for two seconds (<see cref="WindowMeter"/>)       its producer gets more ids (<see cref="GrowingProducer"/>)
/// batches for two brokers at once                                 one is rejected, so that the producer asks for Metadata
/// </code>
/// Without pacing, one broker is enough while responses are quick, so the table applies once a connection has a backlog.
/// Gateways share no state. A producer that asks on a new connection is shown one broker again. It then sends all
/// its batches there, and the last row brings it back. Every connection serves every partition, so that costs only time.
/// <para>
/// Without a backlog an unpaced cluster keeps one id. It is usually local, and further ids would name localhost, which a client may resolve
/// to an IPv6 address where nobody listens. With a backlog and only one id, librdkafka could pass a partition over until a message times
/// out, and its new epoch would then write stored batches again. An id can still lead more than six partitions: up to eleven of a topic
/// that has a remainder, and more if the producer has over 96.
/// </para>
/// </summary>
internal sealed class ProducerSpread(
    Brokers brokers, PairRouter router, TopicDirectory topics, SmallTopics smallTopics, IOptions<KafkaSettings> settings, TimeProvider time)
{
    /// <summary>Two runs, from which a large topic is split too.</summary>
    private const int ManyPartitions = 2 * VirtualBrokers.RunLength;

    /// <summary>All are forgotten at this number. A producer's next batches bring it back.</summary>
    private const int MaxProducers = 10_000;

    /// <summary>Up to this share of the limit of connections, there is room even if all producers grow at once.</summary>
    private const double MaxListenerUsage = (double)VirtualBrokers.AutomaticCount / VirtualBrokers.MaxCount;

    private readonly GrowingProducers _producers = new(time);

    /// <summary>The first partitions of each producer. No single connection shows them, once the producer is spread.</summary>
    /// <remarks>Every batch of a small producer reads it, so an entry is replaced and never changed, and reading takes no lock.</remarks>
    private readonly ConcurrentDictionary<long, string[]> _channels = new();

    /// <summary>Takes note of a batch that has arrived. True if it was rejected, and has its response.</summary>
    public bool TryRedirect(SpreadState state, PartitionQueue queue, QueuedBatch batch, KafkaCall call)
    {
        var (client, topic) = (call.Client, queue.Topic);
        if (!batch.IsIdempotent || !client.Has(Quirks.SendsOnePartitionPerRequest)
            || brokers.Known is not { IsAutomatic: true } view || router.WritesElsewhere(topic)
            || topics.Cached(topic) is not { } known || known.Find(queue.Partition) is not { } partition)
        {
            return false;
        }

        var partitions = known.Partitions.Count;
        if (!client.SeesAllBrokers && (view.Role.IsPaced || state.HasBacklog) && !settings.Value.ShowsOneBrokerTo(call.Header.ClientId))
        {
            client.SeesAllBrokers = partitions >= VirtualBrokers.RunLength || HasManyPartitions(batch.Records.ProducerId, partition);
        }

        if (!client.SeesAllBrokers)
        {
            return false;
        }

        view = router.ViewFor(view, client);
        var run = state.RunOf(known, smallTopics);
        var place = new BatchPlace(
            topic,
            queue.Partition,
            view.LeaderId(topic, queue.Partition, partitions, needsPrimary: true, run),
            VirtualBrokers.LeaderIdInWholeRuns(view.Self, VirtualBrokers.MaxCount, topic, queue.Partition, partitions, run ?? 0));
        var before = state.Take(place, batch.Response.Task, time) ?? place;
        var producer = ProducerOf(client, batch.Records.ProducerId);
        var isGrown = producer.IsGrown;
        if (!isGrown)
        {
            Measure(producer, state, place, batch, call);
        }

        // Of two batches for different brokers, one may be at the right one.
        var isMisdirected = (before.UsualId != place.UsualId && place.UsualId != view.Self.NodeId)
            || (isGrown && before.GrownId != place.GrownId && place.GrownId != place.UsualId);
        if (!isMisdirected || !queue.IsEmpty || !(isGrown ? producer.TryBeginRedirect(topic) : state.TryBeginRedirect(topic, time)))
        {
            return false;
        }

        state.ForgetRuns();
        queue.Redirect(batch, isGrown ? place.GrownId : place.UsualId);
        return true;
    }

    private GrowingProducer ProducerOf(KafkaClient client, long producerId)
    {
        if (client.Producer is not GrowingProducer producer || producer.Id != producerId)
        {
            client.Producer?.Leave();
            client.Producer = producer = _producers.Join(producerId);
        }

        return producer;
    }

    private void Measure(GrowingProducer producer, SpreadState state, BatchPlace place, QueuedBatch batch, KafkaCall call)
    {
        var window = state.Window ??= new WindowMeter(time);
        var periods = window.OnRequest(place, batch.Records.Count, batch.Records.Bytes.Length);
        call.Keep(window);
        if (periods > 0 && call.Client.Slot is not { ListenerUsage: > MaxListenerUsage })
        {
            producer.OnHeldBack(periods);
        }

        if (state.StreakSince is { } since)
        {
            producer.OnStreak(place, since);
        }
    }

    private bool HasManyPartitions(long producerId, KnownPartition partition)
    {
        if (!_channels.TryGetValue(producerId, out var channels) && _channels.Count >= MaxProducers)
        {
            _channels.Clear();
        }

        if (channels is null || ShouldAdd(channels, partition.Channel))
        {
            channels = _channels.AddOrUpdate(
                producerId,
                static (_, channel) => [channel],
                static (_, known, channel) => ShouldAdd(known, channel) ? [.. known, channel] : known,
                partition.Channel);
        }

        return channels.Length == ManyPartitions;

        static bool ShouldAdd(string[] known, string channel) => known.Length < ManyPartitions && Array.IndexOf(known, channel) < 0;
    }
}

/// <summary>What <see cref="ProducerSpread"/> keeps for one connection, whose batches arrive one at a time.</summary>
internal sealed class SpreadState
{
    /// <summary>More batches than librdkafka can still send to a partition's former leader.</summary>
    private const int MinStreak = 8;

    /// <summary>A producer that does not move loses one backoff in this time.</summary>
    public static readonly TimeSpan RedirectInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// librdkafka does not serve a broker's partitions in turn, and can pass one over for dozens of responses
    /// (rd_kafka_broker_produce_toppars). From this latency on, that comes near an application's message timeout.
    /// </summary>
    private static readonly TimeSpan BacklogLatency = TimeSpan.FromMilliseconds(500);

    /// <summary>By topic, since librdkafka refreshes only the topic that had the error.</summary>
    private readonly Dictionary<string, long> _redirectedAt = new(StringComparer.Ordinal);

    private readonly Dictionary<string, int?> _runs = new(StringComparer.Ordinal);
    private (BatchPlace Place, Task Response)? _last;
    private int _streak;
    private volatile bool _hasBacklog;

    /// <summary>Whether its last Produce request was slow, whatever it waited for: admission, storage or a secondary.</summary>
    public bool HasBacklog => _hasBacklog;

    /// <summary>Null until the connection sees all brokers.</summary>
    public WindowMeter? Window { get; set; }

    /// <summary>Since when it has carried batches for only one grown id, as a timestamp.</summary>
    public long? StreakSince { get; private set; }

    /// <summary>
    /// A small topic's run as of its first batch since the last redirect. Runs shift whenever anybody creates a small topic, and a producer
    /// that is spread by the earlier ones loses nothing.
    /// </summary>
    public int? RunOf(KnownTopic topic, SmallTopics smallTopics) =>
        _runs.GetValueOrDefault(topic.Name) ?? (_runs[topic.Name] = smallTopics.RunOf(topic));

    public void ForgetRuns() => _runs.Clear();

    /// <summary>Takes the time from a Produce request's arrival to its end. Any thread may call it.</summary>
    public void OnRequestEnded(TimeSpan latency) => _hasBacklog = latency >= BacklogLatency;

    /// <summary>
    /// Takes the next batch. Returns the place of the one before it, if that is still in flight or the connection has a backlog.
    /// Admission may start a connection's requests one at a time, although the client's window is full.
    /// </summary>
    public BatchPlace? Take(BatchPlace place, Task response, TimeProvider time)
    {
        var last = _last;
        _last = (place, response);
        _streak = last?.Place.GrownId == place.GrownId ? Math.Min(_streak + 1, MinStreak) : 1;
        StreakSince = _streak == MinStreak ? StreakSince ?? time.GetTimestamp() : null;
        return HasBacklog || last is { Response.IsCompleted: false } ? last?.Place : null;
    }

    /// <summary>False if a batch of the topic was redirected within <see cref="RedirectInterval"/>.</summary>
    public bool TryBeginRedirect(string topic, TimeProvider time)
    {
        if (_redirectedAt.TryGetValue(topic, out var at) && time.GetElapsedTime(at) < RedirectInterval)
        {
            return false;
        }

        foreach (var (expired, _) in _redirectedAt.Where(r => time.GetElapsedTime(r.Value) >= RedirectInterval))
        {
            _redirectedAt.Remove(expired);
        }

        _redirectedAt[topic] = time.GetTimestamp();
        return true;
    }
}
