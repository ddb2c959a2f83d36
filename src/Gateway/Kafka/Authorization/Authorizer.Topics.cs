using Baton.Core.Api;
using Baton.Core.Users;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Core.Users.AclOperation;

namespace Baton.Gateway.Kafka.Authorization;

// Requests about topics and configs. A name is denied before it is looked up, so that the denial does not show whether the topic exists.
internal sealed partial class Authorizer
{
    private bool MayCreate(string topic) => _rights.AllowOnCluster(Create) || OnTopic(Create, topic);

    private bool MayDelete(string topic) => _rights.AllowOnCluster(Delete) || (OnTopic(Describe, topic) && OnTopic(Delete, topic));

    private async Task<MetadataResponse> MetadataAsync(MetadataRequest request)
    {
        var creates = request.AllowAutoTopicCreation && createsTopics;
        var named = (request.Topics ?? []).Where(t => t.Name is not null && t.TopicId == Guid.Empty).Distinct().ToList();
        var hidden = named.FindAll(t => !OnTopic(Describe, t.Name!));
        var creatable = named.FindAll(t => creates && OnTopic(Describe, t.Name!) && MayCreate(t.Name!));
        var response = await PassAsync<MetadataResponse>(
            request with { Topics = request.Topics?.Except(hidden).Except(creatable).ToList(), AllowAutoTopicCreation = false });
        var created = creatable.Count == 0 ? [] : (await PassAsync<MetadataResponse>(request with { Topics = creatable })).Topics;

        // What is left to hide was found by its id, or in the list of all topics.
        var found = response.Topics.Where(t => request.Topics is not null || OnTopic(Describe, t.Name!)).Select(t =>
            t.Name is not null && !OnTopic(Describe, t.Name) ? Denied(null, t.TopicId)
            : creates && t.Error == KafkaError.UnknownTopicOrPartition ? Denied(t.Name, Guid.Empty)
            : Shown(t));
        return response with
        {
            Topics = [.. found, .. created.Select(Shown), .. hidden.Select(t => Denied(t.Name, Guid.Empty))],
            ClusterOperations = AllowedOnCluster(response.ClusterOperations),
        };

        TopicMetadata Shown(TopicMetadata t) => t with { Operations = Allowed(t.Operations, AclResource.Topic, t.Name ?? "") };

        TopicMetadata Denied(string? name, Guid id) =>
            new(TopicDenied, name, id, false, [], request.IncludeTopicOperations ? 0 : AllowedOperations.NotAsked);
    }

    private async Task<CreateTopicsResponse> CreateTopicsAsync(CreateTopicsRequest request)
    {
        var results = await EachAsync(
            request.Topics,
            t => MayCreate(t.Name) ? null : new CreatedTopic(t.Name, Guid.Empty, TopicDenied, Lacks(Create)),
            async rest => (await PassAsync<CreateTopicsResponse>(request with { Topics = rest })).Topics);
        return new(0, [.. results.Select(Shown)]);

        CreatedTopic Shown(CreatedTopic t) =>
            OnTopic(DescribeConfigs, t.Name) ? t : t with { Partitions = -1, ReplicationFactor = -1, Configs = [] };
    }

    private async Task<DeleteTopicsResponse> DeleteTopicsAsync(DeleteTopicsRequest request)
    {
        TopicToDelete[] asked = [.. request.Names.Select(name => new TopicToDelete(name, Guid.Empty)), .. request.Topics];
        IReadOnlyDictionary<Guid, KnownTopic> byId;
        try
        {
            byId = await topics.ByIdAsync(asked.Where(t => t.Name is null && t.TopicId != Guid.Empty).Select(t => t.TopicId), call.Aborted);
        }
        catch (ApiException e)
        {
            return new(0, [.. asked.Select(t => new TopicDeletion(t.Name, t.TopicId, e.ToKafka(), e.Message))]);
        }

        return new(0, await EachAsync(
            asked, DenialOf, async rest => (await PassAsync<DeleteTopicsResponse>(request with { Topics = rest, Names = [] })).Topics));

        // An unknown id is not passed on either: the handler might find it a moment later.
        TopicDeletion? DenialOf(TopicToDelete t) => (t.Name ?? byId.GetValueOrDefault(t.TopicId)?.Name) switch
        {
            null when t.TopicId == Guid.Empty => null,
            null => new(null, t.TopicId, KafkaError.UnknownTopicId, $"There is no topic with the id {t.TopicId}."),
            { } name when MayDelete(name) => null,
            { } name => new(OnTopic(Describe, name) ? name : t.Name, t.TopicId, TopicDenied, Lacks(Delete)),
        };
    }

    private async Task<CreatePartitionsResponse> CreatePartitionsAsync(CreatePartitionsRequest request) => new(0, await EachAsync(
        request.Topics,
        t => OnTopic(Alter, t.Name) ? null : new TopicResult(t.Name, TopicDenied, Lacks(Alter)),
        async rest => (await PassAsync<CreatePartitionsResponse>(request with { Topics = rest })).Results));

    private AdminResult? ConfigDenial(AclOperation operation, sbyte type, string name) => type switch
    {
        ConfigResources.Topic => OnTopic(operation, name) ? null : new(TopicDenied, Lacks(operation)),
        ConfigResources.Group => OnGroup(operation, name) ? null : new(GroupDenied, Lacks(operation, "this group")),
        _ => _rights.AllowOnCluster(operation) ? null : new(ClusterDenied, Lacks(operation, "the cluster")),
    };

    private async Task<DescribeConfigsResponse> DescribeConfigsAsync(DescribeConfigsRequest request) => new(0, await EachAsync(
        request.Resources,
        r => ConfigDenial(DescribeConfigs, r.Type, r.Name) is { } no
            ? new DescribedConfigs(no.Error, no.Message, r.Type, r.Name, [])
            : null,
        async rest => (await PassAsync<DescribeConfigsResponse>(request with { Resources = rest })).Results));

    private async Task<AlterConfigsResponse> AlterConfigsAsync<T>(
        IReadOnlyList<T> resources, Func<T, (sbyte Type, string Name)> keyOf, Func<IReadOnlyList<T>, object> requestOf) =>
        new(0, await EachAsync(
            resources,
            r => keyOf(r) is var (type, name) && ConfigDenial(AlterConfigs, type, name) is { } no
                ? new AlteredConfigs(no.Error, no.Message, type, name)
                : null,
            async rest => (await PassAsync<AlterConfigsResponse>(requestOf(rest))).Responses));
}
