using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Kafka;

namespace Baton.Cluster.Tests.Restore;

/// <summary>The analyst may read every topic but <c>orders</c>, and the team only that one.</summary>
public sealed class RestoredRightsTests
{
    private static readonly MetadataCommand[] Users =
    [
        new PutUser("analyst", KafkaUsers.Verifiers),
        new PutUser("team", KafkaUsers.Verifiers),
        new CreateAcls(
        [
            KafkaUsers.OnTopic("analyst", AclOperation.Read, Acl.Wildcard),
            new Acl("analyst", AclResource.Topic, "ord", AclPattern.Prefixed, AclOperation.All, Deny: true),
            KafkaUsers.OnTopic("team", AclOperation.Read, "orders"),
        ]),
    ];

    [Theory]
    [ExtraData(true, "before")]
    [InlineData(false, "Before")]
    public Task A_copy_is_denied_like_its_original_and_the_printed_grant_opens_it(bool hasTime, string copy) =>
        KafkaScenario.RunAsync(async s =>
        {
            var (orders, restore) = await PrepareAsync(s.Cluster, hasTime, copy);
            await s.ChangeUsersAsync(Users);
            var dryRun = await s.Cluster.ExpectAsync($"{restore} --dry-run", 0, $"lack the rights to read {copy}: team");

            await s.Cluster.ExpectAsync(restore, 0, $"denies them {copy} too: analyst");

            Every.Item(await ReadOverHttpAsync(orders.Primary, "analyst", copy), status => Assert.Equal(403, status));
            Assert.Equal(KafkaError.TopicAuthorizationFailed, await FetchAsync(await s.LogInAsync("analyst"), copy));
            await s.Cluster.ExpectAsync(dryRun.Split('`').Single(part => part.StartsWith("baton users", StringComparison.Ordinal))[6..]);
            Every.Item(await ReadOverHttpAsync(orders.Primary, "team", copy), status => Assert.Equal(200, status));
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true)]
    [ExtraData(false)]
    public Task A_gateway_that_has_not_heard_of_the_new_acls_does_not_serve_the_copy(bool hasTime) => KafkaScenario.RunAsync(async s =>
    {
        var (_, restore) = await PrepareAsync(s.Cluster, hasTime, "before");
        await s.ChangeUsersAsync(Users);
        var analyst = await s.LogInAsync("analyst");
        await s.StallUserPollsAsync();

        await s.Cluster.ExpectAsync(restore);

        Assert.Equal(KafkaError.TopicAuthorizationFailed, await FetchAsync(analyst, "before"));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_secondary_denies_the_copy_too(bool hasTime) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (_, restore) = await PrepareAsync(pair.Cluster, hasTime, "before");
        await pair.Primary.RunAsync(Users);

        await pair.Cluster.ExpectAsync(restore);
        await pair.UntilEqualAsync();

        Every.Item(await ReadOverHttpAsync(pair.Secondary, "analyst", "before"), status => Assert.Equal(403, status));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_restores_under_a_local_name_only_once_that_is_denied() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Pair.AttachAsync("--exclude local");
        await cluster.A.Client.RunAsync(Users);
        await Orders.CreateAsync(cluster);
        await cluster.Pair.UntilEqualAsync();
        await cluster.ExpectAsync("topics delete orders --yes -c a");
        await cluster.ExpectEventuallyAsync("topics --deleted -c b", 0, "orders");

        var refusal = await cluster.ExpectAsync("topics restore orders --as local -c b", 1, "at the primary");
        await cluster.ExpectAsync($"{refusal.Split('`')[^2][6..]} -c a");
        await cluster.ExpectEventuallyAsync("topics restore orders --as local -c b", 0, "Restored topic");

        Every.Item(await ReadOverHttpAsync(cluster.B.Client, "analyst", "local"), status => Assert.Equal(403, status));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Nobody_reads_the_temporary_copy_on_either_cluster() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        const string Copy = RestoreRun.StagingPrefix + "orders";
        var orders = await Orders.CreateAsync(pair.Cluster);
        await pair.Primary.RunAsync(Users);
        var (restore, swaps) = await RestoreCommandTests.HoldAsync(pair.Cluster, orders.Restore("--replace"), "copied");
        await pair.UntilEqualAsync();

        foreach (var region in (RegionClient[])[pair.Primary, pair.Secondary])
        {
            Every.Item(await ReadOverHttpAsync(region, "analyst", Copy), status => Assert.Equal(409, status));
            Assert.Equal(409, (await region.SendAsync<object>($"topics/{Copy}/partitions/0/messages")).Status);
            Assert.Equal(409, (await region.SendAsync<object>($"channels/{Copy}-0/messages")).Status);
        }

        using var analyst = await pair.Cluster.ConnectAsync(pair.Cluster.A, new() { User = "analyst", Password = KafkaUsers.Password });
        Every.Item(await analyst.FetchAsync(Copy), partition => Assert.True(partition.Records.IsEmpty));
        swaps.Remove();
        Assert.True((await restore).Succeeded);
        Every.Item(await ReadOverHttpAsync(pair.Primary, "analyst", "orders"), status => Assert.Equal(403, status));
        Every.Item(await ReadOverHttpAsync(pair.Primary, "team", "orders"), status => Assert.Equal(200, status));
    });

    private static async Task<(Orders Orders, string Restore)> PrepareAsync(TestCluster cluster, bool hasTime, string copy)
    {
        var orders = await Orders.CreateAsync(cluster);
        await orders.Primary.RunAsync(new DeleteTopic("orders"));
        return (orders, hasTime ? orders.Restore($"--as {copy}") : $"topics restore orders --as {copy} -c a");
    }

    private static async Task<KafkaError> FetchAsync(KafkaConnection connection, string topic)
    {
        using (connection)
        {
            return (await connection.FetchAsync(topic))[0].Error;
        }
    }

    /// <summary>The status of each route that returns a topic's messages, or what follows from them.</summary>
    private static async Task<List<int>> ReadOverHttpAsync(RegionClient client, string user, string topic)
    {
        var (gateway, node) = (client.Region.Gateways[0].Host, client.Region.Nodes[0].Host);
        var channel = await client.ChannelOfAsync(KafkaNames.TopicOf(topic));
        (string Host, string Path)[] reads =
        [
            (gateway, $"topics/{topic}/partitions/0/messages?offset=earliest&waitMs=1000"),
            (gateway, $"topics/{topic}/search"),
            (node, $"channels/{topic}-0/messages?waitMs=1000"),
            (node, $"channels/{topic}-0/records"),
            (node, $"channels/{topic}-0/scan"),
            (node, $"channels/{channel}/checksum"),
        ];

        var statuses = new List<int>();
        foreach (var (host, path) in reads)
        {
            var response = await client.ExchangeAsync<object>(
                HttpMethod.Get,
                host,
                path,
                null,
                headers => headers.Add("Authorization", TestUsers.Basic(user, KafkaUsers.Password)));
            statuses.Add(response.Status);
        }

        return statuses;
    }
}
