using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>Metadata, versions 0 to 13. Both clusters of a pair describe the primary's topics alike.</summary>
internal sealed class MetadataHandler(
    LocalTopics local,
    TopicsAtPrimary primary,
    TopicDirectory topics,
    Brokers brokers,
    ShownBrokers shown,
    SmallTopics smallTopics,
    PairRouter router,
    ReplicaStates states,
    IOptions<KafkaSettings> settings)
{
    /// <summary>
    /// Without an epoch, clients believe the latest response. With one, they may ignore another leader unless it rises. It could not rise
    /// with every change, since <see cref="VirtualBrokers"/> differ between connections. Nor is it needed to detect a truncated log,
    /// since no offset is used twice.
    /// </summary>
    private const int NoLeaderEpoch = -1;

    /// <exception cref="ApiException">Another broker must respond. That closes the connection.</exception>
    public async Task<MetadataResponse> HandleAsync(MetadataRequest request, KafkaCall call)
    {
        var client = call.Client;
        var (found, view) = await FindAsync(request, client, call.Aborted);
        if (router.Decide(Ask.Topics, view) == Verdict.Refuse && call.Header.Version >= MetadataResponse.FirstVersionWithError)
        {
            return Rebootstrap(request, client);
        }

        view = shown.For(request, call);
        if (Array.Find(found, t => VerdictOn(t, view) == Verdict.Refuse) is { } missing)
        {
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"topic {missing.Name ?? $"{missing.Id}"} is not known here, and cluster {view.Role.Primary} may have it");
        }

        if (MustLeave(found, view))
        {
            found = Array.ConvertAll(found, t => IsRedirected(t, view) ? t with { Error = KafkaError.LeaderNotAvailable } : t);
            client.Close();
        }

        client.KnowsOneBroker = view.Role.Brokers.Count == 0 && !view.ServesCopyTo(client) && !view.IsAtPairName;
        var operations = request.IncludeTopicOperations ? AllowedOperations.OfTopic : AllowedOperations.NotAsked;
        return new MetadataResponse(
            0,
            BrokersFor(request, view, client),
            view.Role.KafkaClusterId,
            router.ControllerFor(view, client),
            [.. found.Select(t => new TopicMetadata(t.Error, t.Name, t.Id, false, [.. PartitionsOf(t, view, client)], operations))],
            request.IncludeClusterOperations ? AllowedOperations.OfCluster : AllowedOperations.NotAsked);
    }

    // Only the client's bootstrap servers may still name the other cluster. Java reads the response's own error only in its background
    // refreshes, so each topic gets one too. A list of all topics has no place for it, and would pass for empty.
    private static MetadataResponse Rebootstrap(MetadataRequest request, KafkaClient client)
    {
        var named = request.Topics
            ?? throw new ApiException(ApiErrorCode.Unavailable, "this cluster cannot list its topics yet: it may have been replaced");
        client.Close();
        var topics = named.Select(
            t => new TopicMetadata(KafkaError.LeaderNotAvailable, t.Name, t.TopicId, false, [], AllowedOperations.NotAsked));
        return new MetadataResponse(0, [], null, ControllerId: -1, [.. topics], Error: KafkaError.RebootstrapRequired);
    }

    // A consumer asks for no topic at its start, and then connects to any listed broker. So does an admin client after it has listed all
    // topics. A lost broker therefore gets a live address there.
    private IReadOnlyList<Broker> BrokersFor(MetadataRequest request, BrokerView view, KafkaClient client)
    {
        var namesTopics = request.Topics is [_, ..];
        var isTool = !namesTopics && settings.Value.ShowsOneBrokerTo(client.Software.ClientId);
        if (client.Has(Quirks.DropsUnlistedBrokers) && !isTool)
        {
            return view.AllAndFormerCoordinators(atOwnAddress: !namesTopics);
        }

        // Java was taken for a producer until it listed groups. Its call to the secondary's id now waits for an address.
        if (client.Has(Quirks.ForgetsBootstrapServers) && client.HasListedGroups && shown.MayBeApplication(client))
        {
            return view.AllAndOmitted;
        }

        return client.Has(Quirks.CountsBrokers) ? view.AllAndSpare : view.All;
    }

    // The view is read again after each step, since that may be held for seconds. Held responses leave together, and librdkafka stays at a
    // wrong leader for good if the next response names the right one before it has moved (rd_kafka_toppar_broker_update).
    private async Task<(FoundTopic[] Found, BrokerView View)> FindAsync(MetadataRequest request, KafkaClient client, CancellationToken ct)
    {
        var found = await local.FindAsync(request, ct);
        var view = await brokers.ReadAsync(ct);
        if (view.ServesCopyTo(client))
        {
            return (found, view);
        }

        if (router.Decide(Ask.Topics, view) == Verdict.Relay)
        {
            found = await primary.CorrectAsync(request, found, view, ct);
            view = await brokers.ReadAsync(ct);
        }

        if (request.AllowAutoTopicCreation && settings.Value.CreatesTopics && found.Any(t => t.Error == KafkaError.UnknownTopicOrPartition))
        {
            await local.CreateMissingAsync(found, ct);
            view = await brokers.ReadAsync(ct);
        }

        // Regex subscribers must not join the temporary copy of a restore.
        return (request.Topics is null ? Array.FindAll(found, t => !RestoreRun.IsStagingName(t.Name ?? "")) : found, view);
    }

    private IEnumerable<PartitionMetadata> PartitionsOf(FoundTopic topic, BrokerView view, KafkaClient client)
    {
        if (topic is not { Name: { } name, Partitions: > 0 })
        {
            yield break;
        }

        var run = client.SeesAllBrokers && topics.Cached(name) is { } known ? smallTopics.RunOf(known) : null;
        var holders = client.Has(Quirks.CountsBrokers) ? [] : view.HoldersOf(name);
        for (var index = 0; index < topic.Partitions; index++)
        {
            var needsPrimary = router.Decide(Ask.Leader, view, client, name, index) == Verdict.Redirect;
            var leader = topic.IsOfPrimary
                ? view.LeaderIdAt(view.Primary, name, index, topic.Partitions, run)
                : view.LeaderId(name, index, topic.Partitions, needsPrimary, run);
            var replicas = BrokerView.Replicas(leader, holders, topic.ReplicationFactor);
            var (inSync, offline) = states.Of(view, name, index, replicas);
            yield return new PartitionMetadata(KafkaError.None, index, leader, NoLeaderEpoch, replicas, inSync, offline);
        }
    }

    /// <summary>
    /// Whether a read-only copy closes the connection behind its response. A client that kept asking here would miss new topics and
    /// partitions. One that uses this cluster's own topics stays, unless it has asked for a topic that only the primary may have.
    /// </summary>
    private bool MustLeave(FoundTopic[] found, BrokerView view) =>
        found.Any(t => IsRedirected(t, view))
        || (found.Length > 0 && found.All(t => t.Name is { } name && router.Decide(Ask.NextMetadata, view, topic: name) == Verdict.Refuse));

    private bool IsRedirected(FoundTopic topic, BrokerView view) => VerdictOn(topic, view) == Verdict.Redirect;

    /// <summary>Null for a topic that is described, or whose error would be the same at the primary.</summary>
    private Verdict? VerdictOn(FoundTopic topic, BrokerView view) => topic.Error switch
    {
        KafkaError.UnknownTopicOrPartition or KafkaError.UnknownTopicId => router.Decide(Ask.UnknownTopic, view, topic: topic.Name),
        KafkaError.LeaderNotAvailable => router.Decide(Ask.UnavailableTopic, view, topic: topic.Name),
        _ => null,
    };
}
