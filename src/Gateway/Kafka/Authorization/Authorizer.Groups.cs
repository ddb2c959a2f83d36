using Baton.Core.Api;
using Baton.Core.Users;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Core.Users.AclOperation;

namespace Baton.Gateway.Kafka.Authorization;

// Requests about groups and their offsets.
internal sealed partial class Authorizer
{
    private static PartitionErrors Errors(string topic, IEnumerable<int> partitions, KafkaError error) =>
        new(topic, [.. partitions.Select(p => new PartitionError(p, error))]);

    private static FetchedOffsets NoOffsets(string topic, IEnumerable<int> partitions, KafkaError error) =>
        new(topic, [.. partitions.Select(p => new FetchedOffset(p, -1, -1, "", error))]);

    private async Task<FindCoordinatorResponse> FindCoordinatorAsync(FindCoordinatorRequest request)
    {
        var (resource, error, why) = request.KeyType == 0
            ? (AclResource.Group, GroupDenied, Lacks(Describe, "this group"))
            : (AclResource.TransactionalId, TransactionDenied, Lacks(Describe, "this transactional id"));
        var response = await PassAsync<FindCoordinatorResponse>(request);

        // A version has either the one key or the list.
        FoundCoordinator[] listed =
            [.. response.Coordinators.Select(c => _rights.Allow(Describe, resource, c.Key) ? c : new(c.Key, -1, "", -1, error, why))];
        return _rights.Allow(Describe, resource, request.Key)
            ? response with { Coordinators = listed }
            : new(0, error, why, -1, "", -1, listed);
    }

    // CommitBatch relies on one result for each topic, in their order.
    private async Task<OffsetCommitResponse> OffsetCommitAsync(OffsetCommitRequest request)
    {
        var mayCommit = OnGroup(Read, request.GroupId);
        return new(0, await EachAsync(
            request.Topics,
            t => mayCommit && OnTopic(Read, t.Name)
                ? null
                : Errors(t.Name, t.Partitions.Select(p => p.Index), mayCommit ? TopicDenied : GroupDenied),
            async rest => (await PassAsync<OffsetCommitResponse>(request with { Topics = rest })).Topics));
    }

    private async Task<OffsetFetchResponse> OffsetFetchAsync(OffsetFetchRequest request)
    {
        // Version 1 has no error for the group, only for each partition.
        var groups = await EachAsync(
            request.Groups.Count > 0 ? request.Groups : [new OffsetFetchGroup(request.GroupId, request.Topics)],
            g => OnGroup(Describe, g.GroupId) ? null : new FetchedGroup(
                g.GroupId,
                call.Header.Version == 1 ? [.. (g.Topics ?? []).Select(t => NoOffsets(t.Name, t.Partitions, GroupDenied))] : [],
                GroupDenied),
            async rest => [.. (await PassAsync<OffsetFetchResponse>(request with { Groups = rest })).Groups.Zip(rest, Shown)]);
        return groups is [var only] ? new(0, only.Topics, only.Error, groups) : new(0, [], KafkaError.None, groups);

        FetchedGroup Shown(FetchedGroup found, OffsetFetchGroup asked) => found with
        {
            Topics =
            [
                .. found.Topics.Where(t => asked.Topics is not null || OnTopic(Describe, t.Name))
                    .Select(t => OnTopic(Describe, t.Name) ? t : NoOffsets(t.Name, t.Partitions.Select(p => p.Index), TopicDenied)),
            ],
        };
    }

    private async Task<OffsetDeleteResponse> OffsetDeleteAsync(OffsetDeleteRequest request)
    {
        var error = KafkaError.None;
        var results = await EachAsync(
            request.Topics,
            t => OnTopic(Read, t.Name) ? null : Errors(t.Name, t.Partitions, TopicDenied),
            async rest =>
            {
                var response = await PassAsync<OffsetDeleteResponse>(request with { Topics = rest });
                error = response.Error;
                return response.Topics;
            });
        return new OffsetDeleteResponse(error, 0, results);
    }

    private async Task<DescribeGroupsResponse> DescribeGroupsAsync(DescribeGroupsRequest request)
    {
        var groups = await EachAsync(
            request.Groups,
            g => OnGroup(Describe, g)
                ? null
                : new DescribedGroup(GroupDenied, g, "", "", "", [], request.IncludeOperations ? 0 : AllowedOperations.NotAsked),
            async rest => (await PassAsync<DescribeGroupsResponse>(request with { Groups = rest })).Groups);
        return new(0, [.. groups.Select(g => g with { Operations = Allowed(g.Operations, AclResource.Group, g.GroupId) })]);
    }

    // Topics that match a pattern are checked by the coordinator, which resolves it.
    private ConsumerGroupHeartbeatResponse? DenialOf(ConsumerGroupHeartbeatRequest request) =>
        !OnGroup(Read, request.GroupId) ? new(0, GroupDenied, Lacks(Read, "this group"))
        : request.SubscribedTopicNames?.FirstOrDefault(t => !OnTopic(Describe, t)) is { } topic
            ? new(0, TopicDenied, Lacks(Describe, $"topic '{Names.Shown(topic)}'"))
        : null;

    private async Task<ConsumerGroupDescribeResponse> ConsumerGroupDescribeAsync(ConsumerGroupDescribeRequest request)
    {
        var groups = await EachAsync(
            request.Groups,
            g => OnGroup(Describe, g) ? null : DescribedConsumerGroup.Failed(g, GroupDenied, Lacks(Describe, "this group")),
            async rest => (await PassAsync<ConsumerGroupDescribeResponse>(request with { Groups = rest })).Groups);
        return new(0, [.. groups.Select(Shown)]);

        DescribedConsumerGroup Shown(DescribedConsumerGroup group) => group.Members
            .SelectMany(m => m.Assignment.TopicPartitions.Concat(m.TargetAssignment.TopicPartitions))
            .DistinctBy(t => t.TopicId)
            .All(t => OnTopic(Describe, t.TopicName))
                ? group with { Operations = Allowed(group.Operations, AclResource.Group, group.GroupId) }
                : DescribedConsumerGroup.Failed(group.GroupId, TopicDenied, Lacks(Describe, "a topic that is assigned in this group"));
    }

    private async Task<ListGroupsResponse> ListGroupsAsync(ListGroupsRequest request)
    {
        var response = await PassAsync<ListGroupsResponse>(request);
        return _rights.AllowOnCluster(Describe)
            ? response
            : response with { Groups = [.. response.Groups.Where(g => OnGroup(Describe, g.GroupId))] };
    }

    private async Task<DeleteGroupsResponse> DeleteGroupsAsync(DeleteGroupsRequest request) => new(0, await EachAsync(
        request.Groups,
        g => OnGroup(Delete, g) ? null : new DeletedGroup(g, GroupDenied),
        async rest => (await PassAsync<DeleteGroupsResponse>(request with { Groups = rest })).Results));
}
