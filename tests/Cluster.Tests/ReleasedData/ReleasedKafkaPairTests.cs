using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>
/// The Kafka topics of cdb49c6 read back unchanged. Its pair lists partitions in <c>pchannels</c>.
/// tests/ReleasedData/README.md has the data.
/// </summary>
public sealed class ReleasedKafkaPairTests
{
    private static readonly Release Data = new("cdb49c6", PortOfA: 21_413, PortOfB: 21_414);

    // The log of audit begins with a batch of several messages, so cdb49c6 shipped nothing of it.
    private static readonly string[] Partitions = ["orders-0", "orders-1", "audit-0"];

    [Fact]
    public Task Records_responses_configs_and_offsets_are_as_they_were() => Data.RunAsync(async clusters =>
    {
        await clusters.AssertResponsesAsync("messages", "metadata", "configuration");
        await clusters.AssertRecordsAsync(clusters.A, clusters.A, Partitions);
        foreach (var partition in Partitions)
        {
            var recorded = clusters.Recorded(clusters.B, partition);
            Assert.Equal(recorded, (await clusters.B.ConsumeAsync(partition)).Take(recorded.Count));
        }

        Assert.Equal("-1", (await TopicAsync(clusters, "orders")).Config["retention.ms"]);
        Assert.Equal("o6", await clusters.A.NextOfAsync("billing", "orders-0"));
    });

    [Fact]
    public Task The_secondary_gets_the_unshipped_records_and_new_ones_once_and_in_order() => Data.RunAsync(async clusters =>
    {
        foreach (var partition in Partitions)
        {
            var recorded = clusters.Recorded(clusters.A, partition);
            Assert.True(clusters.Recorded(clusters.B, partition).Count < recorded.Count, "the data has no unshipped records");

            Assert.InRange(await clusters.A.ProduceAsync(partition), recorded[^1].Offset + 1, long.MaxValue);

            await clusters.Cluster.EventuallyAsync(
                $"b has the new record of {partition}",
                async () => await clusters.B.ConsumeAsync(partition) is [.., { Value: ReleasedClusters.New }]);
            var onA = await clusters.A.ConsumeAsync(partition);
            var onB = await clusters.B.ConsumeAsync(partition);
            Assert.Equal([.. recorded.Select(r => r.Value), ReleasedClusters.New], onA.Select(r => r.Value));

            // The secondary of cdb49c6 gave records offsets of its own, and HTTP appends a timestamp of its own too.
            Assert.Equal(onA.Select(r => (r.Key, r.Value, r.Headers)), onB.Select(r => (r.Key, r.Value, r.Headers)));
        }
    });

    [Fact]
    public Task Attach_converts_the_pair_and_a_promotion_keeps_every_offset() => Data.RunAsync(async clusters =>
    {
        await clusters.Cluster.ExpectEventuallyAsync("status -c a", exitCode: 1, "`baton attach b --cluster a`");

        await clusters.Pair.AttachAsync();

        await clusters.AssertRecordsAsync(clusters.A, clusters.A, Partitions);
        await clusters.LosePrimaryAsync();
        await clusters.AssertRecordsAsync(clusters.B, clusters.A, Partitions);
    });

    // cdb49c6 applied no topic configs.
    [Fact]
    public Task Retention_removes_no_record_of_an_old_topic_until_its_cleanup_is_enabled() => Data.RunAsync(async clusters =>
    {
        // Retention would also wait for the secondary.
        await clusters.Cluster.EventuallyAsync("b has audit", async () => (await clusters.B.ConsumeAsync("audit-0")).Count > 0);
        await SetAsync(clusters, "audit", "retention.ms", "1");

        // A node checks its partitions together, so the held one has been checked with its limit when these have expired.
        await SetAsync(clusters, "orders", "retention.ms", "1");
        await SetAsync(clusters, "orders", "baton.cleanup", "enabled");
        await UntilEmptyAsync(clusters, "orders-0");
        await UntilEmptyAsync(clusters, "orders-1");

        await clusters.AssertRecordsAsync(clusters.A, clusters.A, "audit-0");
        Assert.Equal("held", (await TopicAsync(clusters, "audit")).Config["baton.cleanup"]);

        await SetAsync(clusters, "audit", "baton.cleanup", "enabled");

        await UntilEmptyAsync(clusters, "audit-0");
    });

    private static async Task<TopicView> TopicAsync(ReleasedClusters clusters, string name) =>
        (await clusters.A.TopicsAsync()).Single(topic => topic.Name == name);

    private static Task<MetadataCommandsResponse> SetAsync(ReleasedClusters clusters, string topic, string name, string value) =>
        clusters.A.RunAsync(new UpdateTopicConfig(topic, new Dictionary<string, string?>(StringComparer.Ordinal) { [name] = value }));

    private static Task UntilEmptyAsync(ReleasedClusters clusters, string partition) =>
        clusters.Cluster.EventuallyAsync($"{partition} has expired", async () => await clusters.A.ConsumeAsync(partition) is []);
}
