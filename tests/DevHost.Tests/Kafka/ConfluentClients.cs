using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>A producer of Confluent.Kafka.</summary>
internal sealed class ConfluentWriter(KafkaLoad load, string servers, bool isIdempotent, int lingerMs = 5) : IWriter
{
    // On a busy machine a failover may take longer than the client waits by default. One that is not idempotent would then write twice,
    // with any broker.
    private readonly IProducer<string, string> _producer = new ProducerBuilder<string, string>(Clients.Trust(
            new ProducerConfig
            {
                BootstrapServers = servers,
                EnableIdempotence = isIdempotent,
                SocketTimeoutMs = 300_000,
                LingerMs = lingerMs,
            },
            load.CaFile))
        .SetErrorHandler((_, e) => load.Report("Confluent's producer", e))
        .Build();

    public string Name => isIdempotent ? "idempotent" : "plain";

    public void Write(string text) => _producer.Produce(load.Topic, new Message<string, string> { Key = text, Value = text }, report =>
    {
        if (report.Error.IsError)
        {
            load.Errors.Enqueue($"delivery of {text}: {report.Error}");
        }
    });

    public Task FlushAsync() => Task.Run(() => _producer.Flush());

    public async ValueTask DisposeAsync() => await Task.Run(_producer.Dispose);
}

/// <summary>A consumer of Confluent.Kafka in a group, which commits as it reads. It goes without a word.</summary>
internal sealed class ConfluentMember : IAsyncDisposable
{
    private const int CommitEvery = 20;

    private readonly KafkaLoad _load;
    private readonly GroupReader _reader;
    private readonly Task _reading;
    private volatile bool _isOver;

    public ConfluentMember(KafkaLoad load, GroupReader reader, string servers, Action<ConsumerConfig>? configure = null)
    {
        (_load, _reader) = (load, reader);
        var config = new ConsumerConfig { BootstrapServers = servers, GroupId = reader.Group, AutoOffsetReset = AutoOffsetReset.Earliest };
        configure?.Invoke(config);
        _reading = Task.Factory.StartNew(() => Read(config), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>It has a share, which may be empty, and has not been told to give it back.</summary>
    public bool HasShare { get; private set; }

    public async ValueTask DisposeAsync()
    {
        _isOver = true;
        await _reading;
    }

    private void Read(ConsumerConfig config)
    {
        using var consumer = new ConsumerBuilder<Ignore, string>(Clients.Trust(config, _load.CaFile))
            .SetErrorHandler((_, e) => _load.Report("Confluent's consumer", e))
            .SetPartitionsAssignedHandler((_, partitions) => Own(partitions))
            .SetPartitionsRevokedHandler((_, _) => GiveBack())
            .Build();
        consumer.Subscribe(_load.Topic);
        while (!_isOver)
        {
            try
            {
                if (consumer.Consume(TimeSpan.FromMilliseconds(200)) is { } message)
                {
                    _reader.Read(message.Partition, message.Message.Value);
                    if (config.EnableAutoCommit == false && message.Offset % CommitEvery == 0)
                    {
                        consumer.Commit(message);
                    }
                }
            }
            catch (KafkaException e)
            {
                _load.Errors.Enqueue($"Confluent's consumer: {e.Error}");
            }
        }

        GiveBack();
    }

    private void Own(List<TopicPartition> partitions)
    {
        _reader.Joined();
        foreach (var partition in partitions.Where(p => !_reader.Owners.TryAdd(p.Partition, this)))
        {
            _load.Errors.Enqueue($"{partition} is read by two");
        }

        HasShare = true;
    }

    private void GiveBack()
    {
        HasShare = false;
        foreach (var owned in _reader.Owners.Where(o => o.Value == this))
        {
            _reader.Owners.TryRemove(owned);
        }
    }
}
