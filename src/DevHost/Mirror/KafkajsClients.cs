using System.Globalization;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Azurite;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Mirror;

/// <summary>Runs <c>kafka-clients.cjs</c>, which creates a topic and uses it, and records what its clients see.</summary>
internal sealed class KafkajsClients : IAsyncDisposable
{
    /// <summary>The consumer's group begins with this; the topic follows.</summary>
    private const string GroupPrefix = "kafkajs-";

    private readonly KafkaHistory _history;
    private readonly ChildProcess _process;
    private volatile bool _isFlushed;
    private int _joins;

    private KafkajsClients(KafkaHistory history, ChildProcessStart start)
    {
        _history = history;
        _process = NodeJs.Start(start with { OnLine = Record });
    }

    /// <summary>How often the consumer has joined its group.</summary>
    public int Joins => Volatile.Read(ref _joins);

    private string Group => GroupPrefix + _history.Topic;

    /// <summary>Starts the clients, and waits until the topic exists.</summary>
    /// <param name="history">Names the topic, and gets the events.</param>
    /// <param name="clusters">Their gateways are the broker list, in this order. The clients log in with the first one's secret.</param>
    /// <param name="producers">The producers to run.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<KafkajsClients> StartAsync(
        KafkaHistory history,
        IReadOnlyList<LocalCluster> clusters,
        IReadOnlyList<KafkaProducer> producers,
        CancellationToken cancellationToken)
    {
        var script = Path.Combine(await AzuriteFolder.FindAsync(cancellationToken), "kafka-clients.cjs");
        var (brokers, group) = (clusters.Select(c => c.Kafka.ToString()), GroupPrefix + history.Topic);
        var options = JsonSerializer.Serialize(
            new { brokers, clusters[0].Tls?.CaFile, history.Topic, history.Partitions, group, producers }, BatonJson.Options);
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["KAFKA_PASSWORD"] = clusters[0].Secrets.ClientSecret };
        history.Expect(producers, group);
        var clients = new KafkajsClients(history, new ChildProcessStart("kafkajs", "node", [script, options], Environment: environment));
        try
        {
            await clients._process.WaitForLineAsync(l => l == "created", TwoClusters.Patience, cancellationToken);
            return clients;
        }
        catch
        {
            await clients.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the consumer has joined its group more than <paramref name="joins"/> times.</summary>
    public Task RejoinedAsync(int joins, CancellationToken cancellationToken) =>
        _history.UntilAsync("the kafkajs consumer has joined its group again", _ => Joins > joins, cancellationToken);

    /// <summary>Stops the producers once their last messages are acknowledged. The consumer goes on.</summary>
    public async Task StopProducersAsync(CancellationToken cancellationToken)
    {
        await _process.SayAsync("stop", cancellationToken);
        await _history.UntilAsync("the kafkajs producers have stopped", _ => _isFlushed, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static KafkaMessage Message(string partition, string offset, string value) =>
        new(int.Parse(partition, CultureInfo.InvariantCulture), long.Parse(offset, CultureInfo.InvariantCulture), value);

    private void Record(string line)
    {
        switch (line.Split(' '))
        {
            case ["acknowledged", var partition, var offset, var value]:
                _history.Acknowledged(Message(partition, offset, value));
                break;
            case ["consumed", var partition, var offset, var value]:
                _history.Consumed(Group, Message(partition, offset, value));
                break;
            case ["committed", var partition, var offset]:
                _history.Committed(
                    Group, int.Parse(partition, CultureInfo.InvariantCulture), long.Parse(offset, CultureInfo.InvariantCulture));
                break;
            case ["joined"]:
                Interlocked.Increment(ref _joins);
                break;
            case ["flushed"]:
                _isFlushed = true;
                break;
            case ["rejected", var value, ..]:
                _history.Interrupted(KafkaMessage.ProducerOf(value), line);
                break;
            case ["interrupted", ..]:
                _history.Interrupted(Group, line);
                break;
            case ["logged", ..]:
                _history.Logged("kafkajs", line);
                break;
            case ["failed", ..]:
                _history.Failed($"kafkajs {line}");
                break;
        }
    }
}
