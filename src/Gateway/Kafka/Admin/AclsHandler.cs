using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Users;
using Baton.Gateway.Access;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>
/// DescribeAcls, CreateAcls and DeleteAcls, versions 0 to 3. Filters run against the metadata leader's ACLs, and this gateway enforces a
/// change before it responds. Version 0 has no pattern type, and means LITERAL.
/// </summary>
internal sealed class AclsHandler(Catalogue catalogue, UserCache users, SecondaryConfirmation secondaries)
{
    private const string UserPrefix = "User:";
    private const string AnyHost = "*";

    // Kafka's numbers. 0 is UNKNOWN in each of its enums, and 1 is ANY.
    private const sbyte Any = 1;
    private const sbyte MatchPattern = 2;
    private const sbyte Deny = 2;
    private const sbyte Allow = 3;
    private const sbyte LastResource = 7;
    private const sbyte LastOperation = 14;

    private static readonly AdminResult InvalidFilter =
        new(KafkaError.InvalidRequest, "The filter has an unknown resource type, pattern type, operation or permission type.");

    public async Task<DescribeAclsResponse> HandleAsync(DescribeAclsRequest r, short version, CancellationToken ct)
    {
        if (Matcher(new(r.ResourceType, r.Name, r.PatternType, r.Principal, r.Host, r.Operation, r.Permission), version) is not { } matches)
        {
            return new(0, InvalidFilter.Error, InvalidFilter.Message, []);
        }

        try
        {
            var resources = (await users.ReadAsync(ct)).Acls.Where(matches).GroupBy(a => (a.Resource, a.Name, a.Pattern))
                .Select(acls => new ResourceAcls(
                    (sbyte)acls.Key.Resource, acls.Key.Name, (sbyte)acls.Key.Pattern, [.. acls.Select(EntryOf)]));
            return new(0, KafkaError.None, null, [.. resources]);
        }
        catch (ApiException e)
        {
            return new(0, e.ToKafka(), e.Message, []);
        }
    }

    public async Task<CreateAclsResponse> HandleAsync(CreateAclsRequest request, short version, CancellationToken ct)
    {
        var parsed = request.Creations.Select(c => Parse(c, version)).ToList();
        var failed = await WriteAsync(parsed.Where(p => p.Problem is null).Select(p => p.Acl), acls => new CreateAcls(acls), ct);
        var results = parsed.Select(p => p.Problem is null
            ? failed.GetValueOrDefault(p.Acl, AdminResult.Ok)
            : new AdminResult(KafkaError.InvalidRequest, p.Problem));
        return new(0, [.. results.Select(r => new AclCreationResult(r.Error, r.Message))]);
    }

    public async Task<DeleteAclsResponse> HandleAsync(DeleteAclsRequest request, short version, CancellationToken ct)
    {
        HashSet<Acl> left;
        try
        {
            left = [.. (await users.ReadAsync(ct)).Acls];
            var matchesAny = request.Filters.Any(f => Matcher(f, version) is { } matcher && left.Any(matcher));
            if (!matchesAny)
            {
                await secondaries.ConfirmAsync(catalogue, topic: null, ct);
            }
        }
        catch (ApiException e)
        {
            return new(0, [.. request.Filters.Select(_ => new AclFilterResult(e.ToKafka(), e.Message, []))]);
        }

        // An ACL is reported for the first filter that matches it, which bounds the response.
        var matched = new List<Acl[]?>();
        foreach (var filter in request.Filters)
        {
            matched.Add(Matcher(filter, version) is { } matches ? left.Where(matches).ToArray() : null);
            left.ExceptWith(matched[^1] ?? []);
        }

        var failed = await WriteAsync(matched.SelectMany(acls => acls ?? []), acls => new DeleteAcls(acls), ct);
        return new(0, [.. matched.Select(ResultOf)]);

        AclFilterResult ResultOf(Acl[]? acls)
        {
            // Clients look for NOT_CONTROLLER in the filter's error, and some look at no other.
            var result = acls is null ? InvalidFilter : acls.Select(a => failed.GetValueOrDefault(a)).FirstOrDefault(r => r is not null);
            var deleted = (acls ?? []).Where(a => !failed.ContainsKey(a)).Select(Deleted);
            return new(result?.Error ?? KafkaError.None, result?.Message, [.. deleted]);
        }
    }

    private static sbyte PermissionOf(Acl acl) => acl.Deny ? Deny : Allow;

    private static AclEntry EntryOf(Acl acl) => new(UserPrefix + acl.User, AnyHost, (sbyte)acl.Operation, PermissionOf(acl));

    private static DeletedAcl Deleted(Acl a) => new(
        KafkaError.None,
        null,
        (sbyte)a.Resource,
        a.Name,
        (sbyte)a.Pattern,
        UserPrefix + a.User,
        AnyHost,
        (sbyte)a.Operation,
        PermissionOf(a));

    private static string? UserOf(string principal) =>
        principal.StartsWith(UserPrefix, StringComparison.Ordinal) ? principal[UserPrefix.Length..] : null;

    private static (Acl Acl, string? Problem) Parse(AclCreation c, short version)
    {
        var (user, pattern) = (UserOf(c.Principal), version == 0 ? AclPattern.Literal : (AclPattern)c.PatternType);
        var acl = new Acl(user ?? "", (AclResource)c.ResourceType, c.Name, pattern, (AclOperation)c.Operation, c.Permission == Deny);
        var problem = user is null ? $"Invalid principal '{Names.Shown(c.Principal)}': give User:<name>, or User:* for every user."
            : c.Host != AnyHost ? $"Invalid host '{Names.Shown(c.Host)}': Baton has no ACLs by host, so give *."
            : c.Permission is not (Allow or Deny) ? "Invalid permission type: give ALLOW or DENY."
            : UserForms.Check(acl);
        return (acl, problem);
    }

    /// <summary>Null if the filter is invalid.</summary>
    private static Func<Acl, bool>? Matcher(AclFilter f, short version)
    {
        var pattern = version == 0 ? (sbyte)AclPattern.Literal : f.PatternType;
        if (f.ResourceType is < Any or > LastResource || pattern is < Any or > (sbyte)AclPattern.Prefixed
            || f.Operation is < Any or > LastOperation || f.Permission is < Any or > Allow)
        {
            return null;
        }

        var user = f.Principal is null ? null : UserOf(f.Principal);
        return acl => (f.ResourceType == Any || f.ResourceType == (sbyte)acl.Resource)
            && (pattern is Any or MatchPattern || pattern == (sbyte)acl.Pattern)
            && (f.Name is null || (pattern == MatchPattern ? acl.Matches(acl.Resource, f.Name) : f.Name == acl.Name))
            && (f.Principal is null || user == acl.User)
            && f.Host is null or AnyHost
            && (f.Operation == Any || f.Operation == (sbyte)acl.Operation)
            && (f.Permission == Any || f.Permission == PermissionOf(acl));
    }

    /// <summary>Returns the ACLs that were not written, and why. After a failure the rest is not tried.</summary>
    private async Task<Dictionary<Acl, AdminResult>> WriteAsync(
        IEnumerable<Acl> acls, Func<Acl[], MetadataCommand> commandOf, CancellationToken ct)
    {
        Acl[] all = [.. acls.Distinct()];
        var (written, failed) = (0, new Dictionary<Acl, AdminResult>());
        try
        {
            foreach (var chunk in all.Chunk(MetadataLimits.MaxAclsPerCommand))
            {
                await catalogue.WriteAsync(commandOf(chunk), ct);
                written += chunk.Length;
            }
        }
        catch (ApiException e)
        {
            failed = all.Skip(written).ToDictionary(acl => acl, _ => AdminResult.Of(e));
        }

        if (written > 0)
        {
            await users.RefreshAsync(ct);
        }

        return failed;
    }
}
