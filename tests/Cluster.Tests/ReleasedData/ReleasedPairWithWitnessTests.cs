using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Promotion;
using Baton.Core.Restore;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>Applications continue on the pair of 799176bb, whose primary is b. tests/ReleasedData/README.md has the data.</summary>
public sealed class ReleasedPairWithWitnessTests
{
    private const string Orders = "orders-0";

    private static readonly Release Data = new("799176bb", PortOfA: 21_421, PortOfB: 21_423)
    {
        PortOfWitness = 21_425,
        Primary = "b",
        Nodes = 2,
        Settings = [.. Release.KeepsProducersAndMembers, "Wal:LowLatency=true"],
    };

    [Fact]
    public Task Records_producers_and_the_member_continue() => Data.RunAsync(async clusters =>
    {
        await clusters.AssertResponsesAsync("messages");
        await AssertRecordsAndProducersAsync(clusters, clusters.B);
        await clusters.Fact<PackingMember>("member").AssertContinuesAsync(clusters.B, next: "in the journal");

        // 0.4.0 kept no record of which producers a partition had forgotten.
        var unknown = clusters.Fact<List<long>>("unknown producers");
        Assert.NotEmpty(unknown);
        foreach (var id in unknown)
        {
            await AssertStoredOnceAsync(clusters.B, new(id, Sequence: 7, $"new of {id}", Offset: null));
        }
    });

    [Fact]
    public Task Deleted_topics_are_restored_with_their_records_and_take_writes() => Data.RunAsync(async clusters =>
    {
        await clusters.AssertResponsesAsync("metadata");
        await clusters.UntilProtectedAsync();
        var deleted = (await clusters.B.SendAsync<MetadataAnswer>("metadata/deleted-topics")).Value.DeletedTopics!;
        Assert.Equal(["invoices", "drafts"], deleted.Select(topic => topic.Name), StringComparer.Ordinal);

        await clusters.B.RunAsync(new RestoreTopic("invoices", deleted[0].TopicId));
        await clusters.B.RunAsync(new RestoreTopic("drafts", deleted[1].TopicId, NewName: "drafts-old"));

        foreach (var (before, now) in new[] { ("invoices-0", "invoices-0"), ("drafts-0", "drafts-old-0") })
        {
            var offset = await clusters.B.ProduceAsync(now);
            var read = await clusters.B.ConsumeAsync(now);
            Assert.Equal(clusters.Recorded(clusters.B, before), read.SkipLast(1));
            Assert.Equal(offset, read[^1].Offset);
        }

        await clusters.Pair.AssertEqualAsync();
    });

    [Fact]
    public Task The_secondary_has_its_cut_before_it_hears_from_the_primary() => Data.LoadAsync(async clusters =>
    {
        await clusters.Cluster.A.StartAsync();

        await clusters.Cluster.EventuallyAsync("a reports its cut", async () => (await clusters.A.MirrorAsync()).Cut is not null);

        var status = await clusters.A.MirrorAsync();
        Assert.False(status.TakesWrites);
        Assert.Equal(PromotionMode.Lossless, status.Cut!.Mode);
        Assert.NotNull(status.Cut.At);
    });

    [Fact]
    public Task The_secondary_catches_up_and_promotes_itself_and_the_primary_returns() => Data.RunAsync(async clusters =>
    {
        await clusters.LoseProtectedPrimaryAsync();

        await AssertRecordsAndProducersAsync(clusters, clusters.A);
        var member = clusters.Fact<PackingMember>("member");
        Assert.Equivalent(member.Owned, (await member.HeartbeatAsync(clusters.A)).Owned, strict: true);

        await clusters.Cluster.B.StartAsync();
        await clusters.UntilProtectedAsync();
        await clusters.A.ProduceAsync(Orders);
        await clusters.Pair.AssertEqualAsync();
    });

    private static async Task AssertRecordsAndProducersAsync(ReleasedClusters clusters, RegionClient region)
    {
        await clusters.AssertRecordsAsync(region, clusters.B, Orders, "payments-0", "payments-1");
        Assert.Equal(new string('x', 5_000_000), Assert.Single(await region.ConsumeAsync("large-0")).Value);

        var producers = clusters.Fact<List<LastMessage>>("producers");
        Assert.NotEmpty(producers);
        foreach (var last in producers)
        {
            await AssertStoredOnceAsync(region, last);
            await AssertStoredOnceAsync(region, new(last.Id, last.Sequence + 1, $"new, after {last.Value}", Offset: null));
        }
    }

    // A repeat gets the offset of the first attempt.
    private static async Task AssertStoredOnceAsync(RegionClient region, LastMessage message)
    {
        var batch = region.BatchOf(new ProducerId(message.Id, 0), message.Sequence, message.Value);
        var offset = message.Offset ?? await region.ProduceAsync(Orders, batch);

        Assert.Equal(offset, await region.ProduceAsync(Orders, batch));
        Assert.Equal(offset, Assert.Single(await region.ConsumeAsync(Orders), record => record.Value == message.Value).Offset);
    }

    /// <summary>An idempotent producer's batch of one message, with its offset if it was acknowledged.</summary>
    private sealed record LastMessage(long Id, int Sequence, string Value, long? Offset);
}
