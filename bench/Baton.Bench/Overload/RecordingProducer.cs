using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using Confluent.Kafka;

namespace Baton.Bench.Overload;

internal enum ProducerKind
{
    Plain,
    Idempotent,
    Transactional,
}

/// <summary>A producer that writes to a topic's partitions in turn, and records each message's outcome.</summary>
internal sealed class RecordingProducer : IDisposable
{
    /// <summary>Well within librdkafka's own queue, so a send is never rejected.</summary>
    public const int MaxWindow = 50_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan CommitInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(10);

    private readonly IProducer<Null, byte[]> _producer;
    private readonly ConcurrentQueue<SentMessage> _sent = new();
    private readonly List<SentMessage> _transaction = [];
    private readonly byte[] _value;
    private readonly int _id;
    private int _acknowledged;
    private int _failed;

    public RecordingProducer(ClientConfig client, string topic, Shape shape, int id, ProducerKind kind, ProducerTimeouts timeouts)
    {
        Kind = kind;
        Partitions = [.. Enumerable.Range(0, shape.Partitions).Select(p => new TopicPartition(topic, p))];
        _id = id;
        _value = new byte[shape.MessageBytes];
        new Random(id).NextBytes(_value);
        var config = new ProducerConfig(client)
        {
            EnableIdempotence = kind != ProducerKind.Plain,
            TransactionalId = kind == ProducerKind.Transactional ? $"{topic}-{id}" : null,
            SocketTimeoutMs = timeouts.SocketMs,
            MessageTimeoutMs = timeouts.MessageMs,
            DeliveryReportFields = "none",
        };
        _producer = new ProducerBuilder<Null, byte[]>(config).Build();
    }

    public ProducerKind Kind { get; }

    public IReadOnlyList<TopicPartition> Partitions { get; }

    /// <summary>In the order of their sequence numbers, from 0.</summary>
    public IEnumerable<SentMessage> Sent => _sent;

    public int Acknowledged => Volatile.Read(ref _acknowledged);

    public int InFlight => _sent.Count - Acknowledged - Volatile.Read(ref _failed);

    public static (int Producer, int Sequence) Identify(ReadOnlySpan<byte> value) =>
        (BinaryPrimitives.ReadInt32LittleEndian(value), BinaryPrimitives.ReadInt32LittleEndian(value[4..]));

    public void Initialize()
    {
        if (Kind == ProducerKind.Transactional)
        {
            _producer.InitTransactions(Timeout);
        }
    }

    /// <summary>Sends with at most <paramref name="window"/> messages in flight, and then waits for the responses.</summary>
    public void Run(double messagesPerSecond, int window, Func<bool> isOver, CancellationToken ct)
    {
        var clock = Stopwatch.StartNew();
        var before = _sent.Count;
        while (!isOver())
        {
            ct.ThrowIfCancellationRequested();
            if (_transaction is [var first, ..] && (InFlight >= window || first.Latency >= CommitInterval))
            {
                Commit();
            }
            else if (InFlight < window && _sent.Count - before < clock.Elapsed.TotalSeconds * messagesPerSecond)
            {
                Send();
            }
            else
            {
                Thread.Sleep(Backoff);
            }
        }

        if (_transaction.Count > 0)
        {
            Commit();
        }

        // The audit counts what is still in flight afterwards.
        for (clock.Restart(); InFlight > 0 && clock.Elapsed < Timeout; Thread.Sleep(Backoff))
        {
            ct.ThrowIfCancellationRequested();
        }
    }

    public void Dispose() => _producer.Dispose();

    private void Send()
    {
        var sequence = _sent.Count;
        BinaryPrimitives.WriteInt32LittleEndian(_value, _id);
        BinaryPrimitives.WriteInt32LittleEndian(_value.AsSpan(4), sequence);
        var partition = Partitions[(_id + sequence) % Partitions.Count];
        var message = new SentMessage();
        _sent.Enqueue(message);
        if (Kind != ProducerKind.Transactional)
        {
            _producer.Produce(partition, new() { Value = _value }, report =>
                Complete(message, report.Error.IsError ? Outcome.Failed : Outcome.Acknowledged, report.Error));
            return;
        }

        if (_transaction.Count == 0)
        {
            _producer.BeginTransaction();
        }

        _transaction.Add(message);
        _producer.Produce(partition, new() { Value = _value });
    }

    private void Commit()
    {
        try
        {
            _producer.CommitTransaction(Timeout);
            _transaction.ForEach(message => Complete(message, Outcome.Acknowledged, error: null));
        }
        catch (KafkaTxnRequiresAbortException e)
        {
            _transaction.ForEach(message => Complete(message, Outcome.Aborted, e.Error));
            _producer.AbortTransaction(Timeout);
        }

        _transaction.Clear();
    }

    private void Complete(SentMessage message, Outcome outcome, Error? error)
    {
        message.Complete(outcome);
        if (outcome == Outcome.Acknowledged)
        {
            Interlocked.Increment(ref _acknowledged);
        }
        else if (Interlocked.Increment(ref _failed) == 1)
        {
            Console.WriteLine($"The first error of producer {_id} ({Kind}) of topic {Partitions[0].Topic}: {error}");
        }
    }
}
