using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DescribeCluster: the brokers and the controller, as in Metadata.</summary>
internal sealed class DescribeClusterHandler(ShownBrokers brokers, PairRouter router)
    : IKafkaHandler<DescribeClusterRequest, DescribeClusterResponse>
{
    public VersionRange Versions => new(0, 2);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(DescribeClusterRequest request, RequestContext context) => new(State.None);

    public AuditAuthor AuthorOf(DescribeClusterRequest request) => AuditAuthor.None;

    public async Task<DescribeClusterResponse> AuthorizeAsync(
        DescribeClusterRequest request, Authorizer<DescribeClusterRequest, DescribeClusterResponse> user)
    {
        var response = await user.PassAsync(request);
        return response with { ClusterOperations = user.AllowedOnCluster(response.ClusterOperations) };
    }

    public DescribeClusterResponse ErrorResponse(DescribeClusterRequest request, KafkaError error, string? message = null) =>
        new(0, error, message, request.EndpointType, "", -1, []);

    public async Task<DescribeClusterResponse> HandleAsync(DescribeClusterRequest request, RequestContext context)
    {
        var view = await brokers.ReadAsync(context.Call);
        return new(
            0,
            KafkaError.None,
            null,
            request.EndpointType,
            view.Role.KafkaClusterId,
            router.ControllerFor(view, context.Client),
            [.. view.All.Select(b => new DescribedBroker(b.NodeId, b.Host, b.Port, b.Rack))],
            request.IncludeClusterOperations ? AllowedOperations.OfCluster : AllowedOperations.NotAsked);
    }
}
