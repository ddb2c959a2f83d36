using Azure.Data.Tables;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Restore;
using Baton.Storage.Cluster;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>Applications continue on the pair of 8e89aab5, whose primary is b. tests/ReleasedData/README.md has the data.</summary>
public sealed class ReleasedFailedOverPairTests
{
    private const string Orders = "orders-0";
    private const string Audit = "Audit.Trail-0";

    private static readonly Release Data = new("8e89aab5", PortOfA: 21_432, PortOfB: 21_434)
    {
        PortOfWitness = 21_436,
        Primary = "b",
        Nodes = 2,
        Settings = Release.KeepsProducersAndMembers,
    };

    [Fact]
    public Task The_stored_rows_have_the_Kafka_names_and_the_epoch_of_the_successor() => Data.LoadAsync(async clusters =>
    {
        var state = (await ClusterStateRow.ReadAsync(TableOf(clusters.B, TableNames.ClusterState), "b", default)).State;
        var standing = await StandingRow.ReadAsync(TableOf(clusters.A, TableNames.ReplicateConfig), "a", default);

        Assert.Contains("Audit.Trail", state.TopicNames!.Values, StringComparer.Ordinal);
        var role = Assert.IsType<PairRole.Secondary>(standing.Role);
        Assert.Equal("b", role.Source.ClusterId);
        Assert.Equal(clusters.Fact<long>("successor epoch"), role.Basis.SuccessorEpoch);
    });

    [Fact]
    public Task Records_producers_the_user_the_member_and_the_replica_continue() => Data.RunAsync(async clusters =>
    {
        await clusters.UntilProtectedAsync();
        await clusters.AssertResponsesAsync("metadata");
        await AssertRecordsAndProducersAsync(clusters, clusters.B);
        await clusters.Fact<PackingMember>("member").AssertContinuesAsync(clusters.B, next: "plain, in the inherited journal");
        await clusters.B.ProduceAsync(Audit, user: "auditor");
        await clusters.B.AssertDeniedAsync(Orders, user: "auditor");
        await clusters.B.UntilReplicatedAsync(Orders);

        var deleted = Assert.Single((await clusters.B.SendAsync<MetadataAnswer>("metadata/deleted-topics")).Value.DeletedTopics!);
        await clusters.B.RunAsync(new RestoreTopic("drafts", deleted.TopicId));
        await clusters.Fact<SentBatch>("producer of drafts").AssertContinuesAsync(clusters.B);
    });

    [Fact]
    public Task The_secondary_promotes_itself_with_every_record_producer_and_member() => Data.RunAsync(async clusters =>
    {
        await clusters.LoseProtectedPrimaryAsync();

        await AssertRecordsAndProducersAsync(clusters, clusters.A);
        var member = clusters.Fact<PackingMember>("member");
        Assert.Equivalent(member.Owned, (await member.HeartbeatAsync(clusters.A)).Owned, strict: true);
    });

    private static TableClient TableOf(RegionClient region, string table)
    {
        var options = new TableClientOptions();
        StorageService.Connect(options, region.Cluster.Test, region.Cluster.Accounts);
        return new TableClient(region.Region.Storage.ConnectionString, table, options);
    }

    private static async Task AssertRecordsAndProducersAsync(ReleasedClusters clusters, RegionClient region)
    {
        await clusters.AssertRecordsAsync(region, clusters.B, Orders, Audit, "invoices-0", "payments-0", "payments-1");
        var offset = await region.ProduceAsync(Orders, "new, plain");
        Assert.Equal(offset, Assert.Single(await region.ConsumeAsync(Orders), r => r.Value == "new, plain").Offset);

        var producers = clusters.Fact<List<SentBatch>>("producers");
        Assert.NotEmpty(producers);
        foreach (var last in producers)
        {
            await last.AssertContinuesAsync(region);
        }
    }
}
