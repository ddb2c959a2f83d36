using System.Collections.Concurrent;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Metadata;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// Spreads idempotent librdkafka producers over <see cref="VirtualBrokers"/>. Such a producer has five requests in flight to a broker, with
/// one partition in each. No other client has that limit, and only an idempotent producer keeps its order when a leader moves.
/// <code>
/// a connection carries                                            then
/// an idempotent batch for a topic with a whole run of partitions  its Metadata responses show all brokers
/// one of a producer that has written to many small topics         the same
/// such batches for two brokers at once                            one is rejected, so that the producer asks for Metadata
/// </code>
/// Gateways share no state. A producer that asks on a new connection, or at an older gateway, is shown one broker again. It then sends all
/// its batches there, and the last row brings it back. Every connection serves every partition, so that costs only time.
/// </summary>
internal sealed class ProducerSpread(
    Brokers brokers, TopicDirectory topics, SmallTopics smallTopics, IOptions<KafkaSettings> settings, TimeProvider time)
{
    /// <summary>Two runs, from which a large topic is split too.</summary>
    private const int ManyPartitions = 2 * VirtualBrokers.RunLength;

    /// <summary>All are forgotten at this number. A producer's next batches bring it back.</summary>
    private const int MaxProducers = 10_000;

    /// <summary>The first partitions of each producer. No single connection shows them, once the producer is spread.</summary>
    /// <remarks>Every batch of a small producer reads it, so an entry is replaced and never changed, and reading takes no lock.</remarks>
    private readonly ConcurrentDictionary<long, string[]> _channels = new();

    /// <summary>Takes note of a batch that has arrived. True if it was rejected, and has its response.</summary>
    public bool TryRedirect(SpreadState state, PartitionQueue queue, QueuedBatch batch, KafkaCall call)
    {
        var (client, topic) = (call.Client, queue.Topic);
        if (!batch.IsIdempotent || !client.Has(Quirks.SendsOnePartitionPerRequest)
            || brokers.Known is not { IsAutomatic: true } view || view.IsCopy(topic)
            || topics.Cached(topic) is not { } known || known.Find(queue.Partition) is not { } partition)
        {
            return false;
        }

        var partitions = known.Partitions.Count;
        if (!client.SeesAllBrokers && !settings.Value.ShowsOneBrokerTo(call.Header.ClientId))
        {
            client.SeesAllBrokers = partitions >= VirtualBrokers.RunLength || HasManyPartitions(batch.Records.ProducerId, partition);
        }

        if (!client.SeesAllBrokers)
        {
            return false;
        }

        var leaderId = view.LeaderId(topic, queue.Partition, partitions, needsPrimary: true, state.RunOf(known, smallTopics));
        var isMisdirected = state.MixesBrokers(leaderId, batch.Response.Task) && leaderId != view.Self.NodeId;
        if (!isMisdirected || !queue.IsEmpty || !state.TryBeginRedirect(topic, time))
        {
            return false;
        }

        queue.Redirect(batch, leaderId);
        return true;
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
    /// <summary>A producer that does not move, because an older gateway responds to it, loses one backoff in this time.</summary>
    public static readonly TimeSpan RedirectInterval = TimeSpan.FromSeconds(10);

    /// <summary>By topic, since librdkafka refreshes only the topic that had the error.</summary>
    private readonly Dictionary<string, long> _redirectedAt = new(StringComparer.Ordinal);

    private readonly Dictionary<string, int?> _runs = new(StringComparer.Ordinal);
    private (int LeaderId, Task Response)? _last;

    /// <summary>
    /// A small topic's run as of its first batch since the last redirect. Runs shift whenever anybody creates a small topic, and a producer
    /// that is spread by the earlier ones loses nothing.
    /// </summary>
    public int? RunOf(KnownTopic topic, SmallTopics smallTopics) =>
        _runs.GetValueOrDefault(topic.Name) ?? (_runs[topic.Name] = smallTopics.RunOf(topic));

    /// <summary>Takes the next batch. True if the one before it is for another broker, and still in flight.</summary>
    public bool MixesBrokers(int leaderId, Task response)
    {
        var mixes = _last is { Response.IsCompleted: false } last && last.LeaderId != leaderId;
        _last = (leaderId, response);
        return mixes;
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

        _runs.Clear();
        _redirectedAt[topic] = time.GetTimestamp();
        return true;
    }
}
