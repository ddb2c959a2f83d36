using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>CreatePartitions: grows topics.</summary>
internal sealed class CreatePartitionsHandler(
    TopicChangeRunner runner, Catalogue catalogue, Brokers brokers, PairRouter router, SecondaryConfirmation secondaries,
    LimitMonitor limits) : IKafkaHandler<CreatePartitionsRequest, CreatePartitionsResponse>
{
    public VersionRange Versions => new(0, 3);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(CreatePartitionsRequest request, RequestContext context) => new(State.None, Writes: State.Topics);

    public AuditAuthor AuthorOf(CreatePartitionsRequest request) => AuditAuthor.Client;

    public async Task<CreatePartitionsResponse> AuthorizeAsync(
        CreatePartitionsRequest request, Authorizer<CreatePartitionsRequest, CreatePartitionsResponse> user)
    {
        var results = await EachAsync(
            request.Topics,
            t => user.OnTopic(AclOperation.Alter, t.Name) ? null : new TopicResult(t.Name, TopicDenied, user.Lacks(AclOperation.Alter)),
            async rest => (await user.PassAsync(request with { Topics = rest })).Results);
        return new(0, results);
    }

    public CreatePartitionsResponse ErrorResponse(CreatePartitionsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Topics.Select(t => new TopicResult(t.Name, error, message))]);

    public async Task<CreatePartitionsResponse> HandleAsync(CreatePartitionsRequest request, RequestContext context)
    {
        var results = request.Topics.GroupBy(t => t.Name, StringComparer.Ordinal).Select(async named =>
        {
            var result = named.Skip(1).Any() ? AdminResult.Duplicate : await RunAsync(named.First(), request, context.Aborted);
            return new TopicResult(named.Key, result.Error, result.Message);
        });
        return new CreatePartitionsResponse(0, await Task.WhenAll(results));
    }

    private static AdminResult? CheckCount(int count, TopicView topic) =>
        count > topic.Partitions.Count && count <= MetadataLimits.MaxPartitionsPerTopic ? null : new(
            KafkaError.InvalidPartitions,
            $"Invalid partition count {count}: give more than the topic's {topic.Partitions.Count}, "
                + $"and at most {MetadataLimits.MaxPartitionsPerTopic}.");

    private static async Task<AdminResult> GrowAsync(GrowTopic command, Catalogue held, CancellationToken ct)
    {
        try
        {
            await held.WriteAsync(command, ct);
            return AdminResult.Ok;
        }
        catch (ApiException e) when (e.Error.Code is ApiErrorCode.Conflict or ApiErrorCode.InvalidArgument)
        {
            return new(KafkaError.InvalidPartitions, e.Message);
        }
    }

    private Task<AdminResult> RunAsync(MorePartitions asked, CreatePartitionsRequest request, CancellationToken ct)
    {
        var isWriting = false;
        return runner.RunAsync(
            asked.Name,
            request.TimeoutMs,
            async (held, end) =>
            {
                await router.CheckAdminAsync(asked.Name, end);
                if (await held.FindAsync(asked.Name, end) is not { View: var topic })
                {
                    return AdminResult.UnknownTopic(asked.Name);
                }

                if (asked.Count > Caps.PartitionsPerTopic.Max)
                {
                    limits.Rejected(Caps.PartitionsPerTopic, $"topic {asked.Name} cannot grow to {asked.Count} partitions");
                }

                if (asked.Count == topic.Partitions.Count)
                {
                    await secondaries.ConfirmAsync(held, asked.Name, end);
                }

                var problem = CheckCount(asked.Count, topic) ?? await CheckAssignmentsAsync(asked, topic, end);
                isWriting = problem is null && !request.ValidateOnly;
                return isWriting ? await GrowAsync(new GrowTopic(topic.Name, asked.Count), held, end) : problem ?? AdminResult.Ok;
            },
            async end => isWriting && (await catalogue.FindAsync(asked.Name, end))?.View.Partitions.Count >= asked.Count
                ? AdminResult.Ok
                : null,
            ct);
    }

    private async Task<AdminResult?> CheckAssignmentsAsync(MorePartitions asked, TopicView topic, CancellationToken ct)
    {
        if (asked.Assignments is not [var first, ..] assignments)
        {
            return null;
        }

        var (added, factor) = (asked.Count - topic.Partitions.Count, topic.ReplicationFactor);
        return assignments.Count != added
                ? ReplicaAssignments.Invalid($"The request adds {added} partitions and assigns {assignments.Count}: assign each new one.")
            : ReplicaAssignments.Kept(first.BrokerIds.Count) > factor
                ? ReplicaAssignments.Invalid($"A partition is assigned {first.BrokerIds.Count} replicas: the topic's factor is {factor}.")
            : ReplicaAssignments.Check([.. assignments.Select(a => a.BrokerIds)], await brokers.ReadAsync(ct));
    }
}
