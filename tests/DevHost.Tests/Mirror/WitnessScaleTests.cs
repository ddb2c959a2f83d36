using System.Diagnostics;
using Baton.Core.Promotion.Witness;
using Baton.DevHost.Mirror;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>A pair with a witness and 1,000 partitions. The output has the times.</summary>
[Collection(nameof(RunsAlone))]
public sealed class WitnessScaleTests(PacedPair pair, ITestOutputHelper output) : IClassFixture<PacedPair>, IDisposable
{
    private const int Partitions = 1_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-witness-").FullName;

    [Fact, Tier(Tier.Nightly)]
    public async Task A_secondary_that_missed_writes_and_a_deletion_is_listed_again_and_then_promotes_itself_with_every_record()
    {
        var (a, b, clock) = (pair.Primary, pair.Secondary, Stopwatch.StartNew());
        await using var witness = await LocalWitness.StartAsync(_folder, default);
        await Mirroring.SetWitnessAsync(a, b, witness.Configuration(WitnessConfiguration.DefaultDelayMs), default);
        var connection = Clients.LogIn(
            new ClientConfig { BootstrapServers = $"{b.Kafka},{a.Kafka}" }, SaslMechanism.ScramSha256, "wide", a.Secrets.ClientSecret);
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig(connection) { EnableIdempotence = true })
            .SetLogHandler((_, _) => { }).Build();
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await admin.CreateTopicsAsync(
            [new() { Name = "wide", NumPartitions = Partitions }], new() { RequestTimeout = TimeSpan.FromMinutes(2) });
        await WriteAsync("first");
        await Mirroring.ProtectedAsync(a, b, default);

        await b.KillEverythingAsync();
        clock.Restart();
        var alone = await WriteAsync("alone");
        await admin.DeleteRecordsAsync(alone.Take(100).Select(r => r.TopicPartitionOffset), new DeleteRecordsOptions());
        clock.Restart();
        await Mirroring.RestartAsync(b, default);
        await Mirroring.ProtectedAsync(a, b, default);
        output.WriteLine($"{clock.Elapsed.TotalSeconds:0.0} s: the secondary is listed again");

        await a.KillEverythingAsync();
        clock.Restart();
        await WriteAsync("promoted");

        using var consumer = new ConsumerBuilder<Ignore, string>(new ConsumerConfig(connection) { GroupId = "audit" })
            .SetLogHandler((_, _) => { }).Build();
        consumer.Assign(alone.Select(r => r.TopicPartitionOffset));
        var read = Enumerable.Range(0, 2 * Partitions)
            .Select(_ => consumer.Consume(TimeSpan.FromMinutes(1)) ?? throw new TimeoutException());
        Every.Item(read.GroupBy(r => r.Partition), records => Assert.Equal(["alone", "promoted"], records.Select(r => r.Message.Value)));

        async Task<DeliveryResult<Null, string>[]> WriteAsync(string value)
        {
            var results = await Task.WhenAll(
                Enumerable.Range(0, Partitions).Select(p => producer.ProduceAsync(new TopicPartition("wide", p), new() { Value = value })));
            output.WriteLine($"{clock.Elapsed.TotalSeconds:0.0} s: every partition has acknowledged '{value}'");
            return results;
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
