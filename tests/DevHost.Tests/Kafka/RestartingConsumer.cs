using System.Collections.Concurrent;
using System.Text.Json;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>
/// Confluent.Kafka as MassTransit and CAP run it. It commits each message, and at any error it is replaced without leaving its group.
/// </summary>
internal sealed class RestartingConsumer : IAsyncDisposable
{
    private readonly Task _reading;
    private volatile bool _isOver;
    private volatile int _keepAlives;

    public RestartingConsumer(string servers, string topic)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = topic,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            SessionTimeoutMs = 10_000,
            StatisticsIntervalMs = 200,
        };
        _reading = Task.Factory.StartNew(() => Run(config, topic), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>The error behind each restart.</summary>
    public ConcurrentQueue<string> Restarts { get; } = [];

    /// <summary>The values of the messages that it has committed.</summary>
    public ConcurrentQueue<string> Committed { get; } = [];

    /// <summary>The most that one of its connections has had.</summary>
    public int KeepAlives => _keepAlives;

    /// <summary>In librdkafka's statistics, a keepalive counts as a response to no request.</summary>
    /// <remarks>While the client bootstraps again, two brokers have one name, which a <c>JsonNode</c> would reject.</remarks>
    public static int KeepAlivesOf(string statistics) => JsonElement.Parse(statistics).GetProperty("brokers").EnumerateObject()
        .Select(broker => broker.Value.GetProperty("rxcorriderrs").GetInt32())
        .DefaultIfEmpty()
        .Max();

    public async ValueTask DisposeAsync()
    {
        _isOver = true;
        await _reading;
    }

    private void Run(ConsumerConfig config, string topic)
    {
        while (!_isOver)
        {
            Error? error = null;
            using var consumer = new ConsumerBuilder<Ignore, string>(config)
                .SetErrorHandler((_, e) => error ??= e)
                .SetLogHandler((_, _) => { })
                .SetStatisticsHandler((_, json) => _keepAlives = KeepAlivesOf(json))
                .Build();
            consumer.Subscribe(topic);
            while (!_isOver && error is null)
            {
                ReadOne(consumer);
            }

            if (error is not null)
            {
                Restarts.Enqueue($"{error}");
            }
        }
    }

    private void ReadOne(IConsumer<Ignore, string> consumer)
    {
        try
        {
            if (consumer.Consume(TimeSpan.FromMilliseconds(200)) is { } message)
            {
                consumer.Commit(message);
                Committed.Enqueue(message.Message.Value);
            }
        }
        catch (KafkaException e) when (!e.Error.IsFatal)
        {
            // A commit fails in a rebalance. The frameworks go on, and restart only at what the error handler hears.
        }
    }
}
