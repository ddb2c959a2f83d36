using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>Says which topics there are, and creates those that a producer asks for before it writes.</summary>
internal sealed class TopicAnswers(TopicDirectory topics, AdvertisedBroker broker, IOptions<KafkaSettings> settings)
{
    /// <summary>Topics of one request that are looked up side by side: each takes a connection to a node.</summary>
    private const int AtOnce = 64;

    private static readonly int[] OnlyBroker = [AdvertisedBroker.Id];
    private static readonly Dictionary<string, string> NoConfig = [];

    public async Task<MetadataResponse> AnswerAsync(MetadataRequest request, short version, CancellationToken ct)
    {
        // The first version has no null: there no names stand for all.
        var asksForAll = request.Topics is null || (version == 0 && request.Topics.Count == 0);
        var found = asksForAll ? [.. (await topics.AllAsync(ct)).Select(Described)] : await FindAsync(request, ct);
        return new MetadataResponse(
            0,
            [broker.Broker],
            broker.ClusterId,
            AdvertisedBroker.Id,
            request.IncludeTopicOperations ? [.. found.Select(t => t with { Operations = AllowedOperations.OfTopic })] : found,
            request.IncludeClusterOperations ? AllowedOperations.OfCluster : AllowedOperations.NotAsked);
    }

    private static TopicMetadata Described(KnownTopic topic) => new(
        KafkaError.None,
        topic.Name,
        false,
        [.. topic.Partitions.Select(
            (_, i) => new PartitionMetadata(KafkaError.None, i, AdvertisedBroker.Id, 0, OnlyBroker, OnlyBroker, []))]);

    private static TopicMetadata Missing(string name, KafkaError error) => new(error, name, false, []);

    private async Task<TopicMetadata[]> FindAsync(MetadataRequest request, CancellationToken ct)
    {
        string[] names = [.. request.Topics!.Select(t => t.Name).Distinct(StringComparer.Ordinal)];
        var found = new TopicMetadata[names.Length];
        await Parallel.ForAsync(
            0,
            names.Length,
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = ct },
            async (i, end) => found[i] = await FindAsync(names[i], request.AllowAutoTopicCreation, end));
        return found;
    }

    private async Task<TopicMetadata> FindAsync(string name, bool mayCreate, CancellationToken ct)
    {
        if (!KafkaNames.IsValid(name))
        {
            return Missing(name, KafkaError.InvalidTopicException);
        }

        try
        {
            return await topics.LookUpAsync(name, ct) is { } known ? Described(known)
                : mayCreate && settings.Value.CreatesTopics ? await CreateAsync(name, ct)
                : Missing(name, KafkaError.UnknownTopicOrPartition);
        }
        catch (ApiException)
        {
            // Clients ask again.
            return Missing(name, KafkaError.LeaderNotAvailable);
        }
    }

    private async Task<TopicMetadata> CreateAsync(string name, CancellationToken ct)
    {
        try
        {
            return Described(await topics.CreateAsync(name, null, null, NoConfig, ct));
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Conflict)
        {
            // Somebody was quicker; or it cannot be, and then it is not there.
            return await topics.LookUpAsync(name, ct) is { } known ? Described(known) : Missing(name, KafkaError.UnknownTopicOrPartition);
        }
    }
}
