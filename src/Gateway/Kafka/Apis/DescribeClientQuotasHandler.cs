using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DescribeClientQuotas. The filter runs against the metadata leader's quotas.</summary>
internal sealed class DescribeClientQuotasHandler(LeaderCalls leader)
    : IKafkaHandler<DescribeClientQuotasRequest, DescribeClientQuotasResponse>
{
    private const sbyte MatchesName = 0, MatchesDefault = 1, MatchesAny = 2;

    public VersionRange Versions => new(0, 1);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Close;

    public RequestFootprint FootprintOf(DescribeClientQuotasRequest request, RequestContext context) => new(State.Users);

    public AuditAuthor AuthorOf(DescribeClientQuotasRequest request) => AuditAuthor.None;

    public Task<DescribeClientQuotasResponse> AuthorizeAsync(
        DescribeClientQuotasRequest request, Authorizer<DescribeClientQuotasRequest, DescribeClientQuotasResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.DescribeConfigs, request);

    public DescribeClientQuotasResponse ErrorResponse(DescribeClientQuotasRequest request, KafkaError error, string? message = null) =>
        new(0, error, message, null);

    public async Task<DescribeClientQuotasResponse> HandleAsync(DescribeClientQuotasRequest request, RequestContext context)
    {
        if (Check(request.Components) is { } invalid)
        {
            return ErrorResponse(request, invalid.Error, invalid.Message);
        }

        try
        {
            var view = await leader.GetAsync(null, MetadataRoutes.ReadQuotas, QueryString.Empty, context.Aborted);
            return new(0, KafkaError.None, null, [.. KafkaQuotas.EntriesOf(view?.Quotas ?? []).Where(e => Matches(request, e.Entity))]);
        }
        catch (ApiException e)
        {
            return ErrorResponse(request, e.ToKafka(), e.Message);
        }
    }

    private static bool Matches(DescribeClientQuotasRequest request, IReadOnlyList<QuotaEntity> entity) =>
        (!request.IsStrict || entity.Count == request.Components.Count) && request.Components.All(filter =>
            entity.Any(part => part.EntityType == filter.EntityType && (filter.MatchType == MatchesAny || part.Name == filter.Match)));

    private static AdminResult? Check(IReadOnlyList<QuotaFilter> filters)
    {
        var types = filters.Select(filter => filter.EntityType).ToHashSet(StringComparer.Ordinal);
        if (types.FirstOrDefault(type => type is not (KafkaQuotas.User or KafkaQuotas.ClientId or KafkaQuotas.Ip)) is { } unknown)
        {
            var error = unknown is "" ? KafkaError.InvalidRequest : KafkaError.UnsupportedVersion;
            return new(error, $"Unknown entity type '{Names.Shown(unknown)}': give user or client-id.");
        }

        if (types.Count < filters.Count || (types.Count > 1 && types.Contains(KafkaQuotas.Ip)))
        {
            return new(KafkaError.InvalidRequest, "A filter may name each entity type once, and ip only alone.");
        }

        return filters.All(filter => (filter.MatchType, filter.Match) is (MatchesName, not null) or (MatchesDefault or MatchesAny, null))
            ? null
            : new(KafkaError.InvalidRequest, "Give match type 0 with a name, or match type 1 or 2 without one.");
    }
}
