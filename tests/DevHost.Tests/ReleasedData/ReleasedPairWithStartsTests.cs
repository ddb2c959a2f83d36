using System.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Repair;
using Baton.Core.Restore;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.PairWithStarts;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Applications continue on the pair that 21ec0913 left. tests/ReleasedData/README.md describes the data. The tests share the clusters, so
/// they change no record and no offset.
/// </summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class ReleasedPairWithStartsTests(ReleasedPairWithStarts pair) : IClassFixture<ReleasedPairWithStarts>
{
    [Fact]
    public async Task Every_record_is_at_its_offset_although_the_emulator_was_killed()
    {
        foreach (var partition in PairWithStarts.Partitions)
        {
            Assert.Equal(pair.Recorded(pair.A, partition), await KafkaPair.ReadAsync(pair.A, partition));
        }
    }

    [Theory]
    [InlineData(Billing, "orders", 0, "o2")]
    [InlineData(Billing, "orders", 1, "added 1")]
    [InlineData(Audit, "ledger", 0, "l1")]
    [InlineData(Watcher, "clicks", 1, "added 1")]
    public void A_group_with_the_default_settings_skips_no_message(string group, string topic, int partition, string next)
    {
        using var consumer = new Clients($"{pair.A.Kafka}").Consumer(config =>
        {
            config.GroupId = group;
            config.AutoOffsetReset = AutoOffsetReset.Latest;
        });

        consumer.Assign(new TopicPartitionOffset(topic, partition, Offset.Stored));

        Assert.Equal(next, Encoding.UTF8.GetString(consumer.Consume(KafkaPair.Timeout)?.Message?.Value ?? []));
    }

    [Fact]
    public async Task The_lag_of_a_group_without_commits_counts_from_its_first_fetch()
    {
        var report = (await pair.A.SendAsync<LagReport>($"status/lag?group={Watcher}", null)).Value;

        // One of the three messages of the first partition, and both of the added one.
        Assert.Equal(3, Assert.Single(report.Topics).Lag?.Messages);
    }

    [Fact]
    public async Task Both_clusters_have_the_user_and_the_quota_that_were_written_twice()
    {
        await Mirroring.EqualAsync(pair.A, default);
        foreach (var cluster in new[] { pair.A, pair.B })
        {
            var users = await GatewayAsync(cluster, MetadataRoutes.ReadUsers);
            Assert.Single(users.Users);
            Assert.Equal([Invoices.Topic, Shipping], users.Acls.Select(acl => acl.Name).Order(StringComparer.Ordinal));
            Assert.Equal([ShippingQuota], (await GatewayAsync(cluster, MetadataRoutes.ReadQuotas)).Quotas);

            var topic = (await GatewayAsync(cluster, MetadataRoutes.ReadTopic.At(Invoices.Topic))).Topic!;
            Assert.Equal("123456", topic.Config["max.message.bytes"]);
        }
    }

    [Fact]
    public async Task The_user_logs_in_and_has_only_its_rights()
    {
        var clients = new Clients($"{pair.A.Kafka}");
        var invoices = clients.ReadAll(Invoices.Topic, configure: c => LogIn(c).GroupId = Shipping);
        Assert.Equal(pair.Recorded(pair.A, Invoices).Select(record => record.Offset), invoices.Select(read => read.Offset.Value));

        using var producer = clients.Producer(c => LogIn(c).MessageTimeoutMs = 60_000);
        var denied = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(Invoices, Clients.Message("denied")));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Error.Code);
    }

    [Fact]
    public async Task The_restore_of_the_deleted_topic_is_listed_and_can_be_undone()
    {
        var id = pair.Fact<string>(RestoreFact);

        var restore = Assert.Single((await pair.A.Client.CallAsync(RestoreRoutes.ListRestores, default)).Value.Restores, r => r.Id == id);
        var undo = await pair.A.Client.CallAsync(RestoreRoutes.UndoRestore.At(id).With(InQuery.DryRun, true), default);

        Assert.Equal(RestoreState.Done, restore.State);
        Assert.Equal([Drafts.Topic], restore.Topics);
        Assert.True(undo.Status == 200, undo.Text);
    }

    [Fact]
    public async Task The_scan_has_its_result_and_can_be_confirmed()
    {
        var id = pair.Fact<string>(ScanFact);

        var result = (await pair.A.Client.CallAsync(RecoveryRoutes.ReadRepair.At(id), default)).Value;
        var repair = (await pair.A.Client.CallAsync(RecoveryRoutes.ConfirmRepair.At(id), default)).Value;

        Assert.Equivalent(pair.Fact<RepairView>(ScanResultFact), result);
        await RestoringPair.UntilSucceededAsync(pair.A, repair.OperationId);
    }

    [Fact]
    public async Task The_role_names_who_has_promoted_the_cluster() =>
        Assert.Equal(pair.Fact<string>(AuthorFact), (await GatewayAsync(pair.A, MetadataRoutes.ReadRole)).PromotionAuthor);

    private static T LogIn<T>(T config)
        where T : ClientConfig => Clients.LogIn(config, SaslMechanism.ScramSha512, Shipping, KafkaPair.PasswordOf(Shipping));

    private static async Task<T> GatewayAsync<T>(LocalCluster cluster, HttpRoute<T> route)
        where T : class => (await cluster.SendAsync<T>(route.RelativeTarget, null)).Value;
}
