using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DescribeConfigs, for topics, brokers and groups. Every request reads the metadata leader.</summary>
internal sealed class DescribeConfigsHandler(
    Catalogue catalogue, Brokers brokers, PairRouter router, GroupConfigs groups, IOptions<KafkaSettings> settings)
    : IKafkaHandler<DescribeConfigsRequest, DescribeConfigsResponse>
{
    public VersionRange Versions => new(1, 4);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Close;

    public RequestFootprint FootprintOf(DescribeConfigsRequest request, RequestContext context) => new(State.Topics);

    public AuditAuthor AuthorOf(DescribeConfigsRequest request) => AuditAuthor.None;

    public async Task<DescribeConfigsResponse> AuthorizeAsync(
        DescribeConfigsRequest request, Authorizer<DescribeConfigsRequest, DescribeConfigsResponse> user)
    {
        var results = await EachAsync(
            request.Resources,
            r => user.ConfigDenial(AclOperation.DescribeConfigs, r.Type, r.Name) is { } denial ? Failed(r, denial) : null,
            async rest => (await user.PassAsync(request with { Resources = rest })).Results);
        return new(0, results);
    }

    public DescribeConfigsResponse ErrorResponse(DescribeConfigsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Resources.Select(r => Failed(r, new AdminResult(error, message)))]);

    public async Task<DescribeConfigsResponse> HandleAsync(DescribeConfigsRequest request, RequestContext context) =>
        new(0, await ConfigResources.HandleAsync(request.Resources, (asked, end) => DescribeAsync(asked, request, end), context.Aborted));

    private static DescribedConfigs Failed(DescribeConfigsResource asked, AdminResult result) =>
        new(result.Error, result.Message, asked.Type, asked.Name, []);

    // An empty list of keys asks for all, as in Kafka.
    private static DescribedConfigs Found(DescribeConfigsResource asked, DescribeConfigsRequest request, IEnumerable<DescribedConfig> all)
    {
        var configs = all.Where(c => asked.Keys is not { Count: > 0 } keys || keys.Contains(c.Name, StringComparer.Ordinal))
            .Select(c => c with
            {
                Synonyms = request.IncludeSynonyms ? c.Synonyms : [],
                Documentation = request.IncludeDocumentation ? c.Documentation : null,
            });
        return new(KafkaError.None, null, asked.Type, asked.Name, [.. configs]);
    }

    private async Task<DescribedConfigs> DescribeAsync(DescribeConfigsResource asked, DescribeConfigsRequest request, CancellationToken ct)
    {
        try
        {
            if (await ConfigResources.CheckAsync(asked.Type, asked.Name, brokers, ct) is { } problem)
            {
                return Failed(asked, problem);
            }

            var configs = asked.Type switch
            {
                ConfigResources.Broker => ConfigDescriptions.OfBroker(asked.Name, await catalogue.SettingsAsync(ct), settings.Value),
                ConfigResources.Group => await groups.DescribeAsync(asked.Name, ct),
                _ => await catalogue.FindAsync(asked.Name, ct) is { } topic
                    ? ConfigDescriptions.OfTopic(topic.View.Properties(), topic.Defaults)
                    : null,
            };
            if (configs is null)
            {
                await router.CheckAdminAsync(asked.Name, ct);
                return Failed(asked, AdminResult.UnknownTopic(asked.Name));
            }

            return Found(asked, request, configs);
        }
        catch (ApiException e)
        {
            return Failed(asked, AdminResult.Of(e));
        }
    }
}
