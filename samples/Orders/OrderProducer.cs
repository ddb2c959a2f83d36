using Confluent.Kafka;

namespace Orders;

public sealed class OrderProducer(string servers) : IDisposable
{
    private readonly IProducer<string, string> _producer = new ProducerBuilder<string, string>(
        new ProducerConfig { BootstrapServers = servers, EnableIdempotence = true }).Build();

    public Task PlaceAsync(string customer, string item, CancellationToken ct) =>
        _producer.ProduceAsync("orders", new() { Key = customer, Value = item }, ct);

    public void Dispose() => _producer.Dispose();
}
