using System.Collections.Frozen;

namespace Baton.Kafka.Messages;

/// <summary>A request that is served, in which versions, and the types of it and of its answer.</summary>
/// <param name="Key">Kafka's number for it.</param>
/// <param name="Lowest">The lowest version that is served.</param>
/// <param name="Highest">The highest.</param>
/// <param name="Flexible">From this version on lengths are short, and tagged fields may follow.</param>
/// <param name="Request">The type of the request.</param>
/// <param name="Response">The type of the answer.</param>
public sealed record KafkaApi(short Key, short Lowest, short Highest, short Flexible, Type Request, Type Response)
{
    /// <summary>No version is flexible.</summary>
    private const short Never = short.MaxValue;

    /// <summary>Asks for the versions: the one request whose answer has no tagged fields in its header, whatever its version.</summary>
    public const short ApiVersionsKey = 18;

    /// <summary>All that are served.</summary>
    public static IReadOnlyList<KafkaApi> All { get; } =
    [
        new(0, 3, 9, 9, typeof(ProduceRequest), typeof(ProduceResponse)),
        new(1, 4, 16, 12, typeof(FetchRequest), typeof(FetchResponse)),
        new(2, 1, 9, 6, typeof(ListOffsetsRequest), typeof(ListOffsetsResponse)),
        new(3, 0, 13, 9, typeof(MetadataRequest), typeof(MetadataResponse)),
        new(8, 2, 9, 8, typeof(OffsetCommitRequest), typeof(OffsetCommitResponse)) { BodyVersion = 8 },
        new(9, 1, 9, 6, typeof(OffsetFetchRequest), typeof(OffsetFetchResponse)) { BodyVersion = 8 },
        new(10, 0, 4, 3, typeof(FindCoordinatorRequest), typeof(FindCoordinatorResponse)),
        new(11, 0, 9, 6, typeof(JoinGroupRequest), typeof(JoinGroupResponse)) { BodyVersion = 7 },
        new(12, 0, 4, 4, typeof(HeartbeatRequest), typeof(HeartbeatResponse)),
        new(13, 0, 5, 4, typeof(LeaveGroupRequest), typeof(LeaveGroupResponse)) { BodyVersion = 4 },
        new(14, 0, 5, 4, typeof(SyncGroupRequest), typeof(SyncGroupResponse)),
        new(15, 0, 5, 5, typeof(DescribeGroupsRequest), typeof(DescribeGroupsResponse)),
        new(16, 0, 5, 3, typeof(ListGroupsRequest), typeof(ListGroupsResponse)) { BodyVersion = 4 },
        new(17, 0, 1, Never, typeof(SaslHandshakeRequest), typeof(SaslHandshakeResponse)),
        new(ApiVersionsKey, 0, 4, 3, typeof(ApiVersionsRequest), typeof(ApiVersionsResponse)),
        new(19, 2, 7, 5, typeof(CreateTopicsRequest), typeof(CreateTopicsResponse)),
        new(20, 1, 6, 4, typeof(DeleteTopicsRequest), typeof(DeleteTopicsResponse)),
        new(21, 0, 2, 2, typeof(DeleteRecordsRequest), typeof(DeleteRecordsResponse)),
        new(22, 0, 4, 2, typeof(InitProducerIdRequest), typeof(InitProducerIdResponse)),
        new(24, 0, 3, 3, typeof(AddPartitionsToTxnRequest), typeof(AddPartitionsToTxnResponse)),
        new(25, 0, 3, 3, typeof(AddOffsetsToTxnRequest), typeof(AddOffsetsToTxnResponse)),
        new(26, 0, 3, 3, typeof(EndTxnRequest), typeof(EndTxnResponse)),
        new(28, 0, 3, 3, typeof(TxnOffsetCommitRequest), typeof(TxnOffsetCommitResponse)),
        new(29, 0, 3, 2, typeof(DescribeAclsRequest), typeof(DescribeAclsResponse)),
        new(30, 0, 3, 2, typeof(CreateAclsRequest), typeof(CreateAclsResponse)),
        new(31, 0, 3, 2, typeof(DeleteAclsRequest), typeof(DeleteAclsResponse)),
        new(32, 1, 4, 4, typeof(DescribeConfigsRequest), typeof(DescribeConfigsResponse)),
        new(33, 0, 2, 2, typeof(AlterConfigsRequest), typeof(AlterConfigsResponse)),
        new(35, 0, 4, 2, typeof(DescribeLogDirsRequest), typeof(DescribeLogDirsResponse)),
        new(36, 0, 2, 2, typeof(SaslAuthenticateRequest), typeof(SaslAuthenticateResponse)),
        new(37, 0, 3, 2, typeof(CreatePartitionsRequest), typeof(CreatePartitionsResponse)),
        new(42, 0, 2, 2, typeof(DeleteGroupsRequest), typeof(DeleteGroupsResponse)),
        new(43, 0, 2, 2, typeof(ElectLeadersRequest), typeof(ElectLeadersResponse)),
        new(44, 0, 1, 1, typeof(IncrementalAlterConfigsRequest), typeof(AlterConfigsResponse)),
        new(45, 0, 1, 0, typeof(AlterPartitionReassignmentsRequest), typeof(AlterPartitionReassignmentsResponse)),
        new(46, 0, 0, 0, typeof(ListPartitionReassignmentsRequest), typeof(ListPartitionReassignmentsResponse)),
        new(47, 0, 0, Never, typeof(OffsetDeleteRequest), typeof(OffsetDeleteResponse)),
        new(48, 0, 1, 1, typeof(DescribeClientQuotasRequest), typeof(DescribeClientQuotasResponse)),
        new(49, 0, 1, 1, typeof(AlterClientQuotasRequest), typeof(AlterClientQuotasResponse)),
        new(50, 0, 0, 0, typeof(DescribeUserScramCredentialsRequest), typeof(DescribeUserScramCredentialsResponse)),
        new(51, 0, 0, 0, typeof(AlterUserScramCredentialsRequest), typeof(AlterUserScramCredentialsResponse)),
        new(60, 0, 2, 0, typeof(DescribeClusterRequest), typeof(DescribeClusterResponse)),
        new(61, 0, 0, 0, typeof(DescribeProducersRequest), typeof(DescribeProducersResponse)),
        new(65, 0, 0, 0, typeof(DescribeTransactionsRequest), typeof(DescribeTransactionsResponse)),
        new(66, 0, 1, 0, typeof(ListTransactionsRequest), typeof(ListTransactionsResponse)),
        new(68, 0, 1, 0, typeof(ConsumerGroupHeartbeatRequest), typeof(ConsumerGroupHeartbeatResponse)),
        new(69, 0, 1, 0, typeof(ConsumerGroupDescribeRequest), typeof(ConsumerGroupDescribeResponse)),
        new(74, 0, 1, 0, typeof(ListConfigResourcesRequest), typeof(ListConfigResourcesResponse)),
    ];

    /// <summary>
    /// The lowest version that clients are told: librdkafka before 2.11 packs no records for a server that does not say that it takes
    /// Produce from version 0 on, and never sends that.
    /// </summary>
    public short LowestTold => Request == typeof(ProduceRequest) ? (short)0 : Lowest;

    /// <summary>
    /// The version of a body without a header, as gateways and nodes exchange it. For a group request it must never change: a gateway and
    /// a node of different releases do not negotiate it. A gateway that needs a later version's fields names that version in the query.
    /// </summary>
    public short BodyVersion { get; init; } = Highest;

    /// <summary>Kafka's name for it.</summary>
    public string Name { get; } = Request.Name[..^nameof(Request).Length];

    /// <summary>It is a step of logging in, and so needs no login.</summary>
    public bool IsForLogin => Request == typeof(SaslHandshakeRequest) || Request == typeof(SaslAuthenticateRequest);

    private static readonly FrozenDictionary<short, KafkaApi> ByKey = All.ToFrozenDictionary(a => a.Key);
    private static readonly FrozenDictionary<Type, KafkaApi> ByRequest = All.ToFrozenDictionary(a => a.Request);

    /// <summary>The request with the number <paramref name="key"/>; null where none is served.</summary>
    public static KafkaApi? Find(short key) => ByKey.GetValueOrDefault(key);

    /// <summary>The request whose type is <typeparamref name="TRequest"/>.</summary>
    public static KafkaApi Of<TRequest>() => ByRequest[typeof(TRequest)];

    /// <summary>Whether <paramref name="version"/> is flexible.</summary>
    internal bool IsFlexible(short version) => version >= Flexible;
}
