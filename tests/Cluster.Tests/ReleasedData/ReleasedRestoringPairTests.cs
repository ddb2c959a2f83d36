using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Promotion;
using Baton.Core.Restore;
using Baton.Kafka.Messages;
using Baton.ReleasedData;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>Work continues on the pair of 54813cd6, whose primary is a. tests/ReleasedData/README.md has the data.</summary>
public sealed class ReleasedRestoringPairTests
{
    private const string Before = "time before the mistakes";
    private const string Ledger = "ledger-0";

    private static readonly Release Data = new("54813cd6", PortOfA: 21_443, PortOfB: 21_445) { Settings = Release.KeepsRestoreWindow };

    /// <summary>DeleteRecords, retention and compaction have removed records of these topics.</summary>
    private static readonly string[] WithRemovals = ["orders", "events", "prices"];

    private static readonly string[] Settled = ["orders-0", "events-0", "prices-0", "customers-0", "orders-before-0"];

    [Fact]
    public Task Records_responses_digests_and_quotas_are_as_they_were() => Data.RunAsync(async clusters =>
    {
        await clusters.AssertResponsesAsync("metadata", "repeats", "quotas");
        await clusters.AssertRecordsAsync(clusters.A, clusters.A, [.. Settled, "clicks-0"]);
        await clusters.A.RunAsync(new CreateTopic("bulk", 1));

        // The default client id may write 1,000 bytes a second, and its bucket holds as many. So this batch leaves a debt of 100 s.
        var request = RecordCalls.ProduceOf(clusters.A.BatchOf(producer: null, sequence: -1, new string('x', 101_000)), topic: "bulk");
        var response = await clusters.A.RequestAsync<ProduceResponse>(request, r => r.Topics[0].Partitions[0].Error);

        Assert.InRange(response.ThrottleMs, 60_000, 101_000);
    });

    [Fact]
    public Task The_running_restore_ends_and_removed_records_are_restored() => Data.RunAsync(async clusters =>
    {
        await clusters.UntilRestoredAsync();

        var ledger = RecordedAt(clusters, Before, "ledger");
        Assert.Equal(ledger, await clusters.A.ConsumeAsync(Ledger));
        var offsetOfBadRecord = ledger[^1].Offset + 1;
        Assert.InRange(await clusters.A.ProduceAsync(Ledger), offsetOfBadRecord + 1, long.MaxValue);

        await Task.WhenAll(WithRemovals.Select(topic => AssertRestoresAsync(clusters, clusters.A, Before, topic)));
        Assert.Equal(1, await clusters.A.CommittedAsync("billing", "new-orders-0"));

        // A restore had replaced this one.
        await AssertRestoresAsync(clusters, clusters.A, "time after the mistakes", "customers");
    });

    [Fact]
    public Task The_suspended_RPO_returns_and_the_promoted_secondary_restores_from_its_own_blobs() => Data.RunAsync(async clusters =>
    {
        await clusters.UntilRestoredAsync();
        var suspended = (await clusters.A.GetAsync<ReplicateConfigurationView>("api/replicate-configuration")).Suspended!;
        _ = (await clusters.A.ControlAsync<object>(HttpMethod.Put, "api/mirror/suspended", suspended with { IsRestoring = true })).Value;
        await clusters.Cluster.EventuallyAsync(
            "RPO 0 holds again", async () => (await clusters.B.MirrorAsync()).Cut?.Mode == PromotionMode.Lossless);

        await clusters.LosePrimaryAsync();

        Assert.Equal(RecordedAt(clusters, Before, "ledger"), await clusters.B.ConsumeAsync(Ledger));
        await clusters.AssertRecordsAsync(clusters.B, clusters.A, Settled);
        Assert.Equal(clusters.Recorded(clusters.A, "clicks-0").Skip(1), await clusters.B.ConsumeAsync("clicks-0"));
        await Task.WhenAll(WithRemovals.Select(topic => AssertRestoresAsync(clusters, clusters.B, Before, topic)));
    });

    private static List<KafkaRecord> RecordedAt(ReleasedClusters clusters, string time, string topic) =>
        clusters.Fact<List<KafkaRecord>>($"records of {topic} at the {time}");

    /// <summary>Restores a topic under a new name, and expects what a consumer read at that time.</summary>
    private static async Task AssertRestoresAsync(ReleasedClusters clusters, RegionClient region, string time, string topic)
    {
        var recorded = RecordedAt(clusters, time, topic);
        Assert.NotEmpty(recorded.Except(await region.ConsumeAsync($"{topic}-0")));

        var request = new TopicRestoreRequest(topic, clusters.Fact<DateTimeOffset>(time), $"new-{topic}");
        await region.OperateAsync(HttpMethod.Post, "api/topics/restore", request);

        Assert.Equal(recorded, await region.ConsumeAsync($"new-{topic}-0"));
    }
}
