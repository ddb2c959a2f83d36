using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>Producers and a group of both libraries on one new topic. Their broker list names the secondary first.</summary>
internal sealed class RunningClients(
    MirroredPair pair, ITestOutputHelper output, KafkaHistory history, KafkajsClients kafkajs, ConfluentApplication confluent)
    : IAsyncDisposable
{
    private static readonly KafkaProducer[] KafkajsProducers = [new("kafkajs-idempotent", true), new("kafkajs-plain", false)];

    public KafkaHistory History => history;

    public KafkajsClients Kafkajs => kafkajs;

    public ConfluentApplication Confluent => confluent;

    public static async Task<RunningClients> StartAsync(
        MirroredPair pair, ITestOutputHelper output, string topic, params KafkaProducer[] moreOfKafkajs)
    {
        var history = new KafkaHistory(topic, partitions: 2);
        LocalCluster[] brokers = [pair.Secondary, pair.Primary];
        var kafkajs = await KafkajsClients.StartAsync(history, brokers, [.. KafkajsProducers, .. moreOfKafkajs], CancellationToken.None);
        return new RunningClients(pair, output, history, kafkajs, new ConfluentApplication(history, brokers));
    }

    /// <summary>Waits until every producer has written more, and every group has consumed and committed that.</summary>
    public async Task ProgressAsync()
    {
        await history.MoreAcknowledgedAsync(20, CancellationToken.None);
        await history.CaughtUpAsync(CancellationToken.None);
    }

    /// <summary>Switches over, and waits until all clients work with the new primary.</summary>
    public async Task SwitchOverAsync()
    {
        var (began, joins) = (history.Now, kafkajs.Joins);
        await pair.SwitchOverAsync();
        await kafkajs.RejoinedAsync(joins, CancellationToken.None);
        await ProgressAsync();
        var events = history.Events;
        foreach (var client in events.Producers.Select(p => p.Name).Concat(events.Groups))
        {
            var pause = KafkaHistory.LongestPause(events.Acknowledged.Concat(events.Consumed), client, began);
            output.WriteLine($"switchover: {client} paused for {pause.TotalMilliseconds:0} ms");
        }
    }

    /// <summary>SIGKILL to all processes of the primary.</summary>
    public Task KillPrimaryAsync()
    {
        history.BeginOutage();
        return pair.Primary.KillEverythingAsync();
    }

    /// <summary>Promotes the secondary, and waits until all clients work with it. The old primary stays down until then.</summary>
    public async Task PromoteAsync()
    {
        var requested = history.Now;
        await pair.PromoteAsync();
        output.WriteLine($"promotion: applied after {(history.Now - requested).TotalMilliseconds:0} ms");
        await history.EndOutageAsync(CancellationToken.None);
        foreach (var first in history.FirstAfterPromotion(history.Events.Acknowledged.Concat(history.Events.Consumed)))
        {
            output.WriteLine($"promotion: {first.Client} resumed after {(first.At - requested).TotalMilliseconds:0} ms");
        }

        output.WriteLine($"promotion: the last group committed after {(history.Now - requested).TotalMilliseconds:0} ms");
    }

    /// <summary>Stops the producers, and reads both logs and the secondary's salvage once the groups and the secondary have all.</summary>
    public async Task<KafkaCheck> FinishAsync()
    {
        await Task.WhenAll(kafkajs.StopProducersAsync(CancellationToken.None), confluent.StopProducersAsync());
        await history.CaughtUpAsync(CancellationToken.None);
        await Mirroring.EqualAsync(pair.Primary, CancellationToken.None);
        var (primary, secondary) = (new TopicLog(pair.Primary, history.Topic), new TopicLog(pair.Secondary, history.Topic));
        var check = new KafkaCheck(
            history.Events,
            [await primary.ReadAsync(CancellationToken.None), await secondary.ReadAsync(CancellationToken.None)],
            await secondary.SalvageAsync(CancellationToken.None));
        output.WriteLine(
            $"{check.Events.Acknowledged.Count} acknowledged, {check.Lost.Count} lost, {check.Salvage.Count} in the salvage, "
            + $"{check.Logs[0].Count} in the log, {check.Redelivered} redelivered");
        return check;
    }

    public async ValueTask DisposeAsync()
    {
        await confluent.DisposeAsync();
        await kafkajs.DisposeAsync();
        var errors = history.Events.Interruptions.Concat(history.Events.Logged);
        foreach (var (error, count) in errors.CountBy(e => e with { Text = string.Concat(e.Text.Where(c => !char.IsDigit(c))) }))
        {
            output.WriteLine($"{count} times, {(error.InOutage ? "in" : "outside")} the outage: {error.Client}: {error.Text}");
        }
    }
}
