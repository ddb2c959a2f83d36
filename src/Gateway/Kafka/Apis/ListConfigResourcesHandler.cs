using System.Globalization;
using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>
/// ListConfigResources. It is how <c>kafka-configs</c> finds the configs of a group that does not exist. Baton has no
/// broker loggers and no client metrics subscriptions, so it lists none.
/// </summary>
internal sealed class ListConfigResourcesHandler(TopicDirectory topics, ShownBrokers brokers, GroupConfigs groups)
    : IKafkaHandler<ListConfigResourcesRequest, ListConfigResourcesResponse>
{
    private static readonly sbyte[] Known =
        [ConfigResources.Group, ConfigResources.ClientMetrics, ConfigResources.BrokerLogger, ConfigResources.Broker, ConfigResources.Topic];

    public VersionRange Versions => new(0, 1);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Close;

    public RequestFootprint FootprintOf(ListConfigResourcesRequest request, RequestContext context) => new(State.Topics);

    public AuditAuthor AuthorOf(ListConfigResourcesRequest request) => AuditAuthor.None;

    public Task<ListConfigResourcesResponse> AuthorizeAsync(
        ListConfigResourcesRequest request, Authorizer<ListConfigResourcesRequest, ListConfigResourcesResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.DescribeConfigs, request);

    public ListConfigResourcesResponse ErrorResponse(ListConfigResourcesRequest request, KafkaError error, string? message = null) =>
        new(0, error, []);

    public async Task<ListConfigResourcesResponse> HandleAsync(ListConfigResourcesRequest request, RequestContext context)
    {
        var call = context.Call;
        if (request.Types.Except(Known).Any())
        {
            return new(0, KafkaError.UnsupportedVersion, []);
        }

        var resources = new List<ListedConfigResource>();
        try
        {
            foreach (var type in Known.Where(t => call.Header.Version > 0 && (request.Types.Count == 0 || request.Types.Contains(t))))
            {
                var names = await NamesAsync(type, call);
                resources.AddRange(names.Select(name => new ListedConfigResource(name, type)));
            }
        }
        catch (ApiException e)
        {
            return new(0, e.ToKafka(), []);
        }

        return new(0, KafkaError.None, resources);
    }

    private async Task<IEnumerable<string>> NamesAsync(sbyte type, KafkaCall call) => type switch
    {
        ConfigResources.Group => await groups.ListAsync(call.Aborted),
        ConfigResources.Broker => (await brokers.ReadAsync(call)).All.Select(b => b.NodeId.ToString(CultureInfo.InvariantCulture)),
        ConfigResources.Topic => (await topics.AllAsync(call.Aborted)).Select(topic => topic.Name),
        _ => [],
    };
}
