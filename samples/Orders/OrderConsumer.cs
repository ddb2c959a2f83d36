using Confluent.Kafka;

namespace Orders;

public sealed class OrderConsumer(string servers, Action<string> ship, ILogger log) : BackgroundService
{
    // Consume blocks, so it gets its own thread.
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.Factory.StartNew(() => Run(stoppingToken), stoppingToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Run(CancellationToken ct)
    {
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = "shipping",
            AllowAutoCreateTopics = true,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoOffsetStore = false,
        }).Build();
        consumer.Subscribe("orders");
        while (!ct.IsCancellationRequested)
        {
            try
            {
                if (consumer.Consume(TimeSpan.FromMilliseconds(100)) is { } order)
                {
                    ship(order.Message.Value);
                    consumer.StoreOffset(order);
                }
            }
            catch (KafkaException e) when (!e.Error.IsFatal)
            {
                log.LogWarning(e, "Failed to consume orders; continuing");
            }
        }

        consumer.Close();
    }
}
