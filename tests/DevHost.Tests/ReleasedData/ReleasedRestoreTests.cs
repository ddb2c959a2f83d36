using Baton.DevHost.Clusters;
using Baton.ReleasedData;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// A restore that was running goes on from its release's history in Durable's task hub, which the tests in virtual time lack.
/// tests/ReleasedData/README.md describes the data.
/// </summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Nightly)]
public sealed class ReleasedRestoreTests
{
    [Theory]
    [InlineData("54813cd6", 21_443, "ledger", "records of ledger at the time before the mistakes")]
    [InlineData("a4d97aa0", 21_448, "ledger", "earlier records of ledger-0")]
    [InlineData("06424340", 21_443, "events", "earlier records of events-0")]
    public async Task A_running_restore_replaces_its_topic(string release, int firstPort, string topic, string recordsFact)
    {
        var pair = new KilledPair(release, firstPort);
        try
        {
            await pair.InitializeAsync();

            await RestoringPair.UntilSucceededAsync(pair.A, pair.Fact<string>("running restore"));

            Assert.Equal(pair.Fact<List<KafkaRecord>>(recordsFact), await KafkaPair.ReadAsync(pair.A, new(topic, 0)));
        }
        finally
        {
            await pair.DisposeAsync();
        }
    }

    private sealed class KilledPair(string release, int firstPort) : ReleasedPair(release, firstPort + 4)
    {
        protected override Task<LocalCluster[]> StartAsync(LocalMachine machine) => RestoringPair.StartPairAsync(machine, firstPort);
    }
}
