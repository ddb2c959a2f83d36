using Baton.Core.Access;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>ListPartitionReassignments. No partition ever moves between brokers, so the list is empty.</summary>
internal sealed class ListPartitionReassignmentsHandler
    : IKafkaHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>
{
    public VersionRange Versions => new(0, 0);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(ListPartitionReassignmentsRequest request, RequestContext context) => new(State.None);

    public AuditAuthor AuthorOf(ListPartitionReassignmentsRequest request) => AuditAuthor.None;

    public Task<ListPartitionReassignmentsResponse> AuthorizeAsync(
        ListPartitionReassignmentsRequest request,
        Authorizer<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.Describe, request);

    public ListPartitionReassignmentsResponse ErrorResponse(
        ListPartitionReassignmentsRequest request, KafkaError error, string? message = null) =>
        new(0, error, message, []);

    public Task<ListPartitionReassignmentsResponse> HandleAsync(ListPartitionReassignmentsRequest request, RequestContext context) =>
        Task.FromResult(new ListPartitionReassignmentsResponse(0, KafkaError.None, null, []));
}
