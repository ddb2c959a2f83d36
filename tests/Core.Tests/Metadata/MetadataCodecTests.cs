using System.Text;
using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Restore;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Tests.Metadata;

public sealed class MetadataCodecTests
{
    public static TheoryData<string, MetadataCommand> Golden { get; } = new()
    {
        { """{"v":1,"type":"CreateTopic","name":"orders","partitions":3,"replicationFactor":2,"config":{"a":"b"}}""", new CreateTopic("orders", 3, 2, new Dictionary<string, string>(StringComparer.Ordinal) { ["a"] = "b" }) },
        { """{"v":1,"type":"CreateTopic","name":"orders"}""", new CreateTopic("orders") },
        { """{"v":1,"type":"DeleteTopic","name":"orders","topicId":7}""", new DeleteTopic("orders", 7) },
        { """{"v":1,"type":"GrowTopic","name":"orders","partitions":4}""", new GrowTopic("orders", 4) },
        { """{"v":1,"type":"SetReplicationFactor","name":"orders","replicationFactor":2}""", new SetReplicationFactor("orders", 2) },
        { """{"v":1,"type":"RestoreTopic","name":"orders","topicId":7,"newName":"Old"}""", new RestoreTopic("orders", 7, "Old") },
        { """{"v":1,"type":"ForgetDeletedTopic","topicId":7}""", new ForgetDeletedTopic(7) },
        { """{"v":1,"type":"ForgetRestore","id":"r"}""", new ForgetRestore("r") },
        {
            """{"v":1,"type":"HoldTopic","name":"t","run":{"topic":"t","at":"1970-01-01T00:00:00+00:00","target":"t","replaces":true,"""
                + "\"startedMs\":5}}",
            new HoldTopic("t", new RestoreRun("t", DateTimeOffset.UnixEpoch, "t", Replaces: true, StartedMs: 5))
        },
        {
            """{"v":1,"type":"PutRestore","restore":{"id":"r","request":{"topics":[],"replaces":true,"isWhole":true,"""
                + """ "withoutGroups":false,"groups":[],"undoes":"q"},"startedAt":"1970-01-01T00:00:00+00:00",""".TrimStart()
                + """ "moment":"1970-01-01T00:00:00+00:00","topics":[{"source":"t","name":"t"}],"state":"creating",""".TrimStart()
                + """ "changedAt":"0001-01-01T00:00:00+00:00","positions":[],"scope":"noApplication","unconfirmed":[]}}""".TrimStart(),
            new PutRestore(
                new RestoreRecord("r", RestoreRequest.UndoOf("q"), DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch, [new("t", "t")]))
        },
        {
            """{"v":1,"type":"UpdateGroupConfig","name":"G","config":{"consumer.heartbeat.interval.ms":null,"""
                + "\"consumer.session.timeout.ms\":\"50000\"}}",
            new GroupConfig("G", SessionTimeoutMs: 50_000).ToCommand()
        },
        {
            """{"v":1,"type":"SoftDeleteTopic","name":"orders","clusterId":"a","topicId":7,"retires":true,"mirrorVersion":2}""",
            new SoftDeleteTopic("orders", "a", 7, true, 2)
        },
        {
            """{"v":1,"type":"RestoreMirroredTopic","topicId":7,"topic":{"name":"t","origin":{"clusterId":"a","topicId":3,"createdAt":"""
                + "\"1970-01-01T00:00:00+00:00\""
                + """},"generation":1,"baseEpoch":0,"partitions":2,"replicationFactor":3,"config":{}}}""",
            new RestoreMirroredTopic(
                7, new("t", new("a", 3, DateTimeOffset.UnixEpoch), 1, 0, 2, 3, new Dictionary<string, string>(StringComparer.Ordinal)))
        },
        { """{"v":1,"type":"UpdateTopicConfig","name":"orders","config":{"a":"\"é\"","b":null}}""", new UpdateTopicConfig("orders", new Dictionary<string, string?>(StringComparer.Ordinal) { ["a"] = "\"é\"", ["b"] = null }) },
        { """{"v":1,"type":"RegisterNode","nodeId":"n1","endpoint":"http://n1:80","incarnation":4,"zone":"z","capacity":2}""", new RegisterNode("n1", new Uri("http://n1:80"), 4, "z", 2) },
        { """{"v":1,"type":"UpdateNodeStatus","nodeId":"n1","status":"failed","incarnation":4}""", new UpdateNodeStatus("n1", NodeStatus.Failed, 4) },
        { """{"v":1,"type":"RemoveNode","nodeId":"n1"}""", new RemoveNode("n1") },
        {
            """{"v":1,"type":"AssignPartition","topic":"orders","partition":2,"channel":"orders-2","replicas":["n1","n2"],"leader":"n1","term":3,"topicId":7}""",
            new AssignPartition("orders", 2, "orders-2", ["n1", "n2"], "n1", 3, 7)
        },
        { """{"v":1,"type":"SetPartitionLeader","topic":"orders","partition":2,"term":3}""", new SetPartitionLeader("orders", 2, null, 3) },
        { """{"v":1,"type":"UpdateIsr","topic":"orders","partition":2,"isr":["n1"],"term":3,"topicId":7}""", new UpdateIsr("orders", 2, ["n1"], 3, 7) },
        { """{"v":1,"type":"SetHighWatermark","topic":"orders","partition":2,"highWatermark":9007199254740991}""", new SetHighWatermark("orders", 2, 9007199254740991) },
        { """{"v":1,"type":"CreateConsumerGroup","groupId":"g","protocol":"range"}""", new CreateConsumerGroup("g", "range") },
        {
            """{"v":1,"type":"UpdateConsumerGroup","groupId":"g","state":"completingRebalance","generation":2,"leader":"m","members":[{"memberId":"m","clientId":"c","topics":["orders"],"assignment":"0"}]}""",
            new UpdateConsumerGroup("g", GroupState.CompletingRebalance, 2, "m", [new GroupMember("m", "c", ["orders"], "0")])
        },
        { """{"v":1,"type":"CommitOffset","groupId":"g","topic":"orders","partition":0,"offset":12,"note":"n","topicId":7}""", new CommitOffset("g", "orders", 0, 12, "n", 7) },
        { """{"v":1,"type":"DeleteConsumerGroup","groupId":"g"}""", new DeleteConsumerGroup("g") },
        {
            """{"v":1,"type":"SetGroupMembership","groupId":"g","name":"G","membership":{"generation":3,"protocolType":"consumer","protocol":"range","leader":"m","members":[{"memberId":"m","clientId":"c","clientHost":"/h","sessionTimeoutMs":10000,"rebalanceTimeoutMs":60000,"protocols":[{"name":"range","metadata":"AQ=="}],"assignment":"Ag=="}]}}""",
            new SetGroupMembership(
                "g",
                "G",
                new GroupMembership(
                    3,
                    "consumer",
                    "range",
                    "m",
                    [new KeptMember("m", null, "c", "/h", 10_000, 60_000, [new KeptProtocol("range", [1])], [2])]))
        },
        {
            """{"v":1,"type":"SetMirrorState","state":{"lineage":"00000000-0000-0000-0000-000000000000","kafkaClusterId":"a","slots":"""
                + """["a","b"],"topics":"all","epoch":8,"highestEpoch":9,"baseEpoch":1,"source":"a","version":3}}""",
            new SetMirrorState(new MirrorState(Guid.Empty, "a", ["a", "b"], TopicFilter.All)
            {
                Epoch = 8,
                HighestEpoch = 9,
                BaseEpoch = 1,
                Source = "a",
                Version = 3,
            })
        },
        {
            """{"v":1,"type":"MirrorTopic","topic":{"name":"orders","origin":{"clusterId":"a","topicId":7,"createdAt":"1970-01-01T00"""
                + """:00:00+00:00"},"generation":2,"baseEpoch":1,"partitions":4,"replicationFactor":3,"config":{"a":"b"}}}""",
            new MirrorTopic(new PortableTopic(
                "orders", new TopicOrigin("a", 7, DateTimeOffset.UnixEpoch), 2, 1, 4, 3, new Dictionary<string, string> { ["a"] = "b" }))
        },
        {
            """{"v":1,"type":"UpdateModernGroup","groupId":"g","name":"G","change":{"epoch":4,"assignor":"range","members":{"A":{"clie"""
                + """ntId":"c","clientHost":"h","subscription":"k","rebalanceTimeoutMs":9,"epoch":3,"previousEpoch":1,"assigned":[{"topi"""
                + """cId":"00000000-0000-0000-0000-000000000000","partitions":[0,2],"since":3}],"revoking":[]}},"targets":{"B":null},"su"""
                + """bscriptions":{"k":{"names":["t"],"pattern":"p","principals":["ann"],"topicsHash":"x"}},"topics":{"00000000-0000-000"""
                + """0-0000-000000000000":"t"}}}""",
            new UpdateModernGroup("g", "G", new(4, "range")
            {
                Members = new Dictionary<string, ModernMember?>
                {
                    ["A"] = new("c", "h", "k", 9) { Epoch = 3, PreviousEpoch = 1, Assigned = [new(Guid.Empty, [0, 2], 3)] },
                },
                Targets = new Dictionary<string, IReadOnlyList<TopicAssignment>?> { ["B"] = null },
                Subscriptions = new Dictionary<string, Subscription?> { ["k"] = new(["t"], "p", ["ann"]) { TopicsHash = "x" } },
                Topics = new Dictionary<Guid, string?> { [Guid.Empty] = "t" },
            })
        },
        { """{"v":1,"type":"RetireTopic","name":"orders","topicId":7,"mirrorVersion":3}""", new RetireTopic("orders", 7, 3) },
        { """{"v":1,"type":"DropRetiredTopic","topicId":7}""", new DropRetiredTopic(7) },
        {
            """{"v":1,"type":"StageCommand","index":0,"command":{"type":"DeleteConsumerGroup","groupId":"g"}}""",
            new StageCommand(0, new DeleteConsumerGroup("g"))
        },
        {
            """{"v":1,"type":"SetCut","staged":1,"retired":0,"cut":{"at":"1970-01-01T00:00:00+00:00","isSynchronous":true"""
            + ""","isOnlySecondary":false}}""",
            new SetCut(1, 0, new(DateTimeOffset.UnixEpoch, IsSynchronous: true, IsOnlySecondary: false))
        },
        {
            """{"v":1,"type":"PutUser","name":"ann","verifiers":[{"mechanism":"sha256","iterations":4096,"salt":"AQ==","current":{"sto"""
                + """redKey":"a","serverKey":"b"},"previous":{"storedKey":"c","serverKey":"d"}}],"mustBeNew":false,"ifStoredKey":"c"}""",
            new PutUser("ann", [new(ScramMechanism.Sha256, 4_096, "AQ==", new("a", "b"), new("c", "d"))], IfStoredKey: "c")
        },
        { """{"v":1,"type":"DeleteUser","name":"ann","mechanism":"sha512"}""", new DeleteUser("ann", ScramMechanism.Sha512) },
        {
            """{"v":1,"type":"CreateAcls","acls":[{"user":"ann","resource":"topic","name":"o","pattern":"prefixed","operation":"alterC"""
                + """onfigs","deny":true}]}""",
            new CreateAcls([new Acl("ann", AclResource.Topic, "o", AclPattern.Prefixed, AclOperation.AlterConfigs, Deny: true)])
        },
        {
            """{"v":1,"type":"DeleteAcls","acls":[{"user":"*","resource":"group","name":"g","pattern":"literal","operation":"read","de"""
                + """ny":false}]}""",
            new DeleteAcls([new Acl("*", AclResource.Group, "g", AclPattern.Literal, AclOperation.Read)])
        },
        {
            """{"v":1,"type":"PutTransactionalProducer","producer":{"transactionalId":"x","producerId":7,"epoch":2,"timeoutMs":900,"ver"""
                + """sion":5,"idleVersion":4,"txnId":3,"committed":true,"lastProducerId":-1,"lastEpoch":-1,"clusterEpoch":8}}""",
            new PutTransactionalProducer(
                new("x", 7, 2, 900) { Version = 5, IdleVersion = 4, TxnId = 3, Committed = true, ClusterEpoch = 8 })
        },
        { """{"v":1,"type":"DeleteTransactionalProducer","transactionalId":"x"}""", new DeleteTransactionalProducer("x") },
        {
            """{"v":1,"type":"PutTransaction","transaction":{"txnId":3,"transactionalId":"x","producerId":7,"phase":"committed","expire"""
                + """sAt":"1970-01-01T00:00:00+00:00","partitions":[{"topic":"o","partition":1,"lastLsn":8,"markerLsn":9}],"grou"""
                + """ps":["g"],"offsets":[{"groupId":"g","topic":"i","partition":0,"offset":6,"note":"n","previous":2,"version":5}],"mer"""
                + """gedFrom":1}}""",
            new PutTransaction(new(3, "x", 7, TransactionPhase.Committed, DateTimeOffset.UnixEpoch)
            {
                Partitions = [new("o", 1, 8, 9)],
                Groups = ["g"],
                Offsets = [new("g", "i", 0, 6, "n", 2) { Version = 5 }],
                MergedFrom = 1,
            })
        },
        {
            """{"v":1,"type":"DecideTransaction","txnId":3,"commit":true,"version":5,"lastLsns":[8]}""",
            new DecideTransaction(3, true, 5, [8])
        },
        { """{"v":1,"type":"DeleteTransaction","txnId":3}""", new DeleteTransaction(3) },
        {
            """{"v":1,"type":"SetTransactionReport","report":{"epoch":8,"isDone":true,"aborted":2,"completed":3,"tornCount":1,"torn":[{"t"""
                + """ransactionalId":"x","producerId":7,"txnId":3,"startedAt":"1970-01-01T00:00:00+00:00","reason":"r"}]}}""",
            new SetTransactionReport(new(8, true, 2, 3, 1) { Torn = [new("x", 7, 3, DateTimeOffset.UnixEpoch, "r")] })
        },
        { """{"v":1,"type":"SetKnownTransactions","knownId":5}""", new SetKnownTransactions(5) },
    };

    [Theory]
    [MemberData(nameof(Golden))]
    public void A_command_has_these_bytes_and_they_are_this_command(string bytes, MetadataCommand command)
    {
        Assert.Equal(bytes, Encoding.UTF8.GetString(MetadataCodec.Encode(command)));
        var decoded = MetadataCodec.Decode(Encoding.UTF8.GetBytes(bytes));
        Assert.Equivalent(command, decoded, strict: true);
        Assert.Equal(bytes, Encoding.UTF8.GetString(MetadataCodec.Encode(decoded)));
    }

    [Fact]
    public void Every_type_of_command_has_golden_bytes() => Assert.Equal(
        typeof(MetadataCommand).Assembly.GetTypes().Where(t => t.IsSubclassOf(typeof(MetadataCommand))).Select(t => t.Name).Order(StringComparer.Ordinal),
        Golden.Select(g => g.Data.Item2.GetType().Name).Distinct().Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("""{"v":2,"type":"CreateTopic","name":"orders"}""", "CreateTopic", 2)]
    [InlineData("""{"v":1,"type":"MoveTopic","name":"orders"}""", "MoveTopic", 1)]
    [InlineData("""{"v":7,"type":"MoveTopic","to":{"anything":[1]}}""", "MoveTopic", 7)]
    public void A_command_of_a_newer_writer_stops_with_its_type_and_version(string bytes, string type, long version)
    {
        var e = Assert.Throws<UnknownMetadataCommandException>(() => MetadataCodec.Decode(Encoding.UTF8.GetBytes(bytes)));
        Assert.Equal((type, version), (e.Type, e.Version));
        Assert.Contains($"'{type}' in format version {version}", e.Message, StringComparison.Ordinal);
        Assert.Matches("newer version.*upgrade", e.Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("""{"type":"CreateTopic","name":"orders"}""")]
    [InlineData("""{"v":"1","type":"CreateTopic","name":"orders"}""")]
    [InlineData("""{"v":1,"name":"orders","type":"CreateTopic"}""")]
    [InlineData("""{"v":1,"type":"CreateTopic"}""")]
    [InlineData("""{"v":1,"type":"CreateTopic","name":null}""")]
    [InlineData("""{"v":1,"type":"CreateTopic","name":"orders","more":1}""")]
    [InlineData("""{"v":1,"type":"CreateTopic","name":"orders","name":"orders"}""")]
    [InlineData("""{"v":1,"type":"CreateTopic","name":"orders","partitions":"3"}""")]
    [InlineData("""{"v":1,"type":"CreateTopic","name":"orders"}}""")]
    [InlineData("""{"v":1,"type":"UpdateNodeStatus","nodeId":"n1","status":"asleep"}""")]
    public void What_is_no_command_is_damaged(string bytes) => Assert.Throws<InvalidDataException>(() => MetadataCodec.Decode(Encoding.UTF8.GetBytes(bytes)));

    [Fact, Tier(Tier.Gate)]
    public void Every_prefix_of_every_command_is_damaged()
    {
        foreach (var bytes in Golden.Select(g => Encoding.UTF8.GetBytes(g.Data.Item1)))
        {
            for (var length = 0; length < bytes.Length; length++)
            {
                Assert.Throws<InvalidDataException>(() => { MetadataCodec.Decode(bytes.AsSpan(0, length)); });
            }
        }
    }

    [Fact, Tier(Tier.Gate)]
    public void A_flipped_bit_gives_a_command_or_one_of_the_two_errors()
    {
        foreach (var bytes in Golden.Select(g => Encoding.UTF8.GetBytes(g.Data.Item1)))
        {
            for (var bit = 0; bit < bytes.Length * 8; bit += 7)
            {
                var flipped = (byte[])bytes.Clone();
                flipped[bit / 8] ^= (byte)(1 << (bit % 8));
                var e = Record.Exception(() => MetadataCodec.Decode(flipped));
                Assert.True(e is null or InvalidDataException or UnknownMetadataCommandException, $"{Encoding.UTF8.GetString(flipped)}: {e}");
            }
        }
    }

    [Fact]
    public void A_request_may_have_its_type_anywhere_and_no_unknown_or_missing_or_repeated_member()
    {
        static MetadataCommandsRequest? Read(string command) => JsonSerializer.Deserialize<MetadataCommandsRequest>($$"""{"commands":[{{command}}]}""", BatonJson.RequestOptions);
        Assert.Equal(new CreateTopic("orders", 3), Assert.Single(Read("""{"name":"orders","partitions":3,"type":"CreateTopic"}""")!.Commands!));
        Every.Item(
            [
                """{"type":"CreateTopic","name":"orders","topic":"orders"}""", """{"type":"CreateTopic"}""", """{"type":"MoveTopic","name":"orders"}""", """{"name":"orders"}""",
                """{"type":"CreateTopic","type":"DeleteTopic","name":"orders"}""", """{"type":"SetHighWatermark","topic":"orders","partition":1}""",
            ],
            command => Assert.ThrowsAny<Exception>(() => Read(command)));
    }

    [Fact]
    public void What_follows_from_the_state_of_the_cluster_is_internal() => Assert.Equal(
        [
            "AssignPartition", "DecideTransaction", "DeleteTransaction", "DeleteTransactionalProducer", "DropRetiredTopic",
            "ForgetDeletedTopic", "ForgetRestore", "HoldTopic", "MirrorTopic", "PutRestore", "PutTransaction", "PutTransactionalProducer",
            "RegisterNode", "RemoveNode",
            "RestoreMirroredTopic", "RetireTopic", "SetCut", "SetGroupMembership", "SetHighWatermark", "SetKnownTransactions",
            "SetMirrorState", "SetPartitionLeader", "SetTransactionReport", "SoftDeleteTopic", "StageCommand", "UpdateIsr",
            "UpdateModernGroup", "UpdateNodeStatus",
        ],
        Golden.Select(g => g.Data.Item2).Where(c => c.IsInternal).Select(c => c.GetType().Name).Distinct().Order(StringComparer.Ordinal));
}
