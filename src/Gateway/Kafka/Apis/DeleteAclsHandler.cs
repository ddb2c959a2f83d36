using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Access;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DeleteAcls. The filters run against the metadata leader's ACLs.</summary>
internal sealed class DeleteAclsHandler(AclChanges changes, Catalogue catalogue, UserCache users, SecondaryConfirmation secondaries)
    : IKafkaHandler<DeleteAclsRequest, DeleteAclsResponse>
{
    public VersionRange Versions => new(0, 3);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    // The change may be to the connection's own rights, which every request depends on.
    public RequestFootprint FootprintOf(DeleteAclsRequest request, RequestContext context) => new(State.None, Writes: State.All);

    public AuditAuthor AuthorOf(DeleteAclsRequest request) => AuditAuthor.Client;

    public Task<DeleteAclsResponse> AuthorizeAsync(DeleteAclsRequest request, Authorizer<DeleteAclsRequest, DeleteAclsResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.Alter, request);

    public DeleteAclsResponse ErrorResponse(DeleteAclsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Filters.Select(_ => new AclFilterResult(error, message, []))]);

    public async Task<DeleteAclsResponse> HandleAsync(DeleteAclsRequest request, RequestContext context)
    {
        var version = context.Version;
        var ct = context.Aborted;
        HashSet<Acl> left;
        try
        {
            left = [.. (await users.ReadAsync(ct)).Acls];
            var matchesAny = request.Filters.Any(f => KafkaAcls.Matcher(f, version) is { } matcher && left.Any(matcher));
            if (!matchesAny)
            {
                await secondaries.ConfirmAsync(catalogue, topic: null, ct);
            }
        }
        catch (ApiException e)
        {
            return ErrorResponse(request, e.ToKafka(), e.Message);
        }

        // An ACL is reported for the first filter that matches it, which bounds the response.
        var matched = new List<Acl[]?>();
        foreach (var filter in request.Filters)
        {
            matched.Add(KafkaAcls.Matcher(filter, version) is { } matches ? left.Where(matches).ToArray() : null);
            left.ExceptWith(matched[^1] ?? []);
        }

        var failed = await changes.WriteAsync(matched.SelectMany(acls => acls ?? []), acls => new DeleteAcls(acls), ct);
        return new(0, [.. matched.Select(ResultOf)]);

        AclFilterResult ResultOf(Acl[]? acls)
        {
            // Clients look for NOT_CONTROLLER in the filter's error, and some look at no other.
            var result = acls is null
                ? KafkaAcls.InvalidFilter
                : acls.Select(a => failed.GetValueOrDefault(a)).FirstOrDefault(r => r is not null);
            var deleted = (acls ?? []).Where(a => !failed.ContainsKey(a)).Select(KafkaAcls.Deleted);
            return new(result?.Error ?? KafkaError.None, result?.Message, [.. deleted]);
        }
    }
}
