using System.Text;
using Baton.Testing;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Xunit;
using Message = Confluent.Kafka.Message<byte[], byte[]>;

namespace Orders.Tests;

public sealed class RetryTests(RetryTests.Cluster cluster) : IClassFixture<RetryTests.Cluster>, IDisposable
{
    private readonly string _topic = $"orders-{Guid.NewGuid():N}";
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(2));

    private readonly IProducer<byte[], byte[]> _producer =
        new ProducerBuilder<byte[], byte[]>(new ProducerConfig { BootstrapServers = cluster.Servers, EnableIdempotence = true }).Build();

    private string DeadLetters => $"{_topic}.dead-letter";

    [Fact]
    public async Task A_transient_failure_is_retried_before_the_next_message_and_leaves_no_dead_letter()
    {
        await CreateTopicsAsync();
        await ProduceAsync("tea", "milk");
        var failures = 0;

        var attempts = await ConsumeUntilAsync(_topic, "milk", item => item == "tea" && ++failures <= 3);

        Assert.Equal(["tea", "tea", "tea", "tea", "milk"], attempts);
        Assert.Equal(0, CountDeadLetters());
        Assert.Equal(2, CommittedOffset());
    }

    [Fact]
    public async Task A_poison_message_becomes_a_dead_letter_with_its_bytes_and_headers_and_later_messages_follow_in_order()
    {
        await CreateTopicsAsync();
        var poison = new Message { Key = [0xFF, 0x00], Value = [0xC3, 0x28, 0x00], Headers = new() { { "trace", [0xFE, 0x01] } } };
        var text = Text(poison.Value);
        await ProduceAsync("tea");
        await _producer.ProduceAsync(_topic, poison, _timeout.Token);
        await ProduceAsync("milk", "sugar");

        var attempts = await ConsumeUntilAsync(_topic, "sugar", item => item == text);

        Assert.Equal(["tea", text, text, text, text, "milk", "sugar"], attempts);
        Assert.Equal(4, CommittedOffset());
        Assert.Equal(1, CountDeadLetters());
        var letter = FirstDeadLetter();
        Assert.Equal(poison.Key, letter.Key);
        Assert.Equal(poison.Value, letter.Value);
        Assert.Equal(poison.Headers.GetLastBytes("trace"), letter.Headers.GetLastBytes("trace"));
        Assert.Equal(
            [$"source.topic={_topic}", "source.partition=0", "source.offset=1", "error=InvalidDataException: Out of stock"],
            letter.Headers.Skip(1).Select(header => $"{header.Key}={Text(header.GetValueBytes())}"));
    }

    [Fact]
    public async Task A_consumer_of_the_dead_letter_topic_replays_the_dead_letters()
    {
        await CreateTopicsAsync();
        await ProduceAsync("poison", "tea");
        await ConsumeUntilAsync(_topic, "tea", item => item == "poison");

        var attempts = await ConsumeUntilAsync(DeadLetters, "poison", _ => false);

        Assert.Equal(["poison"], attempts);
    }

    [Fact]
    public async Task A_failed_dead_letter_write_leaves_the_offset_uncommitted_and_a_restart_sees_the_message_again()
    {
        await CreateTopicsAsync(maxDeadLetterBytes: 100);
        await ProduceAsync("tea", "poison", "milk");

        var failure = await Assert.ThrowsAsync<ProduceException<byte[], byte[]>>(
            () => ConsumeUntilAsync(_topic, "milk", item => item == "poison"));

        Assert.Equal(ErrorCode.MsgSizeTooLarge, failure.Error.Code);
        Assert.Equal(1, CommittedOffset());
        var afterRestart = await ConsumeUntilAsync(_topic, "milk", _ => false);
        Assert.Equal(["poison", "milk"], afterRestart);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task A_shutdown_during_an_attempt_neither_commits_the_message_nor_makes_it_a_dead_letter(int attempt)
    {
        await CreateTopicsAsync();
        await ProduceAsync("tea", "milk");
        using var shutdown = CancellationTokenSource.CreateLinkedTokenSource(_timeout.Token);
        var failures = 0;

        await RunUntilCancelledAsync(_topic, HandleAsync, shutdown.Token);

        _producer.Flush(_timeout.Token);
        Assert.Equal(attempt, failures);
        Assert.Equal(1, CommittedOffset());
        Assert.Equal(0, CountDeadLetters());

        async Task HandleAsync(Message message, CancellationToken ct)
        {
            if (Text(message.Value) == "tea")
            {
                return;
            }

            failures++;
            if (failures == attempt)
            {
                await shutdown.CancelAsync();
            }

            // An HttpClient throws this at a shutdown, and also at its own timeout.
            throw new TaskCanceledException();
        }
    }

    public void Dispose()
    {
        _producer.Dispose();
        _timeout.Dispose();
    }

    private static string Text(byte[] bytes) => Encoding.UTF8.GetString(bytes);

    /// <summary>Runs the consumer until it has handled <paramref name="last"/>, and returns the item of each attempt.</summary>
    private async Task<List<string>> ConsumeUntilAsync(string topic, string last, Func<string, bool> fails)
    {
        using var shutdown = CancellationTokenSource.CreateLinkedTokenSource(_timeout.Token);
        List<string> attempts = [];
        await RunUntilCancelledAsync(topic, HandleAsync, shutdown.Token);
        return attempts;

        Task HandleAsync(Message message, CancellationToken ct)
        {
            var item = Text(message.Value);
            attempts.Add(item);
            if (fails(item))
            {
                throw new InvalidDataException("Out of stock");
            }

            return item == last ? shutdown.CancelAsync() : Task.CompletedTask;
        }
    }

    private async Task RunUntilCancelledAsync(string topic, Func<Message, CancellationToken, Task> handle, CancellationToken ct)
    {
        var consumer = new RetryingConsumer(Config(topic), _producer, handle) { FirstBackoffMs = 1 };
        try
        {
            await Task.Run(() => consumer.RunAsync(topic, ct), ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            Assert.False(_timeout.IsCancellationRequested, "The test timed out.");
        }
    }

    private async Task CreateTopicsAsync(int maxDeadLetterBytes = 1_000_000)
    {
        using var admin = new DependentAdminClientBuilder(_producer.Handle).Build();
        Dictionary<string, string> limit = new(StringComparer.Ordinal) { ["max.message.bytes"] = $"{maxDeadLetterBytes}" };
        TopicSpecification source = new() { Name = _topic, NumPartitions = 1 };
        TopicSpecification deadLetters = new() { Name = DeadLetters, NumPartitions = 1, Configs = limit };
        await admin.CreateTopicsAsync([source, deadLetters]);
    }

    private async Task ProduceAsync(params string[] items)
    {
        foreach (var item in items)
        {
            var message = new Message { Value = Encoding.UTF8.GetBytes(item) };
            await _producer.ProduceAsync(_topic, message, _timeout.Token);
        }
    }

    private long CommittedOffset()
    {
        using var reader = NewReader();
        var offsets = reader.Committed([new TopicPartition(_topic, 0)], TimeSpan.FromMinutes(1));
        return offsets[0].Offset.Value;
    }

    private long CountDeadLetters()
    {
        using var reader = NewReader();
        var offsets = reader.QueryWatermarkOffsets(new TopicPartition(DeadLetters, 0), TimeSpan.FromMinutes(1));
        return offsets.High.Value;
    }

    private Message FirstDeadLetter()
    {
        using var reader = NewReader();
        reader.Assign(new TopicPartitionOffset(DeadLetters, 0, Offset.Beginning));
        return reader.Consume(_timeout.Token).Message;
    }

    private IConsumer<byte[], byte[]> NewReader()
    {
        var config = Config(_topic);
        config.EnableAutoCommit = false;
        return new ConsumerBuilder<byte[], byte[]>(config).Build();
    }

    private ConsumerConfig Config(string group) =>
        new() { BootstrapServers = cluster.Servers, GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest };

    /// <summary>One cluster for all tests of the class. Each has its own topics and group.</summary>
    public sealed class Cluster : IAsyncLifetime
    {
        private BatonCluster? _baton;

        public string Servers => _baton!.BootstrapServers;

        public async ValueTask InitializeAsync() => _baton = await BatonCluster.StartAsync(new BatonOptions { Nodes = 1 });

        public async ValueTask DisposeAsync()
        {
            if (_baton is not null)
            {
                await _baton.DisposeAsync();
            }
        }
    }
}
