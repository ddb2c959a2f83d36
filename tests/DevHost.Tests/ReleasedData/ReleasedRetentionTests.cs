using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;
using Baton.ReleasedData;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>cdb49c6 applied no topic configs, so its topics keep their records until an operator enables their cleanup.</summary>
public sealed class ReleasedRetentionTests(ReleasedKafkaPair pair) : IClassFixture<ReleasedKafkaPair>
{
    [Fact, Tier(Tier.Gate)]
    public async Task Retention_removes_no_record_of_an_old_topic_until_its_cleanup_is_enabled()
    {
        var old = new TopicPartition("audit", 0);
        using var admin = KafkaPair.Admin(pair.A);

        // Retention would also wait for the secondary.
        await ClusterClient.UntilAsync(
            $"b has {old}", async () => (await KafkaPair.ReadAsync(pair.B, old)).Count > 0, OneCluster.Patience, CancellationToken.None);
        await SetAsync(admin, old.Topic, "retention.ms", "1");

        // A node checks its partitions together, so the held one has been checked with its limit when these have expired.
        await SetAsync(admin, "orders", "retention.ms", "1");
        await SetAsync(admin, "orders", "baton.cleanup", "enabled");
        await UntilEmptyAsync(new TopicPartition("orders", 0));
        await UntilEmptyAsync(new TopicPartition("orders", 1));

        Assert.Equal(pair.Recorded(pair.A, old), await KafkaPair.ReadAsync(pair.A, old));
        var stored = await pair.A.Client.StampedAsync<MetadataAnswer>(
            pair.A.Gateway, HttpMethod.Get, $"metadata/topics/{old.Topic}", content: null, stamp: null, CancellationToken.None);
        Assert.Equal("held", stored.Value.Topic!.Config["baton.cleanup"]);

        await SetAsync(admin, old.Topic, "baton.cleanup", "enabled");

        await UntilEmptyAsync(old);
    }

    private static async Task SetAsync(IAdminClient admin, string topic, string name, string value)
    {
        var resource = new ConfigResource { Type = ResourceType.Topic, Name = topic };
        var entry = new ConfigEntry { Name = name, Value = value, IncrementalOperation = AlterConfigOpType.Set };
        await admin.IncrementalAlterConfigsAsync(new() { [resource] = [entry] });
    }

    private Task UntilEmptyAsync(TopicPartition partition) => ClusterClient.UntilAsync(
        $"{partition} has expired",
        async () => (await KafkaPair.ReadAsync(pair.A, partition)).Count == 0,
        OneCluster.Patience,
        CancellationToken.None);
}
