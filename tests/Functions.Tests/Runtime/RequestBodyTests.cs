using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Runtime;

namespace Baton.Functions.Tests.Runtime;

/// <summary>
/// Every body that a server reads, found by reflection, with each of its members left out in turn, those of the objects in it included. A
/// body without one that is not in the table is refused with its name: whoever adds a member that may be left out says here what it means
/// when it is, and sees to it that it means nothing else.
/// </summary>
public sealed partial class RequestBodyTests
{
    private static readonly Dictionary<string, string> MeaningOfNone = new(StringComparer.Ordinal)
    {
        // Restores and erasures.
        ["TopicRestoreRequest.newName"] = "the topic's own name",
        ["TopicRestoreRequest.replace"] = "a topic of that name is a conflict",
        ["TopicRestoreRequest.dryRun"] = "the restore starts",
        ["RestoreRequest.at"] = "it is an undo",
        ["RestoreIdStep.problem"] = "an operator cancels the restore",
        ["EraseRemnantsRequest.topicIds"] = "the remnants are only listed",
        ["EraseRemnantsRequest.onlyMirrored"] = "this cluster's own topics count too",
        ["EraseRemnantsRequest.id"] = "it joins a running erasure that has none either",
        ["EraseRequest.dryRun"] = "the records are erased",
        ["EraseRequest.id"] = "it joins a running erasure that has none either",

        // Writes of clients.
        ["AppendRequest.producer"] = "nothing says that the write has come before: it is appended each time",
        ["ProducerStamp.sequence"] = "the same",
        ["MessageBody.payload"] = "refused with its index: it could be binary, in a body of the other form",
        ["MessageBody.vchannel"] = "the channel itself",
        ["MessageBody.key"] = "no key",
        ["ProduceMessagesRequest.producer"] = "a retry by the client is appended again",
        ["NewMessage.value"] = "null",
        ["NewMessage.key"] = "null",
        ["NewMessage.headers"] = "none",
        ["NewMessage.timestamp"] = "the gateway's time",
        ["MessageHeader.value"] = "null",
        ["BeginTransactionRequest.keepaliveMs"] = "the node's default",

        // The catalogue.
        ["MetadataCommandsRequest.commands"] = "refused: a list of 1 to 1,000 is asked for",
        ["CreateTopic.partitions"] = "Metadata:DefaultPartitions",
        ["CreateTopic.replicationFactor"] = "Metadata:DefaultReplicationFactor",
        ["CreateTopic.config"] = "no settings",
        ["DeleteTopic.topicId"] = "whichever has the name",
        ["RestoreTopic.newName"] = "the name that it had",
        ["SoftDeleteTopic.topicId"] = "whichever has the name",
        ["SoftDeleteTopic.retires"] = "it is deleted",
        ["SoftDeleteTopic.mirrorVersion"] = "in any role",
        ["RegisterNode.zone"] = "no failure domain",
        ["RegisterNode.capacity"] = "1, as of any other node",
        ["UpdateNodeStatus.incarnation"] = "whichever is known",
        ["AssignPartition.leader"] = "none: the partition is offline. Nulls are written so",
        ["AssignPartition.topicId"] = "whichever has the name",
        ["SetPartitionLeader.leader"] = "none: the partition is offline. Nulls are written so",
        ["SetPartitionLeader.topicId"] = "whichever has the name",
        ["UpdateIsr.topicId"] = "whichever has the name",
        ["SetHighWatermark.topicId"] = "whichever has the name",
        ["CreateConsumerGroup.protocol"] = "none",
        ["UpdateConsumerGroup.state"] = "stays",
        ["UpdateConsumerGroup.generation"] = "stays",
        ["UpdateConsumerGroup.leader"] = "stays",
        ["UpdateConsumerGroup.members"] = "stay",
        ["GroupMember.clientId"] = "none",
        ["GroupMember.topics"] = "none",
        ["GroupMember.assignment"] = "none",
        ["CommitOffset.note"] = "none",
        ["ResumeRequest.positions"] = "refused: a list of up to 1,000 is asked for",
        ["CommitOffset.topicId"] = "whichever has the name",
        ["OffsetResetRequest.dryRun"] = "the offsets are written",
        ["OffsetReset.ifOffset"] = "whatever is committed",
        ["OffsetReset.metadata"] = "none",
        ["OffsetReset.topicId"] = "whichever has the name",
        ["PutUser.mustBeNew"] = "an existing user's verifiers are replaced",
        ["PutUser.ifStoredKey"] = "whatever its password is",
        ["ScramVerifier.previous"] = "no rotation is open",
        ["DeleteUser.mechanism"] = "the user and its ACLs",
        ["Acl.deny"] = "it allows",
        ["Quota.user"] = "it does not depend on the user",
        ["Quota.clientId"] = "it does not depend on the client id",
        ["Quota.bytesPerSecond"] = "the quota is removed",
        ["SuspendedProtection.maxLagMs"] = "no limit is suspended",
        ["SuspendedProtection.witness"] = "no witness is suspended",
        ["SuspendedProtection.isRestoring"] = "they stay suspended",
        ["WitnessConfiguration.uri"] = "it is rejected with the form of a witness URL",

        // Orders to nodes, and what clusters send each other.
        ["OpenChannelRequest.replicas"] = "nothing: replicas follow by their own assignments",
        ["ClusterHistoryRequest.peer"] = "the node's own cluster",
        ["NodeProbeRequest.hasWitness"] = "no report is sent",
        ["MirrorPeer.token"] = "none is sent",
        ["MirrorPeer.kafka"] = "it has no Kafka address",
        ["RepairRequest.scan"] = "no job starts",
        ["RepairRequest.apply"] = "nothing is repaired",
        ["RepairRequest.withoutSecondary"] = "a secondary that cannot be asked fails the scan",
        ["BroadcastMessage.payload"] = "no content",
        ["BroadcastMessage.alterReplicateConfig"] = "it changes no configuration; refused with the kind that does",
        ["AlterReplicateConfig.forced"] = "a change like any other",
        ["AlterReplicateConfig.ignored"] = "a change that is in force",
        ["ReadMessage.vchannel"] = "the channel itself",
        ["ReadMessage.key"] = "no key",
        ["ReadMessage.txnId"] = "no transaction; refused with a record that is of one",
        ["ReadMessage.keepaliveMs"] = "what was replicated never expires",
        ["ReadMessage.broadcastId"] = "no broadcast; refused with a record that is of one",
        ["ReadMessage.commitLsn"] = "readers alone are told",
        ["ReadMessage.source"] = "written by the source itself",
        ["PartitionPosition.compactedLsn"] = "nothing is compacted",
        ["PartitionPosition.removedTombstoneLsn"] = "the log lacks no tombstone",
        ["MirrorMetadataRequest.waitMs"] = "no wait",
        ["WantedTopicRequest.partitions"] = "the primary's default",
        ["WantedTopicRequest.replicationFactor"] = "the primary's default",
        ["WantedTopicRequest.config"] = "no settings",
        ["PastTransactionsRequest.epoch"] = "this cluster has committed the transactions",
        ["BarrierRequest.metadataLsn"] = "any state of the node's metadata",
        ["BarrierRequest.needsNewAcks"] = "earlier acknowledgements count",
        ["SetCut.cut"] = "the secondary has no cut",
        ["RetireTopic.mirrorVersion"] = "in any role",
        ["OffsetsRequest.channels"] = "refused: channels are asked for",
        ["OffsetsRequest.isolation"] = "what is committed",
        ["ChannelTime.term"] = "whatever its term is",
        ["GroupMembership.protocolType"] = "the group has no members",
        ["GroupMembership.protocol"] = "the group has no members",
        ["GroupMembership.leader"] = "the group has no members",
        ["KeptMember.instanceId"] = "no static member",
        ["TransactionLookup.producerId"] = "the request is no Produce",
        ["TransactionLookup.epoch"] = "the request is no Produce",
        ["TransactionLookup.partitions"] = "the request is no Produce",
        ["PartitionsRequest.txnId"] = "no transaction is reported on",
        ["PartitionsRequest.producerId"] = "no transaction is reported on",
        ["PartitionsRequest.commit"] = "no marker is written",
        ["PartitionsRequest.sinceTxnId"] = "open transactions and commits are not listed",
        ["DecideTransaction.lastLsns"] = "the record is of 0.4.0 or later, or the cluster has no secondary",
        ["TransactionReport.aborted"] = "none",
        ["TransactionReport.completed"] = "none",
        ["TransactionReport.tornCount"] = "none",
        ["ReplicaConnectRequest.leaderEndpoint"] = "the replica knows it by its assignment",
        ["ReplicaCatchUpRequest.waitMs"] = "answered at once",
        ["ReplicaRebuildRequest.waitMs"] = "answered at once",
        ["ChannelHistoryRequest.lsn"] = "no record is returned",
        ["ChannelHistoryRequest.verifySnapshot"] = "no snapshot is read",

        // The control plane.
        ["UpdateReplicateConfigurationRequest.configuration"] = "refused: a configuration is asked for",
        ["UpdateReplicateConfigurationRequest.forceUpdate"] = "a change like any other",
        ["UpdateReplicateConfigurationRequest.waitMs"] = "ten seconds",
        ["UpdateReplicateConfigurationRequest.dryRun"] = "it is carried out",
        ["ReplicateConfiguration.clusters"] = "refused by the validator, which names it",
        ["ReplicateConfiguration.topology"] = "no replication",
        ["ReplicateCluster.clusterId"] = "refused by the validator, which names it",
        ["ReplicateCluster.uri"] = "refused by the validator, which names it",
        ["ReplicateCluster.pchannels"] = "refused by the validator, which names it",
        ["ReplicateCluster.token"] = "the cluster takes calls without one",
        ["ReplicateTopology.edges"] = "no replication",
        ["ReplicateEdge.source"] = "refused by the validator, which names it",
        ["ReplicateEdge.target"] = "refused by the validator, which names it",
        ["JoinNodeRequest.zone"] = "no failure domain",
        ["JoinNodeRequest.capacity"] = "1, as of any other node",
        ["JoinNodeRequest.instance"] = "nothing says that the process is another than before",
        ["HeartbeatRequest.leaving"] = "refused",
        ["HeartbeatChannel.lastTerm"] = "a leader's",
        ["HeartbeatChannel.lastCrc"] = "a leader's",
        ["HeartbeatChannel.state"] = "a leader's",
        ["HeartbeatChannel.cdc"] = "no tasks",
        ["CdcProgress.reason"] = "it ships",
        ["CdcProgress.missing"] = "the target lacks nothing",
        ["CdcProgress.broadcastId"] = "the task that the pair has",
        ["NodeFailedRequest.observedBy"] = "a suspicion like any other",
        ["NodeFailedRequest.eventId"] = "an event of its own",
        ["NodeFailedRequest.incarnation"] = "whichever is known",
        ["NodeFailedRequest.leaderships"] = "the node itself is gone",
        ["NodeFailedRequest.traceparent"] = "nobody traces the failover yet",
        ["ScanLogsRequest.channel"] = "all channels are scanned",
        ["ScanLogsRequest.withoutSecondary"] = "a secondary that cannot be asked fails the scan",
        ["MoveChannelRequest.to"] = "refused: a node is asked for",
        ["RebalanceRequest.dryRun"] = "it is carried out",
        ["DrillRequest.outageMs"] = "ten seconds",
        ["SupersessionReport.epoch"] = "the node is older than 0.6.0, and a take-back assumes one promotion",
        ["WitnessReport.isRoutine"] = "it is urgent",
        ["DrillRequest.dryRun"] = "it is carried out",
        ["DrillReport.newLeader"] = "no other node took over",
        ["CreateChannelRequest.replicationFactor"] = "1: the leader's copy alone",
        ["TopicChannel.replicationFactor"] = "1: the leader's copy alone",
        ["CreateBroadcastRequest.payload"] = "no content",
        ["CreateBroadcastRequest.resourceKeys"] = "no locks but the cluster's, shared",
        ["CreateBroadcastRequest.broadcastId"] = "one is given out",
        ["ResourceKey.shared"] = "for its broadcast alone",
        ["BroadcastAckRequest.source"] = "it was not replicated",
        ["CdcReport.ended"] = "it goes on",
        ["CdcReport.departure"] = "the target was not promoted",
        ["CdcReport.salvage"] = "nobody has looked",
        ["AssignmentsRequest.channel"] = "refused: a channel is asked for",
        ["AssignmentsRequest.replicas"] = "refused: all are asked for",
        ["AssignmentsRequest.recoveryTargets"] = "no replica gets a session",
        ["AssignedReplicaRequest.replicaId"] = "refused: a node is asked for",
        ["AssignedReplicaRequest.endpoint"] = "where its node has joined",
    };

    private delegate string? FindMissing(ReadOnlySpan<byte> json);

    public static TheoryData<string> Names => [.. Bodies.Select(b => b.FullName!)];

    private static IEnumerable<Type> Bodies => new[] { typeof(IRequestBody).Assembly, typeof(WorkerSetup).Assembly }
        .SelectMany(a => a.GetTypes())
        .Where(t => t.IsAssignableTo(typeof(IRequestBody)) && !t.IsInterface);

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(Names))]
    public void A_body_without_a_member_is_refused_with_its_name_unless_none_has_a_meaning(string body)
    {
        var type = Bodies.Single(b => b.FullName == body);
        var find = typeof(RequestBodyTests).GetMethod(nameof(Missing), BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(type)
            .CreateDelegate<FindMissing>();
        var whole = Sample(type);
        Assert.NotNull(JsonSerializer.Deserialize(whole.ToJsonString(), type, BatonJson.RequestOptions));
        foreach (var (member, path) in Members(type, whole, ""))
        {
            var json = JsonSerializer.SerializeToUtf8Bytes(Without(whole, path));
            if (MeaningOfNone.ContainsKey(member))
            {
                Assert.True(Record.Exception(() => JsonSerializer.Deserialize(json, type, BatonJson.RequestOptions)) is null,
                    $"{member} may be left out, and is asked for");
                Assert.Null(find(json));
            }
            else
            {
                var refusal = Record.Exception(() => JsonSerializer.Deserialize(json, type, BatonJson.RequestOptions));
                Assert.True(refusal is JsonException or NotSupportedException, $"nobody says what it means that {member} is left out");
                Assert.Equal(path, find(json));
            }
        }
    }

    /// <summary>What its sender is told that a body lacks; null where it is taken.</summary>
    private static string? Missing<T>(ReadOnlySpan<byte> json)
        where T : IRequestBody
    {
        try
        {
            _ = RequestJson.Parse<T>(json);
            return null;
        }
        catch (ApiException e)
        {
            return LackOf().Match(e.Error.Detail) is { Success: true } lack ? lack.Groups["member"].Value : e.Error.Detail;
        }
    }

    [GeneratedRegex("^'(?<member>.+)' is missing\\.$", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex LackOf();

    [Fact]
    public void The_table_names_members_that_there_are()
    {
        var members = Bodies.SelectMany(b => Members(b, Sample(b), "")).Select(m => m.Member).ToHashSet(StringComparer.Ordinal);
        Assert.Empty(MeaningOfNone.Keys.Except(members));
    }

    /// <summary>A body with every member that it can have; of objects that have several forms, one of each.</summary>
    private static JsonNode Sample(Type type)
    {
        var info = BatonJson.RequestOptions.GetTypeInfo(type);
        return info.Kind switch
        {
            JsonTypeInfoKind.Object when info.PolymorphismOptions is { } inner => Form(inner, inner.DerivedTypes[0]),
            JsonTypeInfoKind.Object =>
                new JsonObject(MembersOf(info).Select(m => KeyValuePair.Create(m.Name, (JsonNode?)Sample(m.PropertyType)))),
            JsonTypeInfoKind.Enumerable when BatonJson.RequestOptions.GetTypeInfo(info.ElementType!).PolymorphismOptions is { } forms =>
                new JsonArray([.. forms.DerivedTypes.Select(f => Form(forms, f))]),
            JsonTypeInfoKind.Enumerable => new JsonArray(Sample(info.ElementType!)),
            JsonTypeInfoKind.Dictionary => new JsonObject { ["1"] = Sample(info.ElementType!) },
            _ => Value(Nullable.GetUnderlyingType(type) ?? type),
        };
    }

    private static JsonObject Form(JsonPolymorphismOptions forms, JsonDerivedType form)
    {
        var sample = Sample(form.DerivedType).AsObject();
        sample.Insert(0, forms.TypeDiscriminatorPropertyName, (string)form.TypeDiscriminator!);
        return sample;
    }

    private static JsonNode Value(Type type) =>
        type == typeof(string) ? "x"
        : type == typeof(bool) ? true
        : type == typeof(Guid) ? Guid.Empty
        : type == typeof(TopicFilter) ? "all"
        : type == typeof(JsonElement) ? new JsonObject()
        : type == typeof(Uri) ? "http://x"
        : type == typeof(DateTimeOffset) ? "2026-01-01T00:00:00Z"
        : type == typeof(byte[]) || type == typeof(ReadOnlyMemory<byte>) ? "AA=="
        : type.IsEnum ? JsonSerializer.SerializeToNode(Enum.GetValues(type).GetValue(0), type, BatonJson.RequestOptions)!
        : type == typeof(short) || type == typeof(int) || type == typeof(long) ? 1
        : throw new NotSupportedException($"Give {type} a value here.");

    /// <summary>Each member, by its type and by its place in the body.</summary>
    private static IEnumerable<(string Member, string Path)> Members(Type type, JsonNode? sample, string at)
    {
        var info = BatonJson.RequestOptions.GetTypeInfo(type);
        var forms = info.PolymorphismOptions;
        if (forms is not null)
        {
            yield return ($"{type.Name}.{forms.TypeDiscriminatorPropertyName}", $"{at}{forms.TypeDiscriminatorPropertyName}");
            var name = (string)sample![forms.TypeDiscriminatorPropertyName]!;
            info = BatonJson.RequestOptions.GetTypeInfo(forms.DerivedTypes.Single(f => (string)f.TypeDiscriminator! == name).DerivedType);
        }

        foreach (var member in info.Kind == JsonTypeInfoKind.Object ? MembersOf(info) : [])
        {
            yield return ($"{info.Type.Name}.{member.Name}", at + member.Name);
            var (value, element) = (sample![member.Name], BatonJson.RequestOptions.GetTypeInfo(member.PropertyType).ElementType);
            var within = value is JsonArray array
                ? array.SelectMany((e, i) => Members(element!, e, $"{at}{member.Name}[{i}]."))
                : value is JsonObject && element is null ? Members(member.PropertyType, value, $"{at}{member.Name}.") : [];
            foreach (var found in within)
            {
                yield return found;
            }
        }
    }

    private static IEnumerable<JsonPropertyInfo> MembersOf(JsonTypeInfo info) =>
        info.Properties.Where(p => p.AssociatedParameter is not null);

    private static JsonNode Without(JsonNode whole, string path)
    {
        var copy = whole.DeepClone();
        var parts = path.Replace("[", ".", StringComparison.Ordinal).Replace("]", "", StringComparison.Ordinal).Split('.');
        var owner =
            parts[..^1].Aggregate(copy,
            (node,
            part) => node is JsonArray array ? array[int.Parse(part, System.Globalization.CultureInfo.InvariantCulture)]! : node[part]!);
        Assert.True(owner.AsObject().Remove(parts[^1]));
        return copy;
    }
}
