using System.Collections.Concurrent;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>Finds the topics of a Metadata request in this cluster, and creates those that a producer asks for before it writes.</summary>
internal sealed class LocalTopics(TopicDirectory topics, PairRouter router, Catalogue catalogue)
{
    /// <summary>Of one request. A larger one takes several shared reads, so that it does not hold up the others in them.</summary>
    private const int LookupsAtOnce = 500;

    /// <summary>Of one request.</summary>
    private const int CreationsAtOnce = 64;

    private static readonly Dictionary<string, string> NoConfig = [with(StringComparer.Ordinal)];

    /// <summary>Kafka's own topics. Baton keeps their content elsewhere, so an empty topic of that name would mislead its reader.</summary>
    private static readonly string[] NeverCreated = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

    /// <summary>The creations in flight. Each ends within <c>Gateway:HoldMs</c> for each of its calls.</summary>
    private readonly ConcurrentDictionary<string, Lazy<Task<FoundTopic>>> _creations = new(StringComparer.Ordinal);

    /// <exception cref="ApiException">The request is for all topics, and they cannot be listed now.</exception>
    public async Task<FoundTopic[]> FindAsync(MetadataRequest request, CancellationToken ct)
    {
        if (request.Topics is null)
        {
            return [.. (await topics.AllAsync(ct)).Select(Described)];
        }

        var found = new List<FoundTopic>();
        foreach (var some in request.Topics.Distinct().Chunk(LookupsAtOnce))
        {
            found.AddRange(await Task.WhenAll(
                some.Select(t => t is { Name: { } name } && t.TopicId == Guid.Empty ? FindAsync(name, ct) : FindAsync(t.TopicId, ct))));
        }

        return [.. found];
    }

    /// <summary>Replaces each unknown topic by the result of its creation.</summary>
    public Task CreateMissingAsync(FoundTopic[] found, CancellationToken ct)
    {
        var missing = Enumerable.Range(0, found.Length)
            .Where(i => found[i] is { Error: KafkaError.UnknownTopicOrPartition, Name: { } name } && !NeverCreated.Contains(name));
        return Parallel.ForEachAsync(
            missing,
            new ParallelOptions { MaxDegreeOfParallelism = CreationsAtOnce, CancellationToken = ct },
            async (i, end) => found[i] = await SharedCreationAsync(found[i].Name!).WaitAsync(end));
    }

    private static FoundTopic Missing(string name, KafkaError error) => new(name, Guid.Empty, error);

    private FoundTopic Described(KnownTopic topic) =>
        new(topic.Name, topics.IdOf(topic), KafkaError.None, topic.Partitions.Count, topic.View.ReplicationFactor);

    private Task<FoundTopic> SharedCreationAsync(string name) =>
        _creations.GetOrAdd(name, new Lazy<Task<FoundTopic>>(() => CreateOnceAsync(name))).Value;

    private async Task<FoundTopic> FindAsync(Guid id, CancellationToken ct)
    {
        try
        {
            return (await topics.ByIdAsync([id], ct)).TryGetValue(id, out var seen)
                && await topics.LookUpAsync(seen.Name, ct) is { } topic && topics.IdOf(topic) == id
                ? Described(topic)
                : new FoundTopic(null, id, KafkaError.UnknownTopicId);
        }
        catch (ApiException)
        {
            // Clients ask again.
            return new FoundTopic(null, id, KafkaError.LeaderNotAvailable);
        }
    }

    private async Task<FoundTopic> FindAsync(string name, CancellationToken ct)
    {
        if (!KafkaNames.IsValid(name))
        {
            return Missing(name, KafkaError.InvalidTopicException);
        }

        if (router.SkipsLookup(name) && topics.Current(name) is { } cached)
        {
            return Described(cached);
        }

        try
        {
            return await topics.LookUpAsync(name, ct) is { } known ? Described(known) : Missing(name, KafkaError.UnknownTopicOrPartition);
        }
        catch (ApiException)
        {
            // Clients ask again.
            return Missing(name, KafkaError.LeaderNotAvailable);
        }
    }

    // All producers of a new topic ask for it at once. The first is its author, and the creation goes on if that one disconnects.
    private async Task<FoundTopic> CreateOnceAsync(string name)
    {
        try
        {
            return await CreateAsync(name, CancellationToken.None);
        }
        catch (ApiException)
        {
            // Clients ask again.
            return Missing(name, KafkaError.LeaderNotAvailable);
        }
        finally
        {
            _creations.TryRemove(name, out _);
        }
    }

    private async Task<FoundTopic> CreateAsync(string name, CancellationToken ct)
    {
        try
        {
            return Described(await topics.CreateAsync(name, null, null, NoConfig, ct));
        }
        catch (ApiException e) when (e.Error.LimitName is not null)
        {
            // In Metadata, producers retry every other code until their timeout, except a failed authorization.
            return Missing(name, KafkaError.InvalidTopicException);
        }
        catch (ApiException e) when (e.Error.Code is ApiErrorCode.Conflict or ApiErrorCode.NotFound)
        {
            // Somebody was quicker; or it cannot be, and then it is not there.
            return await topics.LookUpAsync(name, ct) is { } known ? Described(known) : Missing(name, KafkaError.UnknownTopicOrPartition);
        }
        catch (ApiException e) when (e.Error.Primary is not null)
        {
            return await CreateAtPrimaryAsync(name, ct);
        }
    }

    // A producer may never ask the primary by itself. It asks here again, and by then the primary has the topic.
    private async Task<FoundTopic> CreateAtPrimaryAsync(string name, CancellationToken ct)
    {
        try
        {
            await catalogue.CreateAtPrimaryAsync(new WantedTopicRequest(name) { IsAutoCreation = true }, ct);
            return Missing(name, KafkaError.LeaderNotAvailable);
        }
        catch (ApiException e) when (e.Error is { Code: ApiErrorCode.Conflict, Reason: null })
        {
            // The primary refuses it.
            return Missing(name, KafkaError.UnknownTopicOrPartition);
        }
    }
}
