using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>
/// AlterPartitionReassignments. It changes a topic's replication factor, and the control plane chooses the nodes. A list
/// may repeat a broker, as those in Metadata do. Metadata shows the new count at once, so no reassignment is ever in progress.
/// </summary>
internal sealed class AlterPartitionReassignmentsHandler(
    TopicChangeRunner runner, Brokers brokers, PairRouter router, SecondaryConfirmation secondaries)
    : IKafkaHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>
{
    public VersionRange Versions => new(0, 1);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(AlterPartitionReassignmentsRequest request, RequestContext context) =>
        new(State.None, Writes: State.Topics);

    public AuditAuthor AuthorOf(AlterPartitionReassignmentsRequest request) => AuditAuthor.Client;

    public Task<AlterPartitionReassignmentsResponse> AuthorizeAsync(
        AlterPartitionReassignmentsRequest request,
        Authorizer<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.Alter, request);

    public AlterPartitionReassignmentsResponse ErrorResponse(
        AlterPartitionReassignmentsRequest request, KafkaError error, string? message = null) =>
        new(0, request.AllowReplicationFactorChange, error, message, []);

    public async Task<AlterPartitionReassignmentsResponse> HandleAsync(AlterPartitionReassignmentsRequest request, RequestContext context)
    {
        var ct = context.Aborted;
        var mayChange = context.Version == 0 || request.AllowReplicationFactorChange;
        var topics = await Task.WhenAll(request.Topics.GroupBy(t => t.Name, StringComparer.Ordinal)
            .Select(named => RunAsync(new(named.Key, [.. named.SelectMany(t => t.Partitions)]), mayChange, request.TimeoutMs, ct)));

        // Clients look for the controller only after an error of the whole request.
        var moved = topics.SelectMany(t => t.Partitions).FirstOrDefault(p => p.Error == KafkaError.NotController);
        return new(0, mayChange, moved?.Error ?? KafkaError.None, moved?.ErrorMessage, topics);
    }

    private static AdminResult? Check(ReassignablePartition asked, TopicView topic, HashSet<int> brokerIds, bool mayChange) =>
        asked.Index < 0 || asked.Index >= topic.Partitions.Count
            ? new(KafkaError.UnknownTopicOrPartition, $"There is no partition {asked.Index}: the topic has {topic.Partitions.Count}.")
        : asked.Replicas is not { } replicas ? new(KafkaError.NoReassignmentInProgress, "The partition is not being reassigned.")
        : replicas.Count is < 1 or > MetadataLimits.MaxReplicationFactor
            ? ReplicaAssignments.Invalid($"It is assigned {replicas.Count} replicas: give 1 to {MetadataLimits.MaxReplicationFactor}.")
        : replicas.Where(id => !brokerIds.Contains(id)).ToArray() is [var unknown, ..]
            ? ReplicaAssignments.Invalid($"There is no broker {unknown}: give broker {brokerIds.Min()} once for each replica.")
        : !mayChange && replicas.Count != topic.ReplicationFactor
            ? new(KafkaError.InvalidReplicationFactor, $"The request forbids a change of the factor, which is {topic.ReplicationFactor}.")
        : null;

    private async Task<ReassignedTopic> RunAsync(ReassignableTopic asked, bool mayChange, int timeoutMs, CancellationToken ct)
    {
        var problems = new AdminResult?[asked.Partitions.Count];
        var result = await runner.RunAsync(asked.Name, timeoutMs, ChangeAsync, findStored: null, ct);
        var results = problems.Select(problem => problem ?? result);
        return new(asked.Name, [.. asked.Partitions.Zip(results, (p, r) => new ReassignedPartition(p.Index, r.Error, r.Message))]);

        async Task<AdminResult> ChangeAsync(Catalogue held, CancellationToken end)
        {
            await router.CheckAdminAsync(asked.Name, end);
            if (await held.FindAsync(asked.Name, end) is not { View: var topic })
            {
                return AdminResult.UnknownTopic(asked.Name);
            }

            var brokerIds = (await brokers.ReadAsync(end)).AllAndSpare.Select(b => b.NodeId).ToHashSet();
            problems = [.. asked.Partitions.Select(p => Check(p, topic, brokerIds, mayChange))];
            return await SetFactorAsync(topic, [.. asked.Partitions.Where((_, i) => problems[i] is null)], held, end);
        }
    }

    private async Task<AdminResult> SetFactorAsync(TopicView topic, List<ReassignablePartition> valid, Catalogue held, CancellationToken ct)
    {
        var counts = valid.Select(p => p.Replicas!.Count).Distinct().ToList();
        if (counts.TrueForAll(count => count == topic.ReplicationFactor))
        {
            await secondaries.ConfirmAsync(held, KafkaNames.Of(topic), ct);
            return AdminResult.Ok;
        }

        if (counts is not [var factor] || valid.DistinctBy(p => p.Index).Count() != topic.Partitions.Count)
        {
            return ReplicaAssignments.Invalid(
                $"A topic has one replication factor: give all {topic.Partitions.Count} partitions the same number of replicas at once.");
        }

        await held.WriteAsync(new SetReplicationFactor(topic.Name, factor), ct);
        return AdminResult.Ok;
    }
}
