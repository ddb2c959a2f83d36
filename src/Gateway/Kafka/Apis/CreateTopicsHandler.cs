using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>
/// CreateTopics. From version 5 on the response has the counts and configs in force, for <c>validate_only</c> too. A
/// secondary validates a mirrored topic and has its primary create it, except for a reader of its copy.
/// </summary>
internal sealed class CreateTopicsHandler(
    TopicChangeRunner runner,
    Catalogue catalogue,
    TopicDirectory topics,
    Brokers brokers,
    SecondaryConfirmation secondaries,
    LimitMonitor limits) : IKafkaHandler<CreateTopicsRequest, CreateTopicsResponse>
{
    private const int Default = -1;

    public VersionRange Versions => new(2, 7);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(CreateTopicsRequest request, RequestContext context) => new(State.None, Writes: State.Topics);

    public AuditAuthor AuthorOf(CreateTopicsRequest request) => AuditAuthor.Client;

    public async Task<CreateTopicsResponse> AuthorizeAsync(
        CreateTopicsRequest request, Authorizer<CreateTopicsRequest, CreateTopicsResponse> user)
    {
        var results = await EachAsync(
            request.Topics,
            t => user.MayCreate(t.Name) ? null : new CreatedTopic(t.Name, Guid.Empty, TopicDenied, user.Lacks(AclOperation.Create)),
            async rest => (await user.PassAsync(request with { Topics = rest })).Topics);
        return new(0, [.. results.Select(Shown)]);

        CreatedTopic Shown(CreatedTopic t) =>
            user.OnTopic(AclOperation.DescribeConfigs, t.Name) ? t : t with { Partitions = -1, ReplicationFactor = -1, Configs = [] };
    }

    public CreateTopicsResponse ErrorResponse(CreateTopicsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Topics.Select(t => new CreatedTopic(t.Name, Guid.Empty, error, message))]);

    public async Task<CreateTopicsResponse> HandleAsync(CreateTopicsRequest request, RequestContext context)
    {
        var ct = context.Aborted;
        var needsBrokers = request.Topics.Any(t => t.Assignments.Count > 0 || t.ReplicationFactor > MetadataLimits.MaxReplicationFactor);
        var view = needsBrokers ? await brokers.ReadAsync(ct) : null;
        var defaults = new SharedDefaults();
        var mayForward = !CopyReaders.Includes(context.Client.Software.ClientId, isAtReadOnlyCopy: false);
        var created = request.Topics.GroupBy(t => t.Name, StringComparer.Ordinal).Select(async named =>
        {
            var topic = named.First();
            var result = named.Skip(1).Any() ? AdminResult.Duplicate : AdminResult.InvalidName(topic.Name);
            result ??= await RunAsync(Wanted(topic), Validate(topic, view), request, defaults, mayForward, ct);
            if (result.Error == KafkaError.InvalidPartitions && Wanted(topic).Partitions > Caps.PartitionsPerTopic.Max)
            {
                limits.Rejected(Caps.PartitionsPerTopic, $"topic {topic.Name}: {result.Message}");
            }

            return Response(topic, result, defaults);
        });
        return new CreateTopicsResponse(0, await Task.WhenAll(created));
    }

    private static AdminResult? Validate(NewTopic topic, BrokerView? brokers) => CheckConfigs(topic)
        ?? (topic.Assignments.Count > 0 ? CheckAssignments(topic, brokers!) : CheckReplicationFactor(topic.ReplicationFactor, brokers))
        ?? CheckPartitions(Wanted(topic).Partitions);

    private static AdminResult? CheckConfigs(NewTopic topic)
    {
        var problem = topic.Configs.FirstOrDefault(c => c.Value is null) is { } empty
            ? $"Config '{Names.Shown(empty.Name)}' has no value: give one, or leave it out."
            : TopicConfigRules.Check(TopicConfigRules.None, ConfigOf(topic)!);
        return problem is null ? null : new(KafkaError.InvalidConfig, problem);
    }

    private static AdminResult? CheckAssignments(NewTopic topic, BrokerView brokers) =>
        topic.Partitions != Default || topic.ReplicationFactor != Default
            ? new(KafkaError.InvalidRequest, "With a replica assignment, the partition count and the replication factor must be -1.")
        : !topic.Assignments.Select(a => a.Partition).Order().SequenceEqual(Enumerable.Range(0, topic.Assignments.Count))
            ? ReplicaAssignments.Invalid($"Assign each of the partitions 0 to {topic.Assignments.Count - 1} once.")
        : ReplicaAssignments.Check([.. topic.Assignments.Select(a => a.BrokerIds)], brokers);

    // Kafka takes one replica for each broker that it lists, and some tools ask for that many.
    private static AdminResult? CheckReplicationFactor(int factor, BrokerView? brokers)
    {
        var most = Math.Max(MetadataLimits.MaxReplicationFactor, brokers?.All.Count ?? 0);
        return factor == Default || (factor >= 1 && factor <= most)
            ? null
            : new(KafkaError.InvalidReplicationFactor, $"Invalid replication factor {factor}: give 1 to {most}, or -1.");
    }

    private static AdminResult? CheckPartitions(int? count) => count is < 1 or > MetadataLimits.MaxPartitionsPerTopic
        ? new(KafkaError.InvalidPartitions, $"Invalid partition count {count}: give 1 to {MetadataLimits.MaxPartitionsPerTopic}, or -1.")
        : null;

    // Of a config that is given twice, the last value counts, as in Kafka.
    private static Dictionary<string, string> ConfigOf(NewTopic topic) =>
        topic.Configs.GroupBy(c => c.Name, StringComparer.Ordinal).ToDictionary(g => g.Key, g => g.Last().Value!, StringComparer.Ordinal);

    private static WantedTopicRequest Wanted(NewTopic topic) => topic.Assignments is [var first, ..]
        ? new(topic.Name, topic.Assignments.Count, ReplicaAssignments.Kept(first.BrokerIds.Count), ConfigOf(topic))
        : new(
            topic.Name,
            topic.Partitions == Default ? null : topic.Partitions,
            topic.ReplicationFactor == Default ? null : ReplicaAssignments.Kept(topic.ReplicationFactor),
            ConfigOf(topic));

    private static AdminResult Exists(string name) => new(KafkaError.TopicAlreadyExists, $"Topic '{name}' already exists.");

    private static bool IsTaken(ApiError error, WantedTopicRequest topic) =>
        error.Reason is { Code: ErrorReason.TopicExists } reason && reason.Topic == KafkaNames.TopicOf(topic.Name);

    private static async Task<AdminResult> CreateAsync(WantedTopicRequest topic, Catalogue held, bool mayForward, CancellationToken ct)
    {
        var name = KafkaNames.TopicOf(topic.Name);
        var config = TopicCodec.ForName(topic.Config, topic.Name);
        try
        {
            // Every retry of this write has the same producer sequence, so a retry that finds its own topic succeeds.
            var command = new CreateTopic(name, topic.Partitions, topic.ReplicationFactor, config.Count > 0 ? config : null);
            return AdminResult.Ok with { Topic = (await held.WriteAsync(command, ct)).Topics?.Single() };
        }
        catch (ApiException e) when (mayForward && e.Error.Primary is not null)
        {
            // Applications create their topics when they start, at either cluster, and do not retry NOT_CONTROLLER.
            return await CreateAtPrimaryAsync(topic, held, ct);
        }
        catch (ApiException e)
        {
            // Many clients take "already exists" for a success, so a topic that cannot get its channels must not say so.
            return IsTaken(e.Error, topic) ? Exists(topic.Name) : AdminResult.Of(e, KafkaError.PolicyViolation);
        }
    }

    private static async Task<AdminResult> CreateAtPrimaryAsync(WantedTopicRequest topic, Catalogue held, CancellationToken ct)
    {
        try
        {
            await held.CreateAtPrimaryAsync(topic, ct);
        }
        catch (ApiException e) when (IsTaken(e.Error, topic))
        {
            // A forwarded creation has no sequence, so a retry can race with its own first attempt.
        }
        catch (ApiException e) when (e.Error.Reason?.Code == ErrorReason.NotSecondary)
        {
            // This cluster was promoted while the request waited for the primary, or it is superseded.
            return await CreateAsync(topic, held, mayForward: false, ct);
        }

        return AdminResult.Ok with { Topic = (await held.FindAsync(topic.Name, ct))?.View };
    }

    private Task<AdminResult> RunAsync(
        WantedTopicRequest topic,
        AdminResult? invalid,
        CreateTopicsRequest request,
        SharedDefaults defaults,
        bool mayForward,
        CancellationToken ct)
    {
        var isWriting = false;
        return runner.RunAsync(
            topic.Name,
            request.TimeoutMs,
            async (held, end) =>
            {
                if (await held.FindAsync(topic.Name, end) is not null)
                {
                    await secondaries.ConfirmAsync(held, topic.Name, end);
                    return Exists(topic.Name);
                }

                // As in Kafka, this comes second: an application that creates its topics at every start goes on if they exist.
                if (invalid is not null)
                {
                    return invalid;
                }

                await defaults.ReadAsync(held, end);
                isWriting = !request.ValidateOnly;
                return isWriting ? await CreateAsync(topic, held, mayForward, end) : AdminResult.Ok;
            },
            async end => isWriting && await catalogue.FindAsync(topic.Name, end) is { } found
                ? AdminResult.Ok with { Topic = found.View }
                : null,
            ct);
    }

    private CreatedTopic Response(NewTopic topic, AdminResult result, SharedDefaults shared)
    {
        if (result.Error != KafkaError.None)
        {
            return new CreatedTopic(topic.Name, Guid.Empty, result.Error, result.Message);
        }

        var (wanted, view, defaults) = (Wanted(topic), result.Topic, shared.Value!);
        var stored = view?.Config ?? DefaultConfigs.ForNewTopic(wanted.Config, defaults.NewTopicConfigs);
        var configs = ConfigDescriptions.OfTopic(TopicCodec.Decode(stored), defaults)
            .Select(c => new CreatedConfig(c.Name, c.Value, c.IsReadOnly, c.Source, c.IsSensitive));
        return new CreatedTopic(
            topic.Name,
            view is null ? Guid.Empty : topics.IdOf(topics.Remember(view)),
            KafkaError.None,
            null,
            view?.Partitions.Count ?? wanted.Partitions ?? defaults.Partitions,
            (short)(view?.ReplicationFactor ?? wanted.ReplicationFactor ?? defaults.ReplicationFactor),
            [.. configs]);
    }

    /// <summary>The cluster's defaults, read once for all topics of a request.</summary>
    private sealed class SharedDefaults
    {
        private readonly Lock _gate = new();
        private Task<TopicDefaults>? _reading;

        public TopicDefaults? Value { get; private set; }

        public async Task ReadAsync(Catalogue catalogue, CancellationToken ct)
        {
            lock (_gate)
            {
                _reading ??= catalogue.DefaultsAsync(ct);
            }

            Value = await _reading;
        }
    }
}
