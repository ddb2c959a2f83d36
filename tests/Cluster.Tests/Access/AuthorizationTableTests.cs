using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using static Baton.Cluster.Tests.Access.KafkaUsers;

namespace Baton.Cluster.Tests.Access;

/// <summary>
/// Every API, sent by a user for each single right, by one with none, and by the superuser. A user is named after its right, which is on
/// the cluster or on the names that start with "t". Everyone may read the topic and the group "open", and describe the topics "tm…".
/// The rows about transactions have more: everyone may use the transactional id "open", and write the topic "writable".
/// </summary>
public sealed class AuthorizationTableTests
{
    private const KafkaError Topic = KafkaError.TopicAuthorizationFailed;
    private const KafkaError Group = KafkaError.GroupAuthorizationFailed;
    private const KafkaError Cluster = KafkaError.ClusterAuthorizationFailed;
    private const KafkaError Transaction = KafkaError.TransactionalIdAuthorizationFailed;
    private const KafkaError Anyone = KafkaError.None;
    private const string Superuser = "root";
    private const string DescribesTopic = "Topic.Describe Topic.Read Topic.Write Topic.Delete Topic.Alter";
    private const string DescribesGroup = "Group.Describe Group.Read Group.Write Group.Delete Group.Alter";
    private const string DescribesCluster = "Cluster.Describe Cluster.Read Cluster.Write Cluster.Delete Cluster.Alter";
    private const string WritesId = "TransactionalId.Write";
    private const string DescribesId =
        "TransactionalId.Describe TransactionalId.Read TransactionalId.Write TransactionalId.Delete TransactionalId.Alter";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Every_api_is_served_with_the_rights_that_Kafka_requires_and_denied_without_effect_with_all_others(bool transactions) =>
        KafkaScenario.RunAsync(async s =>
        {
            var users = await AddUsersAsync(s, transactions);
            await s.CreateTopicAsync("t");
            await s.CreateTopicAsync("open");
            var id = (await s.Client.MetadataAsync("t")).Topics[0].TopicId;
            var nodeCalls = CountGatewayCalls(s.Node);

            Assert.Equal(
                KafkaApi.All.Select(a => a.Request.Name).Order(StringComparer.Ordinal),
                Table("", default).Select(row => row.Request.GetType().Name).Distinct().Order(StringComparer.Ordinal));

            var wrong = new List<string>();
            foreach (var user in users.Append(Superuser))
            {
                using var client = await s.LogInAsync(user, user == Superuser ? Region.ClientSecret : Password);
                foreach (var row in Table(user, id).Where(row => row.IsTransactional == transactions))
                {
                    var before = nodeCalls();
                    var errors = await client.ErrorsAsync(row.Request, row.Version);
                    KafkaError[] denials = [.. errors.Intersect([Topic, Group, Cluster, Transaction])];
                    KafkaError[] expected = row.Allows(user) ? [] : [row.Denial];
                    if (!denials.SequenceEqual(expected) || (denials.Length > 0 && !row.OnlyReads && nodeCalls() > before))
                    {
                        wrong.Add($"{user}: {row} got [{string.Join(' ', denials)}] after {nodeCalls() - before} calls to the node");
                    }
                }
            }

            Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        });

    /// <summary>Its POSTs, batches and reads. The control plane has another secret, and a poll for changes names no channel.</summary>
    private static Func<int> CountGatewayCalls(Server node)
    {
        var (posts, batches, fetches) = (0, LinkTap.Batches(node), LinkTap.Fetches(node));
        Tap.Intercept(node, "POST *", (http, next) =>
        {
            posts += http.Request.Headers.Authorization == $"Bearer {Region.ClientSecret}" ? 1 : 0;
            return next(http);
        });
        return () => posts + batches.Count + fetches.Requests.Count(read => read.Fetch.Channels is { Count: > 0 });
    }

    private static Row[] Table(string user, Guid id)
    {
        var batch = RecordBatch.Of([new KafkaRecord(0, VirtualClock.Start.ToUnixTimeMilliseconds(), null, new byte[1], [])]);
        var fetch = new FetchRequest(-1, 0, 1, 1_000, 0, 0, -1, [new("t", id, [new(0, -1, 0, -1, -1, 1_000)])], [], "");
        return
        [
            new(new ApiVersionsRequest("test", "1"), Anyone),
            new(new SaslHandshakeRequest("PLAIN"), Anyone),
            new(new SaslAuthenticateRequest(new byte[1]), Anyone),
            new(new DescribeClusterRequest(true), Anyone),
            new(new ListGroupsRequest([]), Anyone),
            new(new MetadataRequest(null), Anyone),

            new(new ProduceRequest(null, -1, 30_000, [new("t", [new(0, batch)])]), Topic, "Topic.Write"),
            new(fetch, Topic, "Topic.Read"),
            new(fetch, Topic, "Topic.Read", Version: 12),
            new(fetch with { ReplicaId = 1 }, Topic, "Topic.Read", Version: 4),
            new(new ListOffsetsRequest(-1, 0, [new("t", [new(0, -1, -1)])]), Topic, DescribesTopic),
            new(new DeleteRecordsRequest([new("t", [new(0, 0)])], 0), Topic, "Topic.Delete"),
            new(new InitProducerIdRequest(null, 0), Cluster, "Topic.Write Cluster.IdempotentWrite"),

            new(new FindCoordinatorRequest("", 1, ["t"]), Transaction, DescribesId),
            new(new FindCoordinatorRequest("t", 1, []), Transaction, DescribesId, Version: 3),
            new(new InitProducerIdRequest("t", 0), Transaction, WritesId),
            new(new ProduceRequest("t", -1, 30_000, [new("writable", [new(0, batch)])]), Transaction, WritesId),
            new(new AddPartitionsToTxnRequest("t", 1, 0, [new("writable", [0])]), Transaction, WritesId),
            new(new AddPartitionsToTxnRequest("open", 1, 0, [new("writable", [0]), new("t", [0])]), Topic, "Topic.Write"),
            new(new AddOffsetsToTxnRequest("t", 1, 0, "open"), Transaction, WritesId),
            new(new AddOffsetsToTxnRequest("open", 1, 0, "t"), Group, "Group.Read"),
            new(new TxnOffsetCommitRequest("t", "open", 1, 0, -1, "", null, [new("open", [new(0, 1)])]), Transaction, WritesId),
            new(new TxnOffsetCommitRequest("open", "t", 1, 0, -1, "", null, [new("open", [new(0, 1)])]), Group, "Group.Read"),
            new(new TxnOffsetCommitRequest("open", "open", 1, 0, -1, "", null, [new("t", [new(0, 1)])]), Topic, "Topic.Read"),
            new(new EndTxnRequest("t", 1, 0, true), Transaction, WritesId),
            new(new DescribeProducersRequest([new("t", [0])]), Topic, "Topic.Read"),
            new(new DescribeTransactionsRequest(["t"]), Transaction, DescribesId),
            new(new ListTransactionsRequest([], []), Anyone),

            new(new MetadataRequest([new("t")]), Topic, DescribesTopic),
            new(new MetadataRequest([new("t")]), Topic, DescribesTopic, Version: 0),
            new(new MetadataRequest([new("t-missing")], AllowAutoTopicCreation: false), Topic, DescribesTopic),
            new(new MetadataRequest([new(id, "open")]), Topic, DescribesTopic),
            new(new MetadataRequest([new($"tm{user}")]), Topic, "Topic.Create Cluster.Create"),
            new(new CreateTopicsRequest([new($"tc{user}", 1, 1, [], [])], 60_000, false), Topic, "Topic.Create Cluster.Create"),
            new(new DeleteTopicsRequest([new("t-missing", default)], [], 60_000), Topic, "Topic.Delete Cluster.Delete"),
            new(new DeleteTopicsRequest([], ["t-missing"], 60_000), Topic, "Topic.Delete Cluster.Delete", Version: 5),
            new(new CreatePartitionsRequest([new("t", 2, null)], 60_000, true), Topic, "Topic.Alter"),
            new(new DescribeConfigsRequest([new(2, "t", null)], false), Topic, "Topic.DescribeConfigs Topic.AlterConfigs"),
            new(new DescribeConfigsRequest([new(4, "", null)], false), Cluster, "Cluster.DescribeConfigs Cluster.AlterConfigs"),
            new(new AlterConfigsRequest([new(2, "t", [new("retention.ms", "-1")])], false), Topic, "Topic.AlterConfigs"),
            new(new AlterConfigsRequest([new(4, "", [])], false), Cluster, "Cluster.AlterConfigs"),
            new(new IncrementalAlterConfigsRequest([new(2, "t", [new("retention.ms", 0, "-1")])], false), Topic, "Topic.AlterConfigs"),
            new(new IncrementalAlterConfigsRequest([new(4, "", [])], false), Cluster, "Cluster.AlterConfigs"),
            new(new DescribeConfigsRequest([new(32, "t", null)], false), Group, "Group.DescribeConfigs Group.AlterConfigs"),
            new(new AlterConfigsRequest([new(32, "t", [])], false), Group, "Group.AlterConfigs"),
            new(new IncrementalAlterConfigsRequest([new(32, "t", [])], false), Group, "Group.AlterConfigs"),
            new(new ListConfigResourcesRequest([]), Cluster, "Cluster.DescribeConfigs Cluster.AlterConfigs"),

            new(new FindCoordinatorRequest("", 0, ["t"]), Group, DescribesGroup),
            new(new FindCoordinatorRequest("t", 0, []), Group, DescribesGroup, Version: 3),
            new(new JoinGroupRequest("t", 30_000, 30_000, "", null, "consumer", []), Group, "Group.Read"),
            new(new SyncGroupRequest("t", 1, "m", null, null, null, []), Group, "Group.Read"),
            new(new HeartbeatRequest("t", 1, "m", null), Group, "Group.Read"),
            new(new LeaveGroupRequest("t", "m", []), Group, "Group.Read"),
            new(new OffsetCommitRequest("t", 1, "m", null, -1, [new("open", [new(0, 1)])]), Group, "Group.Read"),
            new(new OffsetCommitRequest("open", 1, "m", null, -1, [new("t", [new(0, 1)])]), Topic, "Topic.Read"),
            new(new OffsetFetchRequest("", null, [new("t", null)], false), Group, DescribesGroup),
            new(new OffsetFetchRequest("t", [new("open", [0])], [], false), Group, DescribesGroup, Version: 1),
            new(new OffsetFetchRequest("t", null, [], false), Group, DescribesGroup, Version: 7),
            new(new OffsetFetchRequest("", null, [new("open", [new("t", [0])])], false), Topic, DescribesTopic, OnlyReads: true),
            new(new OffsetFetchRequest("open", [new("t", [0])], [], false), Topic, DescribesTopic, Version: 7, OnlyReads: true),
            new(new OffsetDeleteRequest("t", [new("open", [0])]), Group, "Group.Delete"),
            new(new OffsetDeleteRequest("open", [new("t", [0])]), Topic, "Topic.Read"),
            new(new DescribeGroupsRequest(["t"]), Group, DescribesGroup),
            new(new DeleteGroupsRequest(["t"]), Group, "Group.Delete"),
            new(new ConsumerGroupHeartbeatRequest("t", "m", 1), Group, "Group.Read"),
            new(new ConsumerGroupHeartbeatRequest("open", "m", 0, SubscribedTopicNames: ["open", "t"]), Topic, DescribesTopic),
            new(new ConsumerGroupDescribeRequest(["t"]), Group, DescribesGroup),

            new(new DescribeLogDirsRequest(null), Cluster, DescribesCluster),
            new(new ElectLeadersRequest(0, [new("t", [0])], 0), Cluster, "Cluster.Alter"),
            new(new AlterPartitionReassignmentsRequest(0, true, [new("t", [new(0, null)])]), Cluster, "Cluster.Alter"),
            new(new ListPartitionReassignmentsRequest(0, null), Cluster, DescribesCluster),
            new(new DescribeClientQuotasRequest([], false), Cluster, "Cluster.DescribeConfigs Cluster.AlterConfigs"),
            new(new AlterClientQuotasRequest([new([new("user", "other")], [])], false), Cluster, "Cluster.AlterConfigs"),
            new(new DescribeAclsRequest(1, null, 1, null, null, 1, 1), Cluster, DescribesCluster),
            new(new CreateAclsRequest([new(2, "other", 3, "User:other", "*", 3, 3)]), Cluster, "Cluster.Alter"),
            new(new DeleteAclsRequest([new(2, "other", 3, null, null, 1, 1)]), Cluster, "Cluster.Alter"),
            new(new DescribeUserScramCredentialsRequest(null), Cluster, DescribesCluster),
            new(new AlterUserScramCredentialsRequest([new("other", 1)], []), Cluster, "Cluster.Alter"),
        ];
    }

    private static async Task<string[]> AddUsersAsync(KafkaScenario s, bool transactions)
    {
        Acl[] single =
        [
            .. from resource in Enum.GetValues<AclResource>()
               from operation in Enum.GetValues<AclOperation>()
               let user = $"{resource}.{operation}"
               select resource == AclResource.Cluster
                   ? OnCluster(user, operation)
                   : new Acl(user, resource, "t", AclPattern.Prefixed, operation),
        ];
        Acl[] common =
        [
            OnTopic(Acl.Wildcard, AclOperation.Read, "open"),
            OnGroup(Acl.Wildcard, AclOperation.All, "open"),
            new(Acl.Wildcard, AclResource.Topic, "tm", AclPattern.Prefixed, AclOperation.Describe),
        ];
        Acl[] ofTransactions =
        [
            OnTopic(Acl.Wildcard, AclOperation.Write, "writable"),
            new(Acl.Wildcard, AclResource.TransactionalId, "open", AclPattern.Literal, AclOperation.Write),
        ];
        common = transactions ? [.. common, .. ofTransactions] : common;
        string[] users = ["nobody", .. single.Select(a => a.User)];
        await s.ChangeUsersAsync([.. users.Select(u => new PutUser(u, Verifiers)), new CreateAcls([.. single, .. common])]);
        return users;
    }

    /// <summary>A request, its error, and the rights of which any one allows it. All on a resource stands for each right on it.</summary>
    private sealed record Row(object Request, KafkaError Denial, string Rights = "", short? Version = null, bool OnlyReads = false)
    {
        public bool IsTransactional => Denial == Transaction || Request.GetType().Name.Contains("Txn", StringComparison.Ordinal);

        public bool Allows(string user) => Denial == Anyone || Rights.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Any(right => user == Superuser || user == right || user == $"{right.Split('.')[0]}.All");
    }
}
