using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>Says which topics there are, and creates those that a producer asks for before it writes.</summary>
internal sealed class TopicAnswers(
    TopicDirectory topics,
    Brokers brokers,
    SmallTopics smallTopics,
    Redirects redirects,
    ClusterWatch watch,
    Catalogue catalogue,
    IOptions<KafkaSettings> settings)
{
    /// <summary>Of one request. A larger one takes several shared reads, so that it does not hold up the others in them.</summary>
    private const int LookupsAtOnce = 500;

    /// <summary>Of one request.</summary>
    private const int CreationsAtOnce = 64;

    private static readonly Dictionary<string, string> NoConfig = [];

    /// <summary>Kafka's own topics. Baton keeps their content elsewhere, so an empty topic of that name would mislead its reader.</summary>
    private static readonly string[] NeverCreated = ["__consumer_offsets", "__transaction_state", "__share_group_state"];

    /// <summary>The creations in flight. Each ends within <c>Gateway:HoldMs</c> for each of its calls.</summary>
    private readonly ConcurrentDictionary<string, Lazy<Task<Found>>> _creations = new(StringComparer.Ordinal);

    /// <exception cref="ApiException">Another broker must respond. That closes the connection.</exception>
    public async Task<MetadataResponse> AnswerAsync(MetadataRequest request, KafkaCall call)
    {
        var (client, ct) = (call.Client, call.Aborted);
        var found = request.Topics is null ? [.. (await topics.AllAsync(ct)).Select(Described)] : await FindAsync(request, ct);

        // After the lookups, which may be held for seconds. Held responses leave together, and librdkafka stays at a wrong leader for good
        // if the next response names the right one before it has moved (rd_kafka_toppar_broker_update).
        var view = await brokers.ReadKnownAsync(call);

        if (view.Role.IsReadOnlyCopy)
        {
            // It stays stale, so a client with no other address needs the response to learn of the primary.
            found = Array.ConvertAll(found, t => MayBeAtPrimary(t, view) ? t with { Error = KafkaError.LeaderNotAvailable } : t);
            if (MustLeave(found, view))
            {
                client.Close();
            }
        }
        else if (Array.Find(found, t => MayBeAtPrimary(t, view)) is { } missing)
        {
            // Java would ask this idle connection again and again for a topic that the primary may have.
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"topic {missing.Name ?? $"{missing.Id}"} is not known here, and cluster {view.Role.Primary} may have it");
        }

        client.KnowsOneBroker = view.Role.Brokers.Count == 0;
        var (needsPrimary, epoch) = (redirects.NamesPrimaryTo(client, request.AllowAutoTopicCreation), LeaderEpochFor(client));
        var operations = request.IncludeTopicOperations ? AllowedOperations.OfTopic : AllowedOperations.NotAsked;
        return new MetadataResponse(
            0,
            client.Has(Quirks.DropsUnlistedBrokers) ? view.AllAndLost : client.Has(Quirks.CountsBrokers) ? view.AllAndSpare : view.All,
            view.Role.KafkaClusterId,
            view.ControllerId(redirects.NamesPrimaryTo(client)),
            [.. found.Select(t => t.LedBy(p => LeaderOf(t, p), epoch) with { Operations = operations })],
            request.IncludeClusterOperations ? AllowedOperations.OfCluster : AllowedOperations.NotAsked);

        int LeaderOf(Found topic, int partition) => view.LeaderId(
            topic.Name!,
            partition,
            topic.Known!.Partitions.Count,
            needsPrimary || redirects.SendsReader(view, topic.Name!, partition, client),
            client.SeesAllBrokers ? smallTopics.RunOf(topic.Known) : null);
    }

    /// <summary>
    /// The epoch cannot rise: a partition has different leaders for different connections. It need not, since no offset is reused. It is
    /// not -1 for all, because librdkafka 2.1 to 2.6 ignores -1 for good once it has seen 0, as it has from older gateways.
    /// </summary>
    private static int LeaderEpochFor(KafkaClient client) => client.Has(Quirks.IgnoresEqualLeaderEpoch) ? -1 : 0;

    /// <summary>
    /// Whether a read-only copy closes the connection behind its response. A client that kept asking here would miss new topics and
    /// partitions. One that uses this cluster's own topics stays, unless it has asked for a topic that only the primary may have.
    /// </summary>
    private bool MustLeave(Found[] found, BrokerView view) =>
        found.Any(t => MayBeAtPrimary(t, view))
        || (settings.Value.RedirectsReaders && found.Length > 0 && found.All(t => t.Name is { } name && view.IsCopy(name)));

    private bool MayBeAtPrimary(Found topic, BrokerView view) => (topic.Name is null || view.IsCopy(topic.Name)) && topic.Error switch
    {
        KafkaError.UnknownTopicOrPartition or KafkaError.UnknownTopicId => redirects.HasStaleMetadata(view),
        KafkaError.LeaderNotAvailable => redirects.HasStaleMetadata(view) || watch.Health.IsPrimaryUnreachable,
        _ => false,
    };

    private static Found Missing(string name, KafkaError error) => new(name, Guid.Empty, error);

    private Found Described(KnownTopic topic) => new(topic.Name, topics.IdOf(topic), KafkaError.None, topic);

    private async Task<Found[]> FindAsync(MetadataRequest request, CancellationToken ct)
    {
        var found = new List<Found>();
        foreach (var some in request.Topics!.Distinct().Chunk(LookupsAtOnce))
        {
            found.AddRange(await Task.WhenAll(
                some.Select(t => t is { Name: { } name } && t.TopicId == Guid.Empty ? FindAsync(name, ct) : FindAsync(t.TopicId, ct))));
        }

        Found[] all = [.. found];
        if (request.AllowAutoTopicCreation && settings.Value.CreatesTopics)
        {
            await CreateMissingAsync(all, ct);
        }

        return all;
    }

    private Task CreateMissingAsync(Found[] found, CancellationToken ct)
    {
        var missing = Enumerable.Range(0, found.Length)
            .Where(i => found[i] is { Error: KafkaError.UnknownTopicOrPartition, Name: { } name } && !NeverCreated.Contains(name));
        return Parallel.ForEachAsync(
            missing,
            new ParallelOptions { MaxDegreeOfParallelism = CreationsAtOnce, CancellationToken = ct },
            async (i, end) => found[i] = await SharedCreationAsync(found[i].Name!).WaitAsync(end));
    }

    private Task<Found> SharedCreationAsync(string name) =>
        _creations.GetOrAdd(name, new Lazy<Task<Found>>(() => CreateOnceAsync(name))).Value;

    private async Task<Found> FindAsync(Guid id, CancellationToken ct)
    {
        try
        {
            return (await topics.ByIdAsync([id], ct)).TryGetValue(id, out var seen)
                && await topics.LookUpAsync(seen.Name, ct) is { } topic && topics.IdOf(topic) == id
                ? Described(topic)
                : new Found(null, id, KafkaError.UnknownTopicId);
        }
        catch (ApiException)
        {
            // Clients ask again.
            return new Found(null, id, KafkaError.LeaderNotAvailable);
        }
    }

    private async Task<Found> FindAsync(string name, CancellationToken ct)
    {
        if (!KafkaNames.IsValid(name))
        {
            return Missing(name, KafkaError.InvalidTopicException);
        }

        // The lookup would be held in vain, and with it a client that only needs to hear of the primary.
        if (brokers.Known is { } view && view.IsCopy(name) && redirects.HasStaleMetadata(view) && topics.Cached(name) is { } cached)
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
    private async Task<Found> CreateOnceAsync(string name)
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

    private async Task<Found> CreateAsync(string name, CancellationToken ct)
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
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.Conflict)
        {
            // Somebody was quicker; or it cannot be, and then it is not there.
            return await topics.LookUpAsync(name, ct) is { } known ? Described(known) : Missing(name, KafkaError.UnknownTopicOrPartition);
        }
        catch (ApiException e) when (e.Error.Primary is not null)
        {
            // A producer may never ask the primary by itself. It asks here again, and by then the topic has been mirrored.
            await catalogue.CreateAtPrimaryAsync(new WantedTopicRequest(name), ct);
            return Missing(name, KafkaError.LeaderNotAvailable);
        }
    }

    private sealed record Found(string? Name, Guid Id, KafkaError Error, KnownTopic? Known = null)
    {
        // A broker stands for its whole cluster, so the leader holds every replica. All replicas count as in sync, since an acknowledged
        // write is in the storage account and any of them can take over without loss.
        public TopicMetadata LedBy(Func<int, int> leaderOf, int epoch)
        {
            var partitions = from i in Enumerable.Range(0, Known?.Partitions.Count ?? 0)
                             let broker = leaderOf(i)
                             let replicas = Enumerable.Repeat(broker, Known!.View.ReplicationFactor).ToArray()
                             select new PartitionMetadata(KafkaError.None, i, broker, epoch, replicas, replicas, []);
            return new TopicMetadata(Error, Name, Id, false, [.. partitions]);
        }
    }
}
