using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Access;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DescribeAcls. The filter runs against the metadata leader's ACLs.</summary>
internal sealed class DescribeAclsHandler(UserCache users) : IKafkaHandler<DescribeAclsRequest, DescribeAclsResponse>
{
    public VersionRange Versions => new(0, 3);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Close;

    public RequestFootprint FootprintOf(DescribeAclsRequest request, RequestContext context) => new(State.Users);

    public AuditAuthor AuthorOf(DescribeAclsRequest request) => AuditAuthor.None;

    public Task<DescribeAclsResponse> AuthorizeAsync(
        DescribeAclsRequest request, Authorizer<DescribeAclsRequest, DescribeAclsResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.Describe, request);

    public DescribeAclsResponse ErrorResponse(DescribeAclsRequest request, KafkaError error, string? message = null) =>
        new(0, error, message, []);

    public async Task<DescribeAclsResponse> HandleAsync(DescribeAclsRequest request, RequestContext context)
    {
        var filter = new AclFilter(
            request.ResourceType, request.Name, request.PatternType, request.Principal, request.Host,
            request.Operation, request.Permission);
        if (KafkaAcls.Matcher(filter, context.Version) is not { } matches)
        {
            return ErrorResponse(request, KafkaAcls.InvalidFilter.Error, KafkaAcls.InvalidFilter.Message);
        }

        try
        {
            var resources = (await users.ReadAsync(context.Aborted)).Acls.Where(matches).GroupBy(a => (a.Resource, a.Name, a.Pattern))
                .Select(acls => new ResourceAcls(
                    (sbyte)acls.Key.Resource, acls.Key.Name, (sbyte)acls.Key.Pattern, [.. acls.Select(KafkaAcls.EntryOf)]));
            return new(0, KafkaError.None, null, [.. resources]);
        }
        catch (ApiException e)
        {
            return ErrorResponse(request, e.ToKafka(), e.Message);
        }
    }
}
