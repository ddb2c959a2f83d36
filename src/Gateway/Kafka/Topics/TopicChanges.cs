using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>Topics that admin clients create, grow and delete.</summary>
internal sealed class TopicChanges(TopicDirectory topics, Catalogue catalogue)
{
    public async Task<CreateTopicsResponse> CreateAsync(CreateTopicsRequest request, CancellationToken ct)
    {
        var created = new List<CreatedTopic>();
        foreach (var topic in request.Topics)
        {
            created.Add(await CreateAsync(topic, request.ValidateOnly, ct));
        }

        return new CreateTopicsResponse(0, created);
    }

    public async Task<DeleteTopicsResponse> DeleteAsync(DeleteTopicsRequest request, CancellationToken ct)
    {
        var asked = request.Names.Select(n => ((string?)n, Guid.Empty)).Concat(request.Topics.Select(t => (t.Name, t.TopicId)));
        var deleted = new List<TopicDeletion>();
        foreach (var (name, id) in asked)
        {
            deleted.Add(await DeleteAsync(name, id, ct));
        }

        return new DeleteTopicsResponse(0, deleted);
    }

    public async Task<CreatePartitionsResponse> AddPartitionsAsync(CreatePartitionsRequest request, CancellationToken ct)
    {
        var results = new List<TopicResult>();
        foreach (var asked in request.Topics)
        {
            var (error, message) = await GrowAsync(asked, request.ValidateOnly, ct);
            results.Add(new TopicResult(asked.Name, error, message));
        }

        return new CreatePartitionsResponse(0, results);
    }

    private async Task<(KafkaError Error, string? Message)> GrowAsync(MorePartitions asked, bool validateOnly, CancellationToken ct)
    {
        const int Most = MetadataLimits.MaxPartitionsPerTopic;
        try
        {
            if (await topics.LookUpAsync(asked.Name, ct) is not { View: var topic })
            {
                return (KafkaError.UnknownTopicOrPartition, null);
            }

            if (asked.Count <= topic.Partitions.Count || asked.Count > Most)
            {
                return (KafkaError.InvalidPartitions, $"the topic has {topic.Partitions.Count} partitions: ask for more, {Most} at most");
            }

            if (!validateOnly)
            {
                await catalogue.WriteAsync(new GrowTopic(topic.Name, asked.Count), ct);
            }

            return (KafkaError.None, null);
        }
        catch (ApiException e)
        {
            var isRefused = e.Error.Code is ApiErrorCode.Conflict or ApiErrorCode.InvalidArgument;
            return (isRefused ? KafkaError.InvalidPartitions : e.ToKafka(), e.Message);
        }
    }

    private async Task<CreatedTopic> CreateAsync(NewTopic topic, bool validateOnly, CancellationToken ct)
    {
        CreatedTopic refused(KafkaError error, string message) => new(topic.Name, Guid.Empty, error, message);
        if (!KafkaNames.IsValid(topic.Name))
        {
            return refused(
                KafkaError.InvalidTopicException,
                $"a topic's name has 1 to {KafkaNames.MaxLength} letters, digits, dots, underscores and dashes");
        }

        if (topic.Partitions is not -1 and (< 1 or > MetadataLimits.MaxPartitionsPerTopic))
        {
            return refused(KafkaError.InvalidPartitions, $"a topic has 1 to {MetadataLimits.MaxPartitionsPerTopic} partitions");
        }

        if (topic.ReplicationFactor is not -1 and (< 1 or > MetadataLimits.MaxReplicationFactor))
        {
            return refused(KafkaError.InvalidReplicationFactor, $"a partition has 1 to {MetadataLimits.MaxReplicationFactor} copies");
        }

        try
        {
            if (await topics.LookUpAsync(topic.Name, ct) is not null)
            {
                return refused(KafkaError.TopicAlreadyExists, $"topic {topic.Name} exists");
            }

            // Partitions that are placed by hand are placed at the one broker that clients see; where they are is the cluster's to say.
            int? partitions = topic.Assignments.Count > 0 ? topic.Assignments.Count : topic.Partitions == -1 ? null : topic.Partitions;
            int? copies = topic.Assignments.Count > 0 || topic.ReplicationFactor == -1 ? null : topic.ReplicationFactor;
            if (validateOnly)
            {
                return new CreatedTopic(topic.Name, Guid.Empty, KafkaError.None, null, partitions ?? -1, (short)(copies ?? -1), []);
            }

            var config = topic.Configs.Where(c => c.Value is not null).DistinctBy(c => c.Name, StringComparer.Ordinal).ToDictionary(
                c => c.Name, c => c.Value!, StringComparer.Ordinal);
            return await CreateAsync(new WantedTopicRequest(topic.Name, partitions, copies, config), ct);
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Conflict)
        {
            // Somebody was quicker, or the cluster has no place for it. Many clients take the first for a success.
            var exists = await topics.LookUpAsync(topic.Name, ct) is not null;
            return refused(exists ? KafkaError.TopicAlreadyExists : KafkaError.PolicyViolation, e.Message);
        }
        catch (ApiException e)
        {
            return refused(e.Error.Code == ApiErrorCode.InvalidArgument ? KafkaError.InvalidConfig : e.ToKafka(), e.Message);
        }
    }

    private async Task<CreatedTopic> CreateAsync(WantedTopicRequest topic, CancellationToken ct)
    {
        try
        {
            var created = await topics.CreateAsync(topic.Name, topic.Partitions, topic.ReplicationFactor, topic.Config!, ct);
            var (count, factor) = (created.Partitions.Count, (short)created.View.ReplicationFactor);
            return new CreatedTopic(topic.Name, topics.IdOf(created), KafkaError.None, null, count, factor, []);
        }
        catch (ApiException e) when (e.Error.Primary is not null)
        {
            // Applications create their topics when they start, at either cluster, and do not retry NOT_CONTROLLER.
            await catalogue.CreateAtPrimaryAsync(topic, ct);
            var (count, factor) = (topic.Partitions ?? -1, (short)(topic.ReplicationFactor ?? -1));
            return new CreatedTopic(topic.Name, Guid.Empty, KafkaError.None, null, count, factor, []);
        }
    }

    private async Task<TopicDeletion> DeleteAsync(string? name, Guid id, CancellationToken ct)
    {
        try
        {
            var topic = name is null
                ? (await topics.AllAsync(ct)).FirstOrDefault(t => topics.IdOf(t) == id)
                : await topics.LookUpAsync(name, ct);
            if (topic is null)
            {
                return new TopicDeletion(name, id, name is null ? KafkaError.UnknownTopicId : KafkaError.UnknownTopicOrPartition, null);
            }

            await catalogue.WriteAsync(new DeleteTopic(topic.View.Name, name is null ? topic.View.TopicId : null), ct);
            topics.Forget(topic.Name);
            return new TopicDeletion(topic.Name, topics.IdOf(topic), KafkaError.None, null);
        }
        catch (ApiException e)
        {
            return new TopicDeletion(name, id, e.ToKafka(), e.Message);
        }
    }
}
