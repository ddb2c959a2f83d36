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
            ClientId = "shipping",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoOffsetStore = false,
        }).Build();
        consumer.Subscribe("orders");
        try
        {
            while (!ct.IsCancellationRequested)
            {
                if (Next(consumer) is { } order)
                {
                    ship(order.Message.Value);
                    Store(consumer, order);
                }
            }
        }
        finally
        {
            consumer.Close();
        }
    }

    private ConsumeResult<string, string>? Next(IConsumer<string, string> consumer)
    {
        try
        {
            return consumer.Consume(TimeSpan.FromMilliseconds(100));
        }
        catch (ConsumeException e) when (!e.Error.IsFatal
            && e.Error.Code is not (ErrorCode.Local_KeyDeserialization or ErrorCode.Local_ValueDeserialization))
        {
            log.LogWarning("Waiting for orders: {Reason}", e.Error.Reason);
            return null;
        }
    }

    private void Store(IConsumer<string, string> consumer, ConsumeResult<string, string> order)
    {
        try
        {
            consumer.StoreOffset(order);
        }
        catch (KafkaException e) when (e.Error.Code == ErrorCode.Local_State)
        {
            log.LogWarning("A rebalance took the partition, so {Order} will be repeated", order.TopicPartitionOffset);
        }
    }
}
