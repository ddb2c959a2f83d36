using System.Globalization;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Azurite;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Chaos.Kafka;

/// <summary>Runs <c>kafka-transactions.cjs</c> on two clusters that mirror each other, and records what its clients see.</summary>
internal sealed class KafkaTransactions : IAsyncDisposable
{
    private const int Producers = 3;
    private readonly string[] _producers;
    private readonly LogFile _log;
    private readonly ChildProcess _process;
    private readonly Lock _recording = new();
    private volatile TransactionEvents _events = new();
    private volatile string? _lastError;
    private volatile bool _isFlushed;
    private int _errors;

    private KafkaTransactions(string topic, string script, LocalCluster primary, LocalCluster secondary, TimeSpan? silence)
    {
        Topic = topic;
        _producers = [.. Enumerable.Range(1, Producers).Select(n => FormattableString.Invariant($"{topic}-producer{n}"))];
        _log = new LogFile(primary.LogOf($"kafkajs-{topic}"));
        string[] brokers = [primary.Kafka.ToString(), secondary.Kafka.ToString()];
        var (group, producers, silenceMs) = ($"{topic}-consumer", _producers, silence?.TotalMilliseconds);
        var options = new { brokers, primary.Tls?.CaFile, topic, CopyTopic, SentTransaction.Partitions, group, producers, silenceMs };
        string[] arguments = [script, JsonSerializer.Serialize(options, BatonJson.Options)];
        _process = NodeJs.Start(new ChildProcessStart("kafkajs", "node", arguments, OnLine: Record));
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>The topic to which an exactly-once application copies it, partition by partition.</summary>
    public string CopyTopic => $"{Topic}-copy";

    /// <summary>What the clients have seen so far.</summary>
    public TransactionEvents Events => _events;

    /// <summary>How often a client saw an error and was replaced.</summary>
    public int Errors => Volatile.Read(ref _errors);

    /// <summary>Starts the clients, and waits until they have created the topic.</summary>
    public static Task<KafkaTransactions> StartAsync(
        string topic, LocalCluster primary, LocalCluster secondary, CancellationToken cancellationToken) =>
        StartAsync(topic, primary, secondary, silence: null, cancellationToken);

    /// <summary>The same, with clients that leave a gateway once it has not responded for <paramref name="silence"/>.</summary>
    public static async Task<KafkaTransactions> StartAsync(
        string topic, LocalCluster primary, LocalCluster secondary, TimeSpan? silence, CancellationToken cancellationToken)
    {
        var script = Path.Combine(await AzuriteFolder.FindAsync(cancellationToken), "kafka-transactions.cjs");
        var clients = new KafkaTransactions(topic, script, primary, secondary, silence);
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

    /// <summary>Waits until every producer has committed a transaction that it began after this call.</summary>
    public Task ProgressAsync(string when, CancellationToken cancellationToken)
    {
        var before = Events.Committed;
        return UntilAsync(
            $"every Kafka producer commits {when}",
            () => Events.Committed.Except(before).CountBy(t => t.Producer, StringComparer.Ordinal).Count(p => p.Value > 1) == Producers,
            cancellationToken);
    }

    /// <summary>Waits until a commit that is requested after this call is acknowledged.</summary>
    public Task NextCommitAsync(CancellationToken cancellationToken)
    {
        var requested = Events.Committing;
        return UntilAsync("a Kafka producer commits", () => !Events.Committed.IsSubsetOf(requested), cancellationToken);
    }

    /// <summary>Stops the producers after their current transactions. The consumer goes on.</summary>
    public async Task StopProducersAsync(CancellationToken cancellationToken)
    {
        await _process.SayAsync("stop", cancellationToken);
        await UntilAsync("the Kafka producers have stopped", () => _isFlushed, cancellationToken);
    }

    /// <summary>Waits until the consumer has got all of <paramref name="log"/>.</summary>
    public Task ConsumedAsync(IReadOnlyList<KafkaMessage> log, CancellationToken cancellationToken) =>
        UntilAsync("the Kafka consumer has read every committed message", () => !log.Except(Events.Consumed).Any(), cancellationToken);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _log.Dispose();
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private Task UntilAsync(string what, Func<bool> holds, CancellationToken cancellationToken) => ClusterClient.UntilAsync(
        what,
        () => _process.HasExited
            ? throw new InvalidOperationException($"The Kafka clients have exited: {_lastError}")
            : Task.FromResult(holds() ? null : $"The clients' last error: {_lastError ?? "none"}"),
        TwoClusters.Patience,
        cancellationToken);

    private void Record(string line)
    {
        _log.Write(line);
        lock (_recording)
        {
            switch (line.Split(' '))
            {
                case ["acknowledged", var partition, var offset, var value]:
                    _events = _events with { Acknowledged = _events.Acknowledged.Add(new((int)Number(partition), Number(offset), value)) };
                    break;
                case ["consumed", var partition, var offset, var value]:
                    _events = _events with { Consumed = _events.Consumed.Add(new((int)Number(partition), Number(offset), value)) };
                    break;
                case ["committing", var producer, var number]:
                    _events = _events with { Committing = _events.Committing.Add(new(producer, Number(number))) };
                    break;
                case ["committed", var producer, var number]:
                    _events = _events with { Committed = _events.Committed.Add(new(producer, Number(number))) };
                    break;
                case ["interrupted" or "failed", ..]:
                    _lastError = line;
                    Interlocked.Increment(ref _errors);
                    break;
                case ["flushed"]:
                    _isFlushed = true;
                    break;
            }
        }
    }
}
