using System.Net;
using System.Text;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.EndToEnd;
using Baton.DevHost.Tests.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.PromotedPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Applications continue on the mirrored pair that bea6c7c left. tests/ReleasedData/README.md describes the data. The tests share the
/// clusters, so whatever they write begins with "new", and they leave b as the primary.
/// </summary>
[Collection(nameof(RunsAlone))]
public sealed class ReleasedPromotedPairTests(ReleasedPromotedPair pair) : IClassFixture<ReleasedPromotedPair>
{
    private static readonly string[] Committed = ["committed on a", "committed on b", "committed behind the open one"];

    [Fact, Tier(Tier.Gate)]
    public async Task Read_uncommitted_gets_every_record_at_its_offset_flushed_or_not()
    {
        foreach (var partition in Payments.Append(Orders))
        {
            var read = await KafkaPair.ReadAsync(pair.B, partition, IsolationLevel.ReadUncommitted);

            Assert.Equal(pair.Recorded(pair.B, partition), read.Where(IsOld));
        }
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("messages")]
    [InlineData("metadata")]
    [InlineData("repeats")]
    public Task HTTP_responses_contain_what_they_contained(string promise) =>
        ReleasedArchive.AssertResponsesAsync(pair.Manifest, promise, pair.A, pair.B);

    [Fact, Tier(Tier.Gate)]
    public async Task The_open_transaction_times_out_and_its_transactional_id_commits_again()
    {
        await AssertCommittedAsync(pair.B);

        using var producer = TransactionalProducer(pair.B, OpenTransactionalId);
        await BeginAsync(producer, "new payment");
        producer.CommitTransaction(KafkaPair.Timeout);

        foreach (var partition in Payments)
        {
            var read = await ReadUntilAsync(pair.B, partition, records => !records.All(IsOld));
            Assert.Equal([.. Committed, "new payment"], read.Select(r => r.Value));
        }
    }

    [Fact, Tier(Tier.Gate)]
    public Task Compaction_continues_and_keeps_the_last_value_or_tombstone_of_each_key() => AssertCompactedAsync(pair.B);

    [Fact, Tier(Tier.Gate)]
    public Task Users_keep_their_passwords_and_rights_and_their_groups_resume() => AssertUsersAsync(pair.B);

    [Fact, Tier(Tier.Gate)]
    public async Task The_old_primary_keeps_its_salvage_catches_up_and_serves_everything_after_a_failback()
    {
        await ReleasedArchive.AssertResponsesAsync(pair.Manifest, "configuration", pair.A, pair.B);
        Assert.Equal("lost", await pair.A.SalvageAsync(Orders.Topic));
        using (var producer = KafkaPair.Producer(pair.B))
        {
            await KafkaPair.ProduceAsync(producer, Orders, "new 1", "new 2");
        }

        var orders = await KafkaPair.ReadAsync(pair.B, Orders);
        Assert.Equal(["new 1", "new 2"], orders.TakeLast(2).Select(r => r.Value));
        await Mirroring.EqualAsync(pair.B, default);

        await Mirroring.SwitchOverAsync(pair.B, pair.A, default);
        try
        {
            Assert.Equal(orders, await KafkaPair.ReadAsync(pair.A, Orders));
            await AssertCommittedAsync(pair.A);
            await AssertCompactedAsync(pair.A);
            await AssertUsersAsync(pair.A);
        }
        finally
        {
            await Mirroring.SwitchOverAsync(pair.A, pair.B, default);
        }
    }

    private static bool IsOld(KafkaRecord record) => record.Value?.StartsWith("new", StringComparison.Ordinal) != true;

    private static async Task<IReadOnlyList<KafkaRecord>> ReadUntilAsync(
        LocalCluster cluster, TopicPartition partition, Func<IReadOnlyList<KafkaRecord>, bool> isReady)
    {
        IReadOnlyList<KafkaRecord> read = [];
        await ClusterClient.UntilAsync(
            $"{partition} on {cluster.ClusterId} has the expected records",
            async () => isReady(read = await KafkaPair.ReadAsync(cluster, partition)) ? null : string.Join('\n', read),
            OneCluster.Patience,
            default);
        return read;
    }

    // The offset of billing is that of its last committed transaction. The open transaction would move it back to o1.
    private static async Task AssertUsersAsync(LocalCluster cluster)
    {
        await AssertUserAsync(cluster, "billing", SaslMechanism.ScramSha512, nextOrder: "o5");
        await AssertUserAsync(cluster, "shipping", SaslMechanism.Plain, nextOrder: "o3");
    }

    private static async Task AssertUserAsync(LocalCluster cluster, string user, SaslMechanism mechanism, string nextOrder)
    {
        var clients = new Clients($"{cluster.Kafka}");
        using var producer = clients.Producer(c => Clients.LogIn(c, mechanism, user, PasswordOf(user)));
        await producer.ProduceAsync(Orders, Clients.Message($"new of {user}"));
        var notAllowed = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(Payments[0], Clients.Message("denied")));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, notAllowed.Error.Code);

        using var timeout = new CancellationTokenSource(OneCluster.Patience);
        using var member = clients.Consumer(c => Clients.LogIn(c, mechanism, user, PasswordOf(user)).GroupId = user);
        member.Subscribe(Orders.Topic);
        Assert.Equal(nextOrder, Encoding.UTF8.GetString(member.Consume(timeout.Token).Message.Value!));
        member.Close();

        Assert.Equal(HttpStatusCode.OK, await ReadOverHttpAsync(Orders, PasswordOf(user)));
        Assert.Equal(HttpStatusCode.Forbidden, await ReadOverHttpAsync(Payments[0], PasswordOf(user)));
        Assert.Equal(HttpStatusCode.Unauthorized, await ReadOverHttpAsync(Orders, "a wrong password"));

        async Task<HttpStatusCode> ReadOverHttpAsync(TopicPartition partition, string password)
        {
            using var http = new HttpClient { BaseAddress = cluster.Gateway };
            var path = $"channels/{ChannelOf(partition)}/messages";
            using var response = await http.SendAsAsync(TestUsers.Basic(user, password), "GET", path);
            return response.StatusCode;
        }
    }

    private async Task AssertCommittedAsync(LocalCluster cluster)
    {
        foreach (var partition in Payments)
        {
            var read = await ReadUntilAsync(cluster, partition, records => records.Any(r => r.Value == Committed[^1]));

            Assert.Equal(Committed.Select(value => pair.Recorded(pair.B, partition).Single(r => r.Value == value)), read.Where(IsOld));
        }
    }

    private async Task AssertCompactedAsync(LocalCluster cluster)
    {
        var recorded = pair.Recorded(pair.B, Prices);
        Assert.Equal(["plum=3", "lime=4", "apple=5", "pear=", "fig=510", "plum=", "lime=6"], recorded.Select(r => $"{r.Key}={r.Value}"));

        var read = await ReadUntilAsync(cluster, Prices, records => records.Count <= recorded.Count - 2);

        Assert.Equal(recorded.Skip(2), read);
    }
}
