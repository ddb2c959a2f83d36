using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Gateway.Access;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DescribeUserScramCredentials: the mechanisms of the metadata leader's users.</summary>
internal sealed class DescribeUserScramCredentialsHandler(UserCache users)
    : IKafkaHandler<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>
{
    public VersionRange Versions => new(0, 0);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Close;

    public RequestFootprint FootprintOf(DescribeUserScramCredentialsRequest request, RequestContext context) => new(State.Users);

    public AuditAuthor AuthorOf(DescribeUserScramCredentialsRequest request) => AuditAuthor.None;

    public Task<DescribeUserScramCredentialsResponse> AuthorizeAsync(
        DescribeUserScramCredentialsRequest request,
        Authorizer<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.Describe, request);

    public DescribeUserScramCredentialsResponse ErrorResponse(
        DescribeUserScramCredentialsRequest request, KafkaError error, string? message = null) =>
        new(0, error, message, []);

    public async Task<DescribeUserScramCredentialsResponse> HandleAsync(DescribeUserScramCredentialsRequest request, RequestContext context)
    {
        try
        {
            var known = (await users.ReadAsync(context.Aborted)).Users;
            var asked = request.Users is { Count: > 0 } named ? named.Select(u => u.Name) : known.Keys.Order(StringComparer.Ordinal);
            var results = asked.CountBy(name => name, StringComparer.Ordinal)
                .Select(one => Describe(one.Key, isDuplicate: one.Value > 1, known.GetValueOrDefault(one.Key)?.Verifiers));
            return new(0, KafkaError.None, null, [.. results]);
        }
        catch (ApiException e)
        {
            return ErrorResponse(request, e.ToKafka(), e.Message);
        }
    }

    private static DescribedScramUser Describe(string name, bool isDuplicate, IEnumerable<ScramVerifier>? verifiers)
    {
        if (isDuplicate)
        {
            return new(name, KafkaError.DuplicateResource, AdminResult.Duplicate.Message, []);
        }

        return verifiers is null
            ? new(name, KafkaError.ResourceNotFound, $"There is no user '{Names.Shown(name)}'.", [])
            : new(name, KafkaError.None, null, [.. verifiers.Select(v => new ScramCredential((sbyte)v.Mechanism, v.Iterations))]);
    }
}
