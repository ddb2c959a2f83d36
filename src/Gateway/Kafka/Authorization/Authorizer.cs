using Baton.Core.Users;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Transactions;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Core.Users.AclOperation;

namespace Baton.Gateway.Kafka.Authorization;

/// <summary>
/// Authorizes one request of a user or a token, by the rules of Kafka's brokers. It passes the allowed part to the handler, merges the
/// denials into the response, and removes from it what the user may not see. Handlers know nothing of users.
/// </summary>
/// <param name="call">The request's call.</param>
/// <param name="topics">Resolves topic ids.</param>
/// <param name="createsTopics">Whether Metadata creates missing topics.</param>
/// <param name="handleAsync">The handler. A produce reaches it before the first await, which keeps pipelined batches in order.</param>
internal sealed partial class Authorizer(KafkaCall call, TopicDirectory topics, bool createsTopics, Func<object, Task<object?>> handleAsync)
{
    private const KafkaError TopicDenied = KafkaError.TopicAuthorizationFailed;
    private const KafkaError GroupDenied = KafkaError.GroupAuthorizationFailed;
    private const KafkaError ClusterDenied = KafkaError.ClusterAuthorizationFailed;

    private readonly Rights _rights = call.Client.Login.CurrentRights();

    /// <summary>The response; null where the client wants none.</summary>
    /// <exception cref="KafkaFormatException">The request is denied, and has no response that could say so.</exception>
    public async Task<object?> HandleAsync(object request) => request switch
    {
        ProduceRequest r => await ProduceAsync(r),
        FetchRequest r => await FetchAsync(r),
        ListOffsetsRequest r => await ListOffsetsAsync(r),
        DeleteRecordsRequest r => await DeleteRecordsAsync(r),
        InitProducerIdRequest r => await InitProducerIdAsync(r),

        _ when !MayUse(TransactionRequests.TransactionalIdOf(request)) => TransactionResponses.With(request, TransactionDenied),
        AddPartitionsToTxnRequest r => await AddPartitionsToTxnAsync(r),
        AddOffsetsToTxnRequest r => OnGroup(Read, r.GroupId) ? await handleAsync(r) : TransactionResponses.With(r, GroupDenied),
        TxnOffsetCommitRequest r => OnGroup(Read, r.GroupId) ? await TxnOffsetCommitAsync(r) : TransactionResponses.With(r, GroupDenied),
        EndTxnRequest => await handleAsync(request),
        DescribeProducersRequest r => await DescribeProducersAsync(r),
        DescribeTransactionsRequest r => await DescribeTransactionsAsync(r),
        ListTransactionsRequest r => await ListTransactionsAsync(r),

        MetadataRequest r => await MetadataAsync(r),
        CreateTopicsRequest r => await CreateTopicsAsync(r),
        DeleteTopicsRequest r => await DeleteTopicsAsync(r),
        CreatePartitionsRequest r => await CreatePartitionsAsync(r),
        DescribeConfigsRequest r => await DescribeConfigsAsync(r),
        AlterConfigsRequest r => await AlterConfigsAsync(r.Resources, c => (c.Type, c.Name), rest => r with { Resources = rest }),
        IncrementalAlterConfigsRequest r =>
            await AlterConfigsAsync(r.Resources, c => (c.Type, c.Name), rest => r with { Resources = rest }),

        FindCoordinatorRequest r => await FindCoordinatorAsync(r),
        JoinGroupRequest r => OnGroup(Read, r.GroupId)
            ? await handleAsync(r)
            : new JoinGroupResponse(0, GroupDenied, -1, null, null, "", "", []),
        SyncGroupRequest r => OnGroup(Read, r.GroupId)
            ? await handleAsync(r)
            : new SyncGroupResponse(0, GroupDenied, null, null, ReadOnlyMemory<byte>.Empty),
        HeartbeatRequest r => OnGroup(Read, r.GroupId) ? await handleAsync(r) : new HeartbeatResponse(0, GroupDenied),
        LeaveGroupRequest r => OnGroup(Read, r.GroupId) ? await handleAsync(r) : new LeaveGroupResponse(0, GroupDenied, []),
        OffsetCommitRequest r => await OffsetCommitAsync(r),
        OffsetFetchRequest r => await OffsetFetchAsync(r),
        OffsetDeleteRequest r => OnGroup(Delete, r.GroupId) ? await OffsetDeleteAsync(r) : new OffsetDeleteResponse(GroupDenied, 0, []),
        DescribeGroupsRequest r => await DescribeGroupsAsync(r),
        ListGroupsRequest r => await ListGroupsAsync(r),
        DeleteGroupsRequest r => await DeleteGroupsAsync(r),
        ConsumerGroupHeartbeatRequest r => DenialOf(r) ?? await handleAsync(r),
        ConsumerGroupDescribeRequest r => await ConsumerGroupDescribeAsync(r),

        DescribeClusterRequest r => await DescribeClusterAsync(r),
        DescribeLogDirsRequest r => await OnClusterAsync(Describe, r, _ => new DescribeLogDirsResponse(0, ClusterDenied, [])),
        ElectLeadersRequest r => await OnClusterAsync(Alter, r, why => new ElectLeadersResponse(0, ClusterDenied, NotElected(r, why))),
        AlterPartitionReassignmentsRequest r => await OnClusterAsync(
            Alter, r, why => new AlterPartitionReassignmentsResponse(0, r.AllowReplicationFactorChange, ClusterDenied, why, [])),
        ListPartitionReassignmentsRequest r =>
            await OnClusterAsync(Describe, r, why => new ListPartitionReassignmentsResponse(0, ClusterDenied, why, [])),
        DescribeClientQuotasRequest r =>
            await OnClusterAsync(DescribeConfigs, r, why => new DescribeClientQuotasResponse(0, ClusterDenied, why, null)),
        AlterClientQuotasRequest r => await OnClusterAsync(
            AlterConfigs,
            r,
            why => new AlterClientQuotasResponse(0, [.. r.Entries.Select(e => new AlteredQuota(ClusterDenied, why, e.Entity))])),
        ListConfigResourcesRequest r =>
            await OnClusterAsync(DescribeConfigs, r, _ => new ListConfigResourcesResponse(0, ClusterDenied, [])),
        DescribeAclsRequest r => await OnClusterAsync(Describe, r, why => new DescribeAclsResponse(0, ClusterDenied, why, [])),
        CreateAclsRequest r => await OnClusterAsync(
            Alter, r, why => new CreateAclsResponse(0, [.. r.Creations.Select(_ => new AclCreationResult(ClusterDenied, why))])),
        DeleteAclsRequest r => await OnClusterAsync(
            Alter, r, why => new DeleteAclsResponse(0, [.. r.Filters.Select(_ => new AclFilterResult(ClusterDenied, why, []))])),
        DescribeUserScramCredentialsRequest r =>
            await OnClusterAsync(Describe, r, why => new DescribeUserScramCredentialsResponse(0, ClusterDenied, why, [])),
        AlterUserScramCredentialsRequest r => await OnClusterAsync(
            Alter,
            r,
            why => new AlterUserScramCredentialsResponse(0, [.. r.Users().Select(u => new AlteredScramUser(u, ClusterDenied, why))])),

        _ => throw new KafkaFormatException(
            ClusterDenied, $"{request.GetType().Name} has no authorization rule: only the superuser may send it"),
    };

    /// <summary>One result for each item, in order: its denial, or else the handler's. The handler runs only if an item is left.</summary>
    private static async Task<IReadOnlyList<TResult>> EachAsync<TItem, TResult>(
        IReadOnlyList<TItem> items, Func<TItem, TResult?> denialOf, Func<IReadOnlyList<TItem>, Task<IReadOnlyList<TResult>>> handleRest)
        where TResult : class
    {
        TResult?[] denials = [.. items.Select(denialOf)];
        TItem[] allowed = [.. items.Where((_, i) => denials[i] is null)];
        var handled = allowed.Length == 0 ? [] : await handleRest(allowed);
        if (allowed.Length == items.Count)
        {
            return handled;
        }

        // A handler has fewer results than items if it merges duplicates, or fails as a whole.
        var next = new Queue<TResult>(handled);
        return [.. denials.Select(denial => denial ?? (next.Count > 0 ? next.Dequeue() : null)).OfType<TResult>()];
    }

    private static TopicElections[] NotElected(ElectLeadersRequest request, string why) =>
    [
        .. (request.Topics ?? []).Select(
            t => new TopicElections(t.Name, [.. t.Partitions.Select(p => new PartitionElection(p, ClusterDenied, why))])),
    ];

    private async Task<TResponse> PassAsync<TResponse>(object request) => (TResponse)(await handleAsync(request))!;

    private bool OnTopic(AclOperation operation, string name) => _rights.Allow(operation, AclResource.Topic, name);

    private bool OnGroup(AclOperation operation, string name) => _rights.Allow(operation, AclResource.Group, name);

    private async Task<object?> OnClusterAsync(AclOperation operation, object request, Func<string, object> denial) =>
        _rights.AllowOnCluster(operation) ? await handleAsync(request) : denial(Lacks(operation, "the cluster"));

    private string Lacks(AclOperation operation, string resource = "this topic") =>
        $"User '{call.Client.Login.Identity.Name}' is not allowed {operation} on {resource}.";

    /// <summary>Those of the superuser's <paramref name="operations"/> that this user has too.</summary>
    private int Allowed(int operations, AclResource resource, string name) => operations == AllowedOperations.NotAsked
        ? operations
        : operations & Enum.GetValues<AclOperation>().Where(o => _rights.Allow(o, resource, name)).Sum(o => 1 << (int)o);

    private int AllowedOnCluster(int operations) => operations == AllowedOperations.NotAsked || _rights.AllowOnCluster(Describe)
        ? Allowed(operations, AclResource.Cluster, Acl.ClusterName)
        : 0;

    private async Task<DescribeClusterResponse> DescribeClusterAsync(DescribeClusterRequest request)
    {
        var response = await PassAsync<DescribeClusterResponse>(request);
        return response with { ClusterOperations = AllowedOnCluster(response.ClusterOperations) };
    }
}
