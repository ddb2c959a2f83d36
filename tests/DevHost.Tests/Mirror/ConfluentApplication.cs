using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>Two producers and a group consumer of Confluent.Kafka, with default settings but for the brokers and the login.</summary>
internal sealed class ConfluentApplication : IAsyncDisposable
{
    /// <summary>Names what its clients tell their error handlers.</summary>
    public const string Name = "confluent";

    private const int MaxMessages = 30_000;
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(20);
    private static readonly KafkaProducer[] Producers = [new("confluent-idempotent", true), new("confluent-plain", false)];

    private readonly KafkaHistory _history;
    private readonly IReadOnlyList<LocalCluster> _clusters;
    private readonly Task _producing;
    private readonly Task _consuming;
    private volatile bool _stopsProducing;
    private volatile bool _isOver;
    private int _revocations;

    public ConfluentApplication(KafkaHistory history, IReadOnlyList<LocalCluster> clusters)
    {
        (_history, _clusters) = (history, clusters);
        history.Expect(Producers, Group);
        _producing = Task.WhenAll(Producers.Select(ProduceAsync));
        _consuming = Task.Factory.StartNew(Consume, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>How often the consumer has had to give up its partitions.</summary>
    public int Revocations => Volatile.Read(ref _revocations);

    private string Group => $"{Name}-{_history.Topic}";

    /// <summary>Stops the producers once all their messages are acknowledged.</summary>
    public Task StopProducersAsync()
    {
        _stopsProducing = true;
        return _history.UntilAsync("the Confluent producers have stopped", _ => _producing.IsCompleted, CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        (_stopsProducing, _isOver) = (true, true);
        await Task.WhenAll(_producing, _consuming);
    }

    private ClientConfig Connection() => new()
    {
        BootstrapServers = string.Join(',', _clusters.Select(c => c.Kafka)),
        SecurityProtocol = SecurityProtocol.SaslPlaintext,
        SaslMechanism = SaslMechanism.ScramSha256,
        SaslUsername = Name,
        SaslPassword = _clusters[0].Secrets.ClientSecret,
    };

    private async Task ProduceAsync(KafkaProducer who)
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig(Connection()) { EnableIdempotence = who.IsIdempotent })
            .SetErrorHandler((_, error) => Report(error)).SetLogHandler((_, _) => { }).Build();
        using var pace = new PeriodicTimer(Pace);
        for (var number = 0; number < MaxMessages && !_stopsProducing && await pace.WaitForNextTickAsync(); number++)
        {
            var message = new Message<Null, string> { Value = $"{who.Name}:{number}" };
            producer.Produce(new TopicPartition(_history.Topic, number % _history.Partitions), message, Report);
        }

        while (!_isOver && producer.Flush(TimeSpan.Zero) > 0)
        {
            await pace.WaitForNextTickAsync();
        }
    }

    private void Consume()
    {
        var config = new ConsumerConfig(Connection()) { GroupId = Group, AutoOffsetReset = AutoOffsetReset.Earliest };
        using var consumer = new ConsumerBuilder<Ignore, string>(config)
            .SetErrorHandler((_, error) => Report(error))
            .SetLogHandler((_, _) => { })
            .SetOffsetsCommittedHandler((_, committed) => Report(committed))
            .SetPartitionsRevokedHandler((_, _) => { Interlocked.Increment(ref _revocations); })
            .Build();
        consumer.Subscribe(_history.Topic);
        while (!_isOver)
        {
            try
            {
                if (consumer.Consume(TimeSpan.FromMilliseconds(200)) is { } read)
                {
                    _history.Consumed(Group, new KafkaMessage(read.Partition, read.Offset, read.Message.Value));
                }
            }
            catch (ConsumeException e)
            {
                _history.Interrupted(Group, e.Error.ToString());
            }
        }
    }

    private void Report(DeliveryReport<Null, string> report)
    {
        if (report.Error.IsError)
        {
            _history.Interrupted(KafkaMessage.ProducerOf(report.Message.Value), $"{report.Message.Value}: {report.Error}");
        }
        else
        {
            _history.Acknowledged(new KafkaMessage(report.Partition, report.Offset, report.Message.Value));
        }
    }

    private void Report(CommittedOffsets committed)
    {
        if (committed.Error.IsError)
        {
            _history.Logged(Name, $"commit: {committed.Error}");
            return;
        }

        foreach (var offset in committed.Offsets.Where(o => !o.Error.IsError && !o.Offset.IsSpecial))
        {
            _history.Committed(Group, offset.Partition, offset.Offset);
        }
    }

    private void Report(Error error)
    {
        if (error.IsFatal)
        {
            _history.Failed($"{Name}: {error}");
        }
        else
        {
            _history.Logged(Name, error.ToString());
        }
    }
}
