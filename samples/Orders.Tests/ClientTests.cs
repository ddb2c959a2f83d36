using System.Collections.Concurrent;
using System.Threading.Channels;
using Baton.Testing;
using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

// Two clusters at once would starve each other on a small machine.
[assembly: Parallelization(Mode = ParallelMode.None)]

namespace Orders.Tests;

public sealed class ClientTests
{
    [Fact]
    public async Task A_consumer_waits_for_its_topic_and_skips_no_order_when_its_handler_fails()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(4));
        var ct = timeout.Token;
        await using var baton = await BatonCluster.StartAsync(new BatonOptions { Nodes = 1 }, ct);
        var shipped = Channel.CreateUnbounded<string>();
        var log = new RecordedLog();
        using var producer = new OrderProducer(baton.BootstrapServers);
        using var failing = new OrderConsumer(baton.BootstrapServers, ShipAllButMilk, log);
        await failing.StartAsync(ct);
        await log.HasLine.Task.WaitAsync(ct);
        string[] items = ["tea", "milk", "sugar"];
        foreach (var item in items)
        {
            await producer.PlaceAsync("alice", item, ct);
        }

        await Assert.ThrowsAsync<KafkaException>(() => failing.ExecuteTask!.WaitAsync(ct));
        using var restarted = new OrderConsumer(baton.BootstrapServers, item => shipped.Writer.TryWrite(item), log);
        await restarted.StartAsync(ct);

        Assert.Equal(items, await shipped.Reader.ReadAllAsync(ct).Take(items.Length).ToArrayAsync(ct));
        Assert.All(log.Exceptions, Assert.Null);
        await restarted.StopAsync(ct);

        // The error of a handler that produces.
        void ShipAllButMilk(string item) =>
            shipped.Writer.TryWrite(item == "milk" ? throw new KafkaException(ErrorCode.Local_MsgTimedOut) : item);
    }

    [Fact]
    public void The_client_library_accepts_the_production_settings()
    {
        // Without an address the clients connect nowhere.
        var production = new Production("shipping", new ConfigurationBuilder().AddCommandLine(["Kafka:Password=secret"]).Build());

        using var producer = new ProducerBuilder<string, string>(production.Producer()).Build();
        using var transactional = new ProducerBuilder<string, string>(production.TransactionalProducer("0")).Build();
        using var consumer = new ConsumerBuilder<string, string>(production.Consumer()).Build();

        Assert.All<IClient>([producer, transactional, consumer], c => Assert.StartsWith("shipping#", c.Name, StringComparison.Ordinal));
    }

    private sealed class RecordedLog : ILogger
    {
        public TaskCompletionSource HasLine { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<Exception?> Exceptions { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            Exceptions.Enqueue(exception);
            HasLine.TrySetResult();
        }
    }
}
