using System.Globalization;
using Baton.Core.Pairs.Configuration;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;

namespace Baton.DevHost.Demo;

/// <summary>
/// A producer and a consumer group that run from the attach to the end: through the loss of a, the promotion of b and the failback.
/// Nobody restarts them or tells them anything. The last chapter checks each of their messages.
/// </summary>
internal sealed class KafkaApplication(
    Narrator narrator, LocalCluster a, LocalCluster b, KafkaHistory history, KafkajsClients clients, CancellationToken cancellationToken)
    : IAsyncDisposable
{
    private const string Producer = "shop";
    private const int Partitions = 2;
    private const int SomeMessages = 20;
    private const int FindingsShown = 3;

    private TimeSpan _promotedAt;
    private IReadOnlyList<KafkaMessage> _salvageOnReturn = [];

    /// <summary>Starts the clients.</summary>
    public static async Task<KafkaApplication> StartAsync(Narrator narrator, LocalCluster a, LocalCluster b, CancellationToken ct)
    {
        var history = new KafkaHistory("payments", Partitions);
        var clients = await KafkajsClients.StartAsync(history, [a, b], [new(Producer, IsIdempotent: true)], ct);
        narrator.Say($"a kafkajs producer and consumer group use topic {history.Topic}, with the brokers {a.Kafka} and {b.Kafka}");
        return new KafkaApplication(narrator, a, b, history, clients, ct);
    }

    /// <summary>Waits until the clients are at work, and b has some of their messages and offsets.</summary>
    public async Task MirroredAsync()
    {
        await history.MoreAcknowledgedAsync(SomeMessages, cancellationToken);
        await history.CaughtUpAsync(cancellationToken);
        var (acknowledged, found) = (history.Events.Acknowledged.Select(e => e.Message).ToList(), 0);
        await ClusterClient.UntilAsync(
            "b has the Kafka messages",
            async () => (found = (await LogOf(b).ReadAsync(cancellationToken)).Intersect(acknowledged).Count()) == acknowledged.Count,
            TwoClusters.Patience,
            cancellationToken);
        narrator.Observe("Kafka messages that b has at the same offsets", acknowledged.Count, found);
    }

    /// <summary>Lets the producer write messages that b cannot get, since its nodes are down. Call it right before a is killed.</summary>
    public async Task WriteUnmirroredAsync()
    {
        await history.MoreAcknowledgedAsync(SomeMessages, cancellationToken);
        narrator.Say("a has acknowledged Kafka messages that b lacks");
        history.BeginOutage();
    }

    /// <summary>Call it right before the promotion is requested.</summary>
    public void Promoting() => _promotedAt = history.Now;

    /// <summary>Waits until the producer writes to b.</summary>
    public async Task ProducerResumedAsync()
    {
        await history.ProducersResumedAsync(cancellationToken);
        SayFirst("the Kafka producer's first write to b was acknowledged", history.Events.Acknowledged);
    }

    /// <summary>Reads what the superseded a lists as lost.</summary>
    public async Task SalvageAsync()
    {
        _salvageOnReturn = await LogOf(a).SalvageAsync(cancellationToken);
        narrator.Observe(
            $"GET /api/salvage: messages of topic {history.Topic} that only a has",
            _salvageOnReturn.Count >= SomeMessages,
            _salvageOnReturn.Count.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Makes a the primary again while the clients run.</summary>
    public async Task FailBackAsync()
    {
        narrator.Chapter("A switchover makes a the primary again, while the Kafka clients run");
        await history.EndOutageAsync(cancellationToken);
        SayFirst("the Kafka consumer got its first message from b", history.Events.Consumed);
        SayPause("the Kafka consumer's longest pause in the outage", history.Events.Consumed, history.Events.Groups[0], _promotedAt);
        var (began, joins) = (history.Now, clients.Joins);
        await Mirroring.SwitchOverAsync(b, a, cancellationToken);
        narrator.Observe("Role of a", ClusterRole.Primary, await RoleOfAsync(a));
        narrator.Observe("Role of b", ClusterRole.Secondary, await RoleOfAsync(b));
        await clients.RejoinedAsync(joins, cancellationToken);
        await history.MoreAcknowledgedAsync(SomeMessages, cancellationToken);
        SayPause("the Kafka producer's longest pause in the switchover", history.Events.Acknowledged, Producer, began);
    }

    /// <summary>Stops the producer, and compares what the clients saw with both logs and the salvage.</summary>
    public async Task CheckAsync()
    {
        narrator.Chapter("Every Kafka message is checked against both logs, read over HTTP");
        await clients.StopProducersAsync(cancellationToken);
        await history.CaughtUpAsync(cancellationToken);
        await Mirroring.EqualAsync(a, cancellationToken);
        var check = new KafkaCheck(
            history.Events,
            [await LogOf(a).ReadAsync(cancellationToken), await LogOf(b).ReadAsync(cancellationToken)],
            await LogOf(a).SalvageAsync(cancellationToken));
        narrator.Say($"{check.Events.Acknowledged.Count} messages were acknowledged, and the promotion lost {check.Lost.Count} of them");
        ObserveNone("Failed sends, and errors of the consumer outside the outage", check.Errors());
        ObserveNone("Lost messages that the salvage does not list", check.Losses());
        narrator.Observe("The salvage is the same as before the failback", check.Salvage.SequenceEqual(_salvageOnReturn));
        ObserveNone("Messages that a and b do not both have at the same offset", check.Differences());
        ObserveNone("Messages in the log twice or out of order", check.Writes());
        ObserveNone("Offsets used for two different messages", check.ReusedOffsets());
        ObserveNone("Messages not consumed, consumed out of order, or again outside the outage", check.Deliveries());
        narrator.Say($"{check.Redelivered} messages were consumed again after the promotion, since b lacked their commit");
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => clients.DisposeAsync();

    private TopicLog LogOf(LocalCluster cluster) => new(cluster, history.Topic);

    private async Task<ClusterRole> RoleOfAsync(LocalCluster cluster) =>
        (await cluster.Client.ReplicateConfigurationAsync(cancellationToken)).Role;

    private void SayFirst(string what, IEnumerable<MessageEvent> events)
    {
        var first = history.FirstAfterPromotion(events)[0];
        narrator.Say(string.Create(
            CultureInfo.InvariantCulture,
            $"{what} {(first.At - _promotedAt).TotalMilliseconds:0} ms after the promotion was requested: offset {first.Message.Offset}"));
    }

    private void SayPause(string what, IEnumerable<MessageEvent> events, string client, TimeSpan since) => narrator.Say(
        string.Create(CultureInfo.InvariantCulture, $"{what}: {KafkaHistory.LongestPause(events, client, since).TotalMilliseconds:0} ms"));

    private void ObserveNone(string what, IEnumerable<string> findings)
    {
        var all = findings.ToList();
        narrator.Observe(what, 0, all.Count);
        all.Take(FindingsShown).ToList().ForEach(narrator.Say);
    }
}
