using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.JournalledPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Work continues on the pair that a4d97aa0 left. tests/ReleasedData/README.md describes the data. The tests share the clusters, so
/// whatever they write is "new", and they leave a as the primary.
/// </summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class ReleasedJournalledPairTests(ReleasedJournalledPair pair) : IClassFixture<ReleasedJournalledPair>
{
    private const string New = "new";

    [Fact]
    public Task A_topic_from_the_journal_and_offsets_from_the_snapshot_are_described_as_before() =>
        ReleasedArchive.AssertResponsesAsync(pair.Manifest, "metadata", pair.A, pair.B);

    [Fact]
    public Task A_user_from_the_journal_logs_in_and_has_only_its_rights() => AssertUserAsync(pair.A);

    [Fact]
    public async Task The_open_transaction_is_aborted_with_its_offset_and_its_transactional_id_commits_again()
    {
        using var clerk = PromotedPair.TransactionalProducer(pair.A, OpenTransactionalId);
        clerk.BeginTransaction();
        await KafkaPair.ProduceAsync(clerk, Invoices, New);
        clerk.CommitTransaction(KafkaPair.Timeout);

        IReadOnlyList<KafkaRecord> read = [];
        await ClusterClient.UntilAsync(
            "the new transaction is readable",
            async () => (read = await KafkaPair.ReadAsync(pair.A, Invoices)) is [.., { Value: New }],
            KafkaPair.Timeout,
            default);
        Assert.Equal(pair.Recorded(pair.A, Invoices), read.SkipLast(1));
        Assert.Equal(ShippingOffset, CommittedOffset(pair.A, Shipping, Invoices));
    }

    [Fact]
    public async Task The_running_restore_returns_both_topics_and_the_group_to_one_moment_and_reuses_no_offset()
    {
        await RestoringPair.UntilSucceededAsync(pair.A, pair.RunningRestore);

        await AssertRestoredAsync(pair.A);
        using var producer = KafkaPair.Producer(pair.A);
        foreach (var partition in Outputs)
        {
            var offsets = await KafkaPair.ProduceAsync(producer, partition, New);
            Assert.InRange(offsets[0], pair.Recorded(pair.A, partition)[^1].Offset + 1, long.MaxValue);
        }
    }

    [Fact]
    public async Task The_secondary_serves_the_restore_and_the_metadata_of_its_own_journal_after_a_switchover()
    {
        await RestoringPair.UntilSucceededAsync(pair.A, pair.RunningRestore);

        await Mirroring.SwitchOverAsync(pair.A, pair.B, default);
        try
        {
            await AssertRestoredAsync(pair.B);
            await AssertUserAsync(pair.B);
            Assert.Equal(ShippingOffset, CommittedOffset(pair.B, Shipping, Invoices));
        }
        finally
        {
            await Mirroring.SwitchOverAsync(pair.B, pair.A, default);
        }
    }

    private static T LogIn<T>(T config)
        where T : ClientConfig => Clients.LogIn(config, SaslMechanism.ScramSha512, Shipping, PromotedPair.PasswordOf(Shipping));

    private async Task AssertUserAsync(LocalCluster cluster)
    {
        var clients = new Clients($"{cluster.Kafka}");
        var invoices = clients.ReadAll(Invoices.Topic, configure: c => LogIn(c).GroupId = Shipping);
        Assert.Equal(pair.Recorded(pair.A, Invoices).Select(record => record.Offset), invoices.Take(2).Select(read => read.Offset.Value));

        using var producer = clients.Producer(c => LogIn(c).MessageTimeoutMs = 60_000);
        var denied = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(Invoices, Clients.Message("denied")));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Error.Code);
    }

    private async Task AssertRestoredAsync(LocalCluster cluster)
    {
        foreach (var partition in Outputs)
        {
            var read = await KafkaPair.ReadAsync(cluster, partition);
            Assert.Equal(pair.RecordedEarlier(partition), read.Where(record => record.Value != New));
        }

        Assert.Equal(EarlierOffset, CommittedOffset(cluster, KafkaPair.Group, Requests));
    }
}
