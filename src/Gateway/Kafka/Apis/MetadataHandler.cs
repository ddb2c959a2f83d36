using Baton.Core.Access;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Kafka.Topics;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>Metadata. Both clusters of a pair describe the primary's topics alike.</summary>
internal sealed class MetadataHandler(
    LocalTopics local,
    TopicsAtPrimary primary,
    TopicDirectory topics,
    Brokers brokers,
    ShownBrokers shown,
    SmallTopics smallTopics,
    PairRouter router,
    ReplicaStates states,
    IOptions<KafkaSettings> settings) : IKafkaHandler<MetadataRequest, MetadataResponse>
{
    /// <summary>
    /// Without an epoch, clients believe the latest response. With one, they may ignore another leader unless it rises. It could not rise
    /// with every change, since <see cref="VirtualBrokers"/> differ between connections. Nor is it needed to detect a truncated log,
    /// since no offset is used twice.
    /// </summary>
    private const int NoLeaderEpoch = -1;

    public VersionRange Versions => new(0, 13);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(MetadataRequest request, RequestContext context)
    {
        var mayCreate = request.AllowAutoTopicCreation && request.Topics is { } named && named.Any(MayBeMissing);
        return mayCreate ? new(State.None, Writes: State.Topics, IsPipelined: true) : new(State.Topics);

        bool MayBeMissing(MetadataRequestTopic topic) =>
            topic.Name is { } name && (topics.Cached(name) is null || context.Connection.Order.ChangesTopics);
    }

    public AuditAuthor AuthorOf(MetadataRequest request) => AuditAuthor.AutoCreation;

    // The first version has no null: there an empty list stands for all topics.
    public MetadataRequest OnArrival(MetadataRequest request, KafkaCall call) =>
        call.Header.Version == 0 && request.Topics is [] ? request with { Topics = null } : request;

    // A name is denied before it is looked up, so that the denial does not show whether the topic exists.
    public async Task<MetadataResponse> AuthorizeAsync(MetadataRequest request, Authorizer<MetadataRequest, MetadataResponse> user)
    {
        var creates = request.AllowAutoTopicCreation && settings.Value.CreatesTopics;
        var named = (request.Topics ?? []).Where(t => t.Name is not null && t.TopicId == Guid.Empty).Distinct().ToList();
        var hidden = named.FindAll(t => !MaySee(t.Name!));
        var creatable = named.FindAll(t => creates && MaySee(t.Name!) && user.MayCreate(t.Name!));
        var others = request.Topics?.Except(hidden).Except(creatable).ToList();
        var response = await user.PassAsync(request with { Topics = others, AllowAutoTopicCreation = false });
        var created = creatable.Count == 0 ? [] : (await user.PassAsync(request with { Topics = creatable })).Topics;

        // What is left to hide was found by its id, or in the list of all topics.
        var found = response.Topics.Where(t => request.Topics is not null || MaySee(t.Name!)).Select(Checked);
        return response with
        {
            Topics = [.. found, .. created.Select(Shown), .. hidden.Select(t => Denied(t.Name, Guid.Empty))],
            ClusterOperations = user.AllowedOnCluster(response.ClusterOperations),
        };

        bool MaySee(string topic) => user.OnTopic(AclOperation.Describe, topic);

        TopicMetadata Checked(TopicMetadata t) => t switch
        {
            { Name: { } name } when !MaySee(name) => Denied(null, t.TopicId),
            { Error: KafkaError.UnknownTopicOrPartition } when creates => Denied(t.Name, Guid.Empty),
            _ => Shown(t),
        };

        TopicMetadata Shown(TopicMetadata t) => t with { Operations = user.Allowed(t.Operations, AclResource.Topic, t.Name ?? "") };

        TopicMetadata Denied(string? name, Guid id) =>
            new(TopicDenied, name, id, false, [], request.IncludeTopicOperations ? 0 : AllowedOperations.NotAsked);
    }

    public MetadataResponse ErrorResponse(MetadataRequest request, KafkaError error, string? message = null)
    {
        var failed = (request.Topics ?? []).Select(t => new TopicMetadata(error, t.Name, t.TopicId, false, []));
        return new(0, [], null, ControllerId: -1, [.. failed]);
    }

    /// <exception cref="ApiException">Another broker must respond. That closes the connection.</exception>
    public async Task<MetadataResponse> HandleAsync(MetadataRequest request, RequestContext context)
    {
        var call = context.Call;
        var client = call.Client;
        var (found, view) = await FindAsync(request, client, call.Aborted);
        if (router.Decide(Ask.Topics, view) == Verdict.Refuse && call.Header.Version >= MetadataResponse.FirstVersionWithError)
        {
            return Rebootstrap(request, client);
        }

        client.KnowsPeer = view.HasReachablePeer;
        view = shown.For(call);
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

        var operations = request.IncludeTopicOperations ? AllowedOperations.OfTopic : AllowedOperations.NotAsked;
        return new MetadataResponse(
            0,
            IdsOf(view, client),
            view.Role.KafkaClusterId,
            router.ControllerFor(view, client),
            [.. found.Select(t => new TopicMetadata(t.Error, t.Name, t.Id, false, [.. PartitionsOf(t, view, client)], operations))],
            request.IncludeClusterOperations ? AllowedOperations.OfCluster : AllowedOperations.NotAsked);
    }

    // Only the client's bootstrap servers may still name the other cluster. Java reads the response's own error only in its background
    // refreshes, so each topic gets one too. A list of all topics has no place for it, and would pass for empty.
    private MetadataResponse Rebootstrap(MetadataRequest request, KafkaClient client)
    {
        if (request.Topics is null)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "this cluster cannot list its topics yet: it may have been replaced");
        }

        client.Close();
        return ErrorResponse(request, KafkaError.LeaderNotAvailable) with { Error = KafkaError.RebootstrapRequired };
    }

    // Further ids that lead nothing. At the pair's name they stand for every cluster, so that no id vanishes at a promotion, and so that
    // librdkafka reports no error when a gateway restarts.
    private IReadOnlyList<Broker> IdsOf(BrokerView view, KafkaClient client)
    {
        if (view.IsAtPairName && client.Has(Quirks.DropsUnlistedBrokers) && !settings.Value.ShowsOneBrokerTo(client.Software.ClientId))
        {
            return view.AllAndEveryCluster;
        }

        return client.Has(Quirks.CountsBrokers) ? view.AllAndSpare : view.All;
    }

    // The view is read again after each step, since that may be held for seconds. Held responses leave together, and librdkafka stays at a
    // wrong leader for good if the next response names the right one before it has moved (rd_kafka_toppar_broker_update).
    private async Task<(FoundTopic[] Found, BrokerView View)> FindAsync(MetadataRequest request, KafkaClient client, CancellationToken ct)
    {
        var found = await local.FindAsync(request, ct);
        var view = await brokers.ReadAsync(ct);
        var readsCopy = view.IsReadAsCopyBy(client);
        if (!readsCopy && router.Decide(Ask.Topics, view) == Verdict.Relay)
        {
            found = await primary.CorrectAsync(request, found, ct);
            view = await brokers.ReadAsync(ct);
        }

        var mayCreate = request.AllowAutoTopicCreation && settings.Value.CreatesTopics && !readsCopy;
        if (mayCreate && found.Any(t => t.Error == KafkaError.UnknownTopicOrPartition))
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
    /// partitions.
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
