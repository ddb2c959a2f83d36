using Baton.DevHost.Mirror;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>Running clients of Confluent.Kafka and kafkajs while their clusters change roles. The output has the times.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ClientsFollowTests(PacedPair pair, ITestOutputHelper output) : IClassFixture<PacedPair>
{
    [Fact, Tier(Tier.Nightly)]
    public async Task Clients_follow_a_switchover_without_error_loss_or_duplicate_and_resume_after_a_forced_promotion()
    {
        await using var clients = await RunningClients.StartAsync(pair, output, "follow");
        await clients.ProgressAsync();

        await clients.SwitchOverAsync();
        AssertConfluentNoticedNothing(clients);

        await clients.KillPrimaryAsync();
        await clients.PromoteAsync();
        await pair.ReattachAsync();

        AssertNoFindings(await clients.FinishAsync());
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Clients_follow_one_switchover_after_another()
    {
        await using var clients = await RunningClients.StartAsync(pair, output, "back-and-forth");
        await clients.ProgressAsync();

        for (var i = 0; i < 4; i++)
        {
            await clients.SwitchOverAsync();
        }

        var check = await clients.FinishAsync();
        AssertNoFindings(check);
        Assert.Empty(check.Lost);
        AssertConfluentNoticedNothing(clients);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Clients_resume_after_an_outage_that_outlasts_their_sessions_and_the_default_retries_of_kafkajs()
    {
        var impatient = new KafkaProducer("kafkajs-default", IsIdempotent: false, KeepsRetrying: false);
        await using var clients = await RunningClients.StartAsync(pair, output, "long-outage", impatient);
        await clients.ProgressAsync();

        await clients.KillPrimaryAsync();
        await clients.History.UntilAsync(
            "a send with default retries has failed, and the Confluent consumer has lost its partitions",
            e => e.Interruptions.Any(i => i.Client == impatient.Name) && clients.Confluent.Revocations > 0,
            CancellationToken.None);
        await clients.PromoteAsync();
        await pair.ReattachAsync();

        AssertNoFindings(await clients.FinishAsync());
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task With_RPO_0_killing_the_whole_primary_under_load_loses_no_acknowledged_message()
    {
        await pair.SetMaxLagAsync(0);
        await using var clients = await RunningClients.StartAsync(pair, output, "rpo-0");
        await clients.ProgressAsync();

        await clients.KillPrimaryAsync();
        await clients.PromoteAsync();
        await pair.ReattachAsync();

        var check = await clients.FinishAsync();
        Assert.Empty(check.Lost);
        AssertNoFindings(check);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task With_RPO_0_writes_stop_while_the_secondary_is_gone_and_go_on_without_the_bound()
    {
        await pair.SetMaxLagAsync(0);
        await using var clients = await RunningClients.StartAsync(pair, output, "secondary-gone");
        await clients.ProgressAsync();

        // What the secondary had confirmed is acknowledged while the first write waits in vain.
        clients.History.BeginOutage();
        await pair.Secondary.KillEverythingAsync();
        Assert.Equal(503, await pair.Primary.AppendOnceAsync());
        var acknowledged = clients.History.Events.Acknowledged.Count;
        Assert.Equal(503, await pair.Primary.AppendOnceAsync());
        Assert.Equal(acknowledged, clients.History.Events.Acknowledged.Count);

        await pair.SetMaxLagAsync(null);
        Assert.Equal(200, await pair.Primary.AppendOnceAsync());
        await clients.ProgressAsync();

        await Mirroring.RestartAsync(pair.Secondary, CancellationToken.None);
        var check = await clients.FinishAsync();
        AssertNoFindings(check);
        Assert.Empty(check.Lost);
    }

    private static void AssertNoFindings(KafkaCheck check) =>
        Assert.True(check.Findings.Count == 0, $"{check.Findings.Count} findings:\n{string.Join('\n', check.Findings.Take(20))}");

    // librdkafka closes its coordinator connection to move it. If that interrupts a login, it tells the error handler and connects again.
    private static void AssertConfluentNoticedNothing(RunningClients clients)
    {
        var reported = clients.History.Events.Logged.Where(e => e.Client == ConfluentApplication.Name);
        foreach (var e in reported)
        {
            Assert.Matches("^GroupCoordinator.*Broker transport failure", e.Text);
        }

        Assert.Equal(0, clients.Confluent.Revocations);
    }
}
