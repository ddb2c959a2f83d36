using System.Globalization;
using Baton.Core.Http.Messages;
using Baton.DevHost.Chaos;
using Baton.DevHost.Chaos.Clients;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;

namespace Baton.DevHost.Demo;

/// <summary>The first chapters: a leader is killed under clients that repeat nothing, and its channel is given back to it by a planned move. The clients notice a pause and no error.</summary>
internal sealed class LostLeader(Narrator narrator, LocalCluster a, int nodes, CancellationToken cancellationToken)
{
    private static readonly KafkaProducer Producer = new("orders", IsIdempotent: false, KeepsRetrying: false);

    private string Channel => a.Channels[0];

    /// <summary>Tells it.</summary>
    public async Task TellAsync()
    {
        narrator.Chapter("Clients write to a through its gateway, and their leader is killed");
        await using var load = ClientLoad.Start(a, new ClientLoadOptions { Name = "demo", LongestPauseMs = 20 }, cancellationToken);
        await load.MoreAsync(20, TwoClusters.Patience, cancellationToken);
        var history = new KafkaHistory("demo.Orders", partitions: nodes);
        await using var kafka = await KafkajsClients.StartAsync(history, [a], [Producer], cancellationToken);
        await history.UntilAsync("the Kafka consumer has a message", e => e.Consumed.Count > 0, cancellationToken);
        var before = await ChannelAsync();
        narrator.Say(
            string.Create(
                CultureInfo.InvariantCulture,
                $"gateway {a.Gateway}: writers, transactions and readers on each channel, each with one request in flight and no retries"));
        narrator.Say($"{a.Kafka}, the same gateway: an ordinary kafkajs producer and consumer");
        narrator.Say(string.Create(CultureInfo.InvariantCulture, $"{Channel} is led by {before.Leader} at term {before.Term}"));
        await KillAsync(load, before);
        await MoveBackAsync(load, before);
        await load.FinishAsync(TwoClusters.Patience);
        var findings = await load.FindingsAsync(cancellationToken);
        narrator.Observe("Errors that clients saw", 0, load.Recorder.Errors.Count);
        narrator.Observe(
            $"Lost, duplicated or reordered, of {load.Recorder.Messages.Count} acknowledged writes "
            + $"and {load.Recorder.Transactions.Count} transactions",
            0,
            findings.Count - load.Recorder.Errors.Count);
        findings.Take(5).ToList().ForEach(narrator.Say);
        await kafka.StopProducersAsync(cancellationToken);
        await CheckKafkaAsync(history);
    }

    // Within one cluster the clients do not even log a retry.
    private async Task CheckKafkaAsync(KafkaHistory history)
    {
        await history.CaughtUpAsync(cancellationToken);
        var (events, log) = (history.Events, await new TopicLog(a, history.Topic).ReadAsync(cancellationToken));
        List<string> findings = [.. events.Logged.Select(e => e.Text), .. new KafkaCheck(events, [log], Salvage: []).Findings];
        var inOrder = log.GroupBy(m => m.Partition).All(p => p.SequenceEqual(p.OrderBy(m => m.Number)));
        findings.AddRange(inOrder ? [] : ["the log is not in the producer's order"]);
        narrator.Observe(
            $"Kafka client errors, and lost, duplicated or reordered messages, of {events.Acknowledged.Count}",
            0,
            findings.Count);
        var pause = KafkaHistory.LongestPause(events.Acknowledged, Producer.Name, TimeSpan.Zero);
        narrator.Say(
            string.Create(CultureInfo.InvariantCulture, $"the Kafka producer's longest wait: {pause.TotalMilliseconds:0} ms"));
        findings.Take(5).ToList().ForEach(narrator.Say);
    }

    private async Task KillAsync(ClientLoad load, ChannelView before)
    {
        var killed = DateTimeOffset.UtcNow;
        await a.KillNodeAsync(a.NodeIndex(before.Leader!));
        narrator.Say($"SIGKILL to {before.Leader}");
        var next = await load.Acknowledgements.FirstAboveAsync(Channel, before.Term).WaitAsync(TwoClusters.Patience, cancellationToken);
        narrator.Say(string.Create(CultureInfo.InvariantCulture, $"the next write on {Channel} was acknowledged {(next.At - killed).TotalMilliseconds:0} ms after the SIGKILL, at term {next.Term}"));
        await load.MoreAsync(5, TwoClusters.Patience, cancellationToken);
        narrator.Say(
            string.Create(
                CultureInfo.InvariantCulture,
                $"the longest wait of any client for a response: {load.Acknowledgements.LongestGap(killed).Gap.TotalMilliseconds:0} ms"));
        var after = await ChannelAsync();
        narrator.Observe($"{Channel} is led by another node, at the next term", $"term {before.Term + 1}", after.Leader != before.Leader ? $"term {after.Term}" : $"still {after.Leader}");
        TimelineView? entry = null;
        await ClusterClient.UntilAsync(
            "the failover is on the timeline",
            async () => (entry = (await a.Client.TimelineAsync(50, cancellationToken)).FirstOrDefault(e => e.Summary.StartsWith($"Node {before.Leader} is gone", StringComparison.Ordinal))) is not null,
            TwoClusters.Patience,
            cancellationToken);
        narrator.Say($"GET /api/timeline: {entry!.Summary}");
        narrator.Say($"   {string.Join(", ", entry.Steps?.Select(s => string.Create(CultureInfo.InvariantCulture, $"{s.Name} {s.ElapsedMs:0} ms")) ?? [])}");
    }

    private async Task MoveBackAsync(ClientLoad load, ChannelView before)
    {
        narrator.Chapter("The node is back, and a planned move returns its channel while clients keep writing");
        await a.StartNodeAsync(a.NodeIndex(before.Leader!), cancellationToken);
        await a.Client.WaitForNodesAsync(nodes, TwoClusters.Patience, cancellationToken);
        var asked = DateTimeOffset.UtcNow;
        await new PlannedMove(narrator, a.Client, TwoClusters.Patience).RunAsync(Channel, before.Leader!, cancellationToken);
        await load.MoreAsync(5, TwoClusters.Patience, cancellationToken);
        narrator.Observe($"{Channel} is led by", before.Leader, (await ChannelAsync()).Leader);
        narrator.Say(
            string.Create(
                CultureInfo.InvariantCulture,
                $"the longest wait of any client for a response: {load.Acknowledgements.LongestGap(asked).Gap.TotalMilliseconds:0} ms"));
    }

    private async Task<ChannelView> ChannelAsync() => (await a.Client.TopologyAsync(cancellationToken)).Channels.Single(c => c.Name == Channel);
}
