using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>ElectLeaders. The broker that leads a partition is always its preferred leader, so no election is needed.</summary>
internal sealed class ElectLeadersHandler(TopicDirectory topics, PairRouter router)
    : IKafkaHandler<ElectLeadersRequest, ElectLeadersResponse>
{
    public VersionRange Versions => new(0, 2);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(ElectLeadersRequest request, RequestContext context) => new(State.Topics);

    public AuditAuthor AuthorOf(ElectLeadersRequest request) => AuditAuthor.None;

    public Task<ElectLeadersResponse> AuthorizeAsync(
        ElectLeadersRequest request, Authorizer<ElectLeadersRequest, ElectLeadersResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.Alter, request);

    public ElectLeadersResponse ErrorResponse(ElectLeadersRequest request, KafkaError error, string? message = null)
    {
        return new(0, error, [.. (request.Topics ?? []).Select(Failed)]);

        TopicElections Failed(TopicPartitions t) => new(t.Name, [.. t.Partitions.Select(p => new PartitionElection(p, error, message))]);
    }

    public async Task<ElectLeadersResponse> HandleAsync(ElectLeadersRequest request, RequestContext context)
    {
        var ct = context.Aborted;
        var results = new List<TopicElections>();
        foreach (var asked in request.Topics ?? [])
        {
            Func<int, KafkaError> errorOf;
            try
            {
                await router.CheckAdminAsync(asked.Name, ct);
                var topic = await topics.LookUpAsync(asked.Name, ct);
                errorOf = p => topic?.Find(p) is null ? KafkaError.UnknownTopicOrPartition : KafkaError.ElectionNotNeeded;
            }
            catch (ApiException e)
            {
                errorOf = _ => e.ToKafka();
            }

            results.Add(new TopicElections(asked.Name, [.. asked.Partitions.Select(p => new PartitionElection(p, errorOf(p)))]));
        }

        return new ElectLeadersResponse(0, KafkaError.None, results);
    }
}
