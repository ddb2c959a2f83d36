using Baton.DevHost.Tests.EndToEnd;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>A transactional producer of Confluent.Kafka. After each commit it aborts a transaction, which no reader may get.</summary>
internal sealed class TransactionalWriter : IWriter
{
    /// <summary>The writer's name in the messages of aborted transactions.</summary>
    public const string Aborted = "aborted";

    private const int MessagesPerCommit = 30;

    private readonly KafkaLoad _load;
    private readonly IProducer<string, string> _producer;
    private int _written;

    public TransactionalWriter(KafkaLoad load, string servers)
    {
        _load = load;
        var config = new ProducerConfig { BootstrapServers = servers, TransactionalId = load.Topic, TransactionTimeoutMs = 300_000 };
        _producer = new ProducerBuilder<string, string>(Clients.Trust(config, load.CaFile))
            .SetErrorHandler((_, e) => load.Report("the transactional producer", e))
            .Build();
        _producer.InitTransactions(OneCluster.Patience);
        _producer.BeginTransaction();
    }

    public string Name => "transactional";

    public void Write(string text)
    {
        try
        {
            Produce(text);
            if (++_written % MessagesPerCommit == 0)
            {
                _producer.CommitTransaction(OneCluster.Patience);
                _producer.BeginTransaction();
                Produce($"{Aborted}:{_written}");

                // An abort drops what has not been sent yet.
                _producer.Flush(OneCluster.Patience);
                _producer.AbortTransaction(OneCluster.Patience);
                _producer.BeginTransaction();
            }
        }
        catch (KafkaException e)
        {
            _load.Errors.Enqueue($"the transaction of {text}: {e.Error}");
            throw;
        }
    }

    public Task FlushAsync() => Task.Run(() => _producer.CommitTransaction(OneCluster.Patience));

    public async ValueTask DisposeAsync() => await Task.Run(_producer.Dispose);

    private void Produce(string text) => _producer.Produce(_load.Topic, new() { Key = text, Value = text });
}
