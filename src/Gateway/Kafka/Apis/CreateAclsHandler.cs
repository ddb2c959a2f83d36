using Baton.Core.Access;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>CreateAcls. An invalid ACL does not keep the others from being written.</summary>
internal sealed class CreateAclsHandler(AclChanges changes) : IKafkaHandler<CreateAclsRequest, CreateAclsResponse>
{
    public VersionRange Versions => new(0, 3);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    // The change may be to the connection's own rights, which every request depends on.
    public RequestFootprint FootprintOf(CreateAclsRequest request, RequestContext context) => new(State.None, Writes: State.All);

    public AuditAuthor AuthorOf(CreateAclsRequest request) => AuditAuthor.Client;

    public Task<CreateAclsResponse> AuthorizeAsync(CreateAclsRequest request, Authorizer<CreateAclsRequest, CreateAclsResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.Alter, request);

    public CreateAclsResponse ErrorResponse(CreateAclsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Creations.Select(_ => new AclCreationResult(error, message))]);

    public async Task<CreateAclsResponse> HandleAsync(CreateAclsRequest request, RequestContext context)
    {
        var parsed = request.Creations.Select(c => KafkaAcls.Parse(c, context.Version)).ToList();
        var valid = parsed.Where(p => p.Problem is null).Select(p => p.Acl);
        var failed = await changes.WriteAsync(valid, acls => new CreateAcls(acls), context.Aborted);
        var results = parsed.Select(p => p.Problem is null
            ? failed.GetValueOrDefault(p.Acl, AdminResult.Ok)
            : new AdminResult(KafkaError.InvalidRequest, p.Problem));
        return new(0, [.. results.Select(r => new AclCreationResult(r.Error, r.Message))]);
    }
}
