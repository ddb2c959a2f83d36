using System.Diagnostics;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Mirror;

/// <summary>Collects the <see cref="KafkaEvents"/> of running clients, and waits for their progress.</summary>
internal sealed class KafkaHistory(string topic, int partitions)
{
    /// <summary>A promoted cluster skips at least twice as many offsets, and no run writes that many.</summary>
    private const long HalfGap = Core.Promotion.SmallGap.Span / 2;

    /// <summary>After a promotion a kafkajs consumer spends over a minute in its own timers, however fast the machine is.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private volatile KafkaEvents _events = new();
    private volatile bool _inOutage;
    private long _firstPromotedOffset;

    /// <summary>The topic, as Kafka clients call it.</summary>
    public string Topic => topic;

    /// <summary>How many partitions it has.</summary>
    public int Partitions => partitions;

    /// <summary>The events so far.</summary>
    public KafkaEvents Events => _events;

    /// <summary>The clock of the events.</summary>
    public TimeSpan Now => _clock.Elapsed;

    /// <summary>Adds clients that every wait includes.</summary>
    public void Expect(IEnumerable<KafkaProducer> producers, string group) =>
        Change(e => e with { Producers = e.Producers.AddRange(producers), Groups = e.Groups.Add(group) });

    /// <summary>See <see cref="KafkaEvents.Acknowledged"/>.</summary>
    public void Acknowledged(KafkaMessage message) =>
        Change(e => e with { Acknowledged = e.Acknowledged.Add(new(message.Producer, message, Now, _inOutage)) });

    /// <summary>See <see cref="KafkaEvents.Consumed"/>.</summary>
    public void Consumed(string group, KafkaMessage message) =>
        Change(e => e with { Consumed = e.Consumed.Add(new(group, message, Now, _inOutage)) });

    /// <summary>See <see cref="KafkaEvents.Committed"/>.</summary>
    public void Committed(string group, int partition, long offset) =>
        Change(e => e with { Committed = e.Committed.SetItem((group, partition), offset) });

    /// <summary>See <see cref="KafkaEvents.Interruptions"/>.</summary>
    public void Interrupted(string client, string text) =>
        Change(e => e with { Interruptions = e.Interruptions.Add(new(client, text, _inOutage)) });

    /// <summary>See <see cref="KafkaEvents.Logged"/>.</summary>
    public void Logged(string client, string text) => Change(e => e with { Logged = e.Logged.Add(new(client, text, _inOutage)) });

    /// <summary>See <see cref="KafkaEvents.Failures"/>.</summary>
    public void Failed(string text) => Change(e => e with { Failures = e.Failures.Add(text) });

    /// <summary>Call it before the primary is killed.</summary>
    public void BeginOutage()
    {
        _firstPromotedOffset = Events.Acknowledged.Max(a => a.Message.Offset) + HalfGap;
        _inOutage = true;
    }

    /// <summary>The first event of each client with a message that the promoted cluster has written.</summary>
    public IReadOnlyList<MessageEvent> FirstAfterPromotion(IEnumerable<MessageEvent> events) =>
        [.. events.Where(e => e.Message.Offset >= _firstPromotedOffset).DistinctBy(e => e.Client, StringComparer.Ordinal)];

    /// <summary>Waits until every producer has written to the promoted cluster.</summary>
    public Task ProducersResumedAsync(CancellationToken cancellationToken) => UntilAsync(
        "every producer has written to the promoted cluster",
        e => FirstAfterPromotion(e.Acknowledged).Count == e.Producers.Count,
        cancellationToken);

    /// <summary>Waits until every client works with the promoted cluster. From then on nothing may be delivered again.</summary>
    public async Task EndOutageAsync(CancellationToken cancellationToken)
    {
        await ProducersResumedAsync(cancellationToken);
        await UntilAsync(
            "every group has committed a message of the promoted cluster in each partition",
            e => e.Committed.Values.Count(offset => offset >= _firstPromotedOffset) == e.Groups.Count * partitions,
            cancellationToken);
        _inOutage = false;
    }

    /// <summary>Waits until each producer has had <paramref name="count"/> more messages acknowledged.</summary>
    public Task MoreAcknowledgedAsync(int count, CancellationToken cancellationToken)
    {
        var before = Events.Acknowledged.Count;
        return UntilAsync(
            $"each producer has written {count} more messages",
            e => e.Producers.All(p => e.Acknowledged.Skip(before).Count(a => a.Client == p.Name) >= count),
            cancellationToken);
    }

    /// <summary>Waits until every group has consumed and committed all that is acknowledged now.</summary>
    public Task CaughtUpAsync(CancellationToken cancellationToken)
    {
        var last = Events.Acknowledged.GroupBy(a => a.Message.Partition).ToDictionary(p => p.Key, p => p.Max(a => a.Message.Offset));
        return UntilAsync(
            "every group has committed what is acknowledged",
            e => e.Groups.All(group => last.All(p => e.Committed.GetValueOrDefault((group, p.Key)) > p.Value)),
            cancellationToken);
    }

    /// <summary>The longest time between two events of <paramref name="client"/> that ended after <paramref name="since"/>.</summary>
    public static TimeSpan LongestPause(IEnumerable<MessageEvent> events, string client, TimeSpan since)
    {
        var times = events.Where(e => e.Client == client).Select(e => e.At).ToList();
        return times.Zip(times.Skip(1)).Where(pair => pair.Second >= since).Max(pair => pair.Second - pair.First);
    }

    /// <summary>Waits for a condition on the events.</summary>
    /// <exception cref="InvalidOperationException">A client has ended.</exception>
    /// <exception cref="TimeoutException">It did not hold in time. The message has the clients' last errors.</exception>
    public Task UntilAsync(string what, Func<KafkaEvents, bool> holds, CancellationToken cancellationToken) => ClusterClient.UntilAsync(
        what,
        () => Events switch
        {
            { Failures: [var failure, ..] } => throw new InvalidOperationException($"A Kafka client has exited: {failure}"),
            var events => Task.FromResult(holds(events) ? null : LastErrors(events)),
        },
        Timeout,
        cancellationToken);

    private static string LastErrors(KafkaEvents events) => "The clients' last errors: "
        + string.Join("; ", events.Logged.TakeLast(5).Concat(events.Interruptions.TakeLast(5)).Select(e => e.Text));

    private void Change(Func<KafkaEvents, KafkaEvents> change)
    {
        lock (_gate)
        {
            _events = change(_events);
        }
    }
}
