using Baton.Core.Promotion.Witness;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Kafka;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>Clients of Confluent.Kafka while a pair with a witness loses each region. The output has what each application saw.</summary>
[Collection(nameof(RunsAlone))]
public sealed class WitnessClientsTests(MirroredPair pair, ITestOutputHelper output) : IClassFixture<MirroredPair>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-witness-").FullName;

    [Fact, Tier(Tier.Nightly)]
    public async Task Idempotent_and_transactional_clients_see_no_error_and_stay_exact_through_the_loss_of_each_region()
    {
        var (a, b) = (pair.Primary, pair.Secondary);
        await using var witness = await LocalWitness.StartAsync(_folder, default);
        await Mirroring.SetWitnessAsync(a, b, witness.Configuration(WitnessConfiguration.MinDelayMs), default);
        var connection = Clients.LogIn(
            new ClientConfig { BootstrapServers = $"{b.Kafka},{a.Kafka}" }, SaslMechanism.ScramSha256, "confluent", a.Secrets.ClientSecret);
        var history = new KafkaHistory("idempotent", partitions: 2);
        using var admin = new AdminClientBuilder(connection).SetLogHandler((_, _) => { }).Build();
        await admin.CreateTopicsAsync([new() { Name = history.Topic, NumPartitions = history.Partitions }]);
        await using var application = new ConfluentApplication(history, [b, a]);
        await using var bank = await Bank.StartAsync("bank", connection, output, callTimeoutSeconds: 60);
        await ProgressAsync("the start");

        bank.Log("killing the secondary");
        await b.KillEverythingAsync();
        await ProgressAsync("the loss of the secondary");
        await Mirroring.RestartAsync(b, default);
        await Mirroring.ProtectedAsync(a, b, default);

        bank.Log("killing the primary");
        history.BeginOutage();
        await a.KillEverythingAsync();
        await history.ProducersResumedAsync(default);
        bank.Log("the producers have resumed");
        await history.EndOutageAsync(default);
        await ProgressAsync("the loss of the primary");
        await Mirroring.RestartAsync(a, default);
        await Mirroring.ProtectedAsync(b, a, default);
        await ProgressAsync("the return of the former primary");

        await application.StopProducersAsync();
        await history.CaughtUpAsync(default);
        await bank.AuditAsync(isLossless: true);
        await Mirroring.EqualAsync(b, default);
        var logs = await Task.WhenAll(new[] { b, a }.Select(cluster => new TopicLog(cluster, history.Topic).ReadAsync(default)));
        Assert.Empty(new KafkaCheck(history.Events, logs, Salvage: []).Findings);
        Assert.Empty(history.Events.Interruptions);
        Assert.DoesNotContain(bank.Errors, e => e.Application == ConfluentTeller.Name);

        async Task ProgressAsync(string after)
        {
            await history.MoreAcknowledgedAsync(20, default);
            await history.CaughtUpAsync(default);
            await bank.ProgressAsync(after);
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
