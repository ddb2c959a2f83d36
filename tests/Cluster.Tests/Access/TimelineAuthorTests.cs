using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Audit;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Access.KafkaUsers;

namespace Baton.Cluster.Tests.Access;

/// <summary>Whom the timelines of a cluster and of its secondary name.</summary>
public sealed class TimelineAuthorTests
{
    private const string Ann = "user 'ann' over Kafka from 127.0.0.1";
    private const string Unverified = "the client secret over HTTP (unverified: user__ann__over_Kafka_from_127.0.0.1)";
    private const string GatewaySecret = "the-gateway-secret-of-test-cluster-a";

    private static readonly string[] TakesAnyone = ["Kafka:TakesAnyone=true"];

    [Fact]
    public Task Only_a_gateway_or_the_cluster_secret_vouches_for_a_principal_at_any_node() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2 }, async s =>
        {
            var named = new AuthorHeaders(Ann, By: null, Reason: null);
            var ofBob = (named with { Principal = "user 'bob' over Kafka" }).SignedWith(GatewaySecret);
            (string Secret, AuthorHeaders Headers, string By)[] cases =
            [
                (Region.ClientSecret, named with { Principal = null }, "the client secret over HTTP"),
                (Region.ClientSecret, named, Unverified),
                (Region.ClientSecret, named.SignedWith(Region.ClientSecret), Unverified),
                (Region.ClientSecret, named with { Signature = ofBob.Signature }, Unverified),
                (Region.ClientSecret, named.SignedWith(GatewaySecret), Ann),
                (GatewaySecret, named, Ann),
                (GatewaySecret, named with { Principal = null }, "the gateway secret"),
                (s.Cluster.A.NodeSecret, named, Ann),
                (s.Cluster.A.NodeSecret, named with { Principal = null }, "the cluster secret"),
            ];

            foreach (var (index, (node, (secret, author, by))) in s.Cluster.A.Nodes.SelectMany(n => cases.Select(c => (n, c))).Index())
            {
                var request = new MetadataCommandsRequest([new PutUser($"u{index}", Verifiers)]);
                var response = await s.Http.ExchangeAsync<object>(HttpMethod.Post, node.Host, "metadata/commands", request, headers =>
                {
                    headers.Authorization = new("Bearer", secret);
                    headers.TryAddWithoutValidation(BatonHeaders.Principal, author.Principal);
                    headers.TryAddWithoutValidation(BatonHeaders.PrincipalSignature, author.Signature);
                });

                Assert.True(response.IsSuccess, response.Text);
                Assert.Equal((index, by), (index, await AuthorAsync(s.Http, $"Created user u{index}.")));
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_kafka_client_is_named_by_its_login_whatever_its_client_id_says() => KafkaScenario.RunAsync(TakesAnyone, async s =>
    {
        await s.AddUserAsync("o'neil", OnCluster("o'neil", AclOperation.Alter));
        using var user = await s.LogInAsync("o'neil");
        using var holder = await s.LogInAsync("ann", Region.ClientSecret);
        using var anonymous = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);
        var clients = new[] { (user, @"user 'o\'neil'"), (holder, "the client secret"), (anonymous, "an anonymous client") };

        foreach (var (index, (client, by)) in clients.Index())
        {
            client.ClientId = "x). By user 'ann'\n(";
            Assert.Empty(await client.ErrorsAsync(new CreateAclsRequest([new(2, "t", 3, $"User:u{index}", "*", 3, 3)])));

            Assert.Equal(
                $"{by} over Kafka from 127.0.0.1 (client: x_._By_user__ann___)", await AuthorAsync(s.Http, $"Created ACL for u{index} "));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_names_the_author_of_each_kind_of_change() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        (string Command, string Summary)[] changes =
        [
            ("topics create Orders", "Created topic Orders"),
            ("topics alter Orders --config retention.ms=86400000", "Changed topic Orders"),
            ("users add app", "Created user app"),
            ("users rotate app", "Changed user app"),
            ("users grant app --write --topic Orders", "Created ACL for app"),
            ("users revoke app --write --topic Orders", "Deleted ACL for app"),
            ("users quota app --produce 1000000", "Changed quota"),
            ("groups alter G --config consumer.session.timeout.ms=50000", "Changed group G"),
            ("users remove app --yes", "Deleted user app"),
            ("topics delete Orders --yes", "Deleted topic Orders"),
        ];

        foreach (var (command, summary) in changes)
        {
            await pair.Cluster.ExpectAsync($"{command} -c a");

            var by = await AuthorAsync(pair.Primary, summary);
            Assert.StartsWith("the client secret over HTTP (client: ", by, StringComparison.Ordinal);
            Assert.Equal((summary, $"{by} at cluster a"), (summary, await AuthorAsync(pair.Secondary, summary)));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task After_an_outage_a_secondary_names_all_authors_of_what_it_has_missed_and_no_earlier_one() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            using var client = await pair.Cluster.ConnectAsync(pair.Cluster.A);
            await pair.Cluster.ExpectAsync("topics create Orders -c a");
            await pair.UntilEqualAsync();
            var isDown = true;
            var polls = Tap.Intercept(pair.Cluster.A.Nodes[0], "POST /mirror/metadata", (http, next) =>
                isDown ? ResponseFaults.RejectAsync(http, ApiErrorCode.Unavailable) : next(http));
            await pair.Cluster.UntilAsync("the secondary starts over", () => polls.Requests.Count > 1);

            foreach (var (id, count) in new[] { ("one", 2), ("two", 3) })
            {
                client.ClientId = id;
                Assert.Empty(await client.ErrorsAsync(new CreatePartitionsRequest([new("Orders", count, null)], 10_000, false)));
            }

            isDown = false;

            const string Client = "the client secret over Kafka from 127.0.0.1";
            Assert.Equal(
                $"{Client} (client: one), {Client} (client: two) at cluster a",
                await AuthorAsync(pair.Secondary, "Changed topic Orders (partitions=3)"));
        });

    private static async Task<string> AuthorAsync(RegionClient region, string summary)
    {
        await region.UntilTimelineSaysAsync(summary);
        var entries = await region.GetAsync<List<ChangeEntry>>("api/timeline");
        return entries.First(entry => entry.Summary.Contains(summary, StringComparison.Ordinal)).By;
    }
}
