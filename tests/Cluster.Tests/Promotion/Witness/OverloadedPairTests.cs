using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Core.Promotion.Witness;

namespace Baton.Cluster.Tests.Promotion.Witness;

public sealed class OverloadedPairTests
{
    private const int Partitions = 6;
    private const int LinkBytesPerSecond = 1_500_000;
    private const string Fetch = "POST /mirror/fetch";

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_works_through_a_backlog_stays_listed() => WitnessedPair.ProtectedAsync(async pair =>
    {
        var producers = await ConnectAsync(pair);
        var before = await pair.Blob.GetPropertiesAsync();
        await MirrorTap.InterceptAsync(pair.A.Nodes[0], ResponseFaults.Trickle(pair.A.Nodes[0].Process, LinkBytesPerSecond));

        await BackfillAsync(producers, batches: 4);

        Assert.Equal(before.Value.ETag, (await pair.Blob.GetPropertiesAsync()).Value.ETag);
    });

    [Fact]
    public Task A_secondary_that_fetches_the_same_backlog_again_and_again_is_unlisted() => WitnessedPair.ProtectedAsync(async pair =>
    {
        var producers = await ConnectAsync(pair);
        await MirrorTap.InterceptAsync(pair.A.Nodes[0], (http, next) =>
        {
            pair.Cluster.Clock.Schedule(TimeSpan.FromMilliseconds(200), http.Abort);
            return ResponseFaults.CaptureAsync(http, next);
        });

        await BackfillAsync(producers, batches: 1);

        Assert.Equal(WitnessPhase.Alone, await WitnessedPair.PhaseAsync(pair.A));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_is_slow_without_a_backlog_is_unlisted() => WitnessedPair.ProtectedAsync(async pair =>
    {
        var producers = await ConnectAsync(pair);
        pair.B.Storage.Delay = request => TimeSpan.FromSeconds(StorageService.IsAppend(request) ? 2 : 0);

        await BackfillAsync(producers, batches: 8, batchBytes: 1_000);

        Assert.Equal(WitnessPhase.Alone, await WitnessedPair.PhaseAsync(pair.A));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(5, 0)]
    [InlineData(0, 6)]
    public Task A_primary_with_slow_storage_or_slow_responses_is_not_replaced(int storageSeconds, int responseSeconds) =>
        WitnessedPair.ProtectedAsync(async pair =>
        {
            var producers = await ConnectAsync(pair);
            pair.A.Storage.Delay = _ => TimeSpan.FromSeconds(storageSeconds);
            foreach (var route in new[] { Fetch, "POST /mirror/metadata", "GET /mirror/route", "GET /mirror/role", "GET /mirror/peer" })
            {
                Tap.Intercept(pair.A.Nodes[0], route, async (http, next) =>
                {
                    await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(responseSeconds));
                    await next(http);
                });
            }

            pair.Cluster.Clock.Watch(BackfillAsync(producers, batches: 10, batchBytes: 100));
            await pair.Cluster.AdvanceAsync((2 * WitnessedPair.Delay) + PeerSilence.DegradedGrace);

            Assert.Equal("a", (await pair.RecordAsync()).Primary);
        });

    /// <summary>One producer for each partition, which has written to it.</summary>
    private static async Task<Producer[]> ConnectAsync(WitnessedPair pair)
    {
        var clients = Enumerable.Range(0, Partitions).Select(n => new KafkaClient(pair.Cluster, $"job{n}", new() { PinnedTo = pair.A }))
            .ToList();
        await new AdminClient(clients[0]).CreateTopicAsync("orders", Partitions);
        var producers = await Task.WhenAll(clients.Select(async client => (await Producer.InitAsync(client)).Producer));
        await BackfillAsync(producers, batches: 1, batchBytes: 100);
        return producers;
    }

    private static Task BackfillAsync(Producer[] producers, int batches, int batchBytes = 800_000) =>
        Task.WhenAll(producers.Select(async (producer, partition) =>
        {
            for (var batch = 0; batch < batches; batch++)
            {
                await producer.SendAsync("orders", partition, new Message(-1, "key", new string('x', batchBytes)));
            }
        }));
}
