using Confluent.Kafka;

var config = new ProducerConfig { BootstrapServers = "127.0.0.1:9092", EnableIdempotence = true };
using var producer = new ProducerBuilder<Null, string>(config).Build();
var sent = await producer.ProduceAsync("greetings", new() { Value = "hello" });
Console.WriteLine($"Stored at offset {sent.Offset}");
