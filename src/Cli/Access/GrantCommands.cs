using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Access;

/// <summary>
/// <c>users grant</c> and <c>revoke</c>: three rights, mapped to Kafka's ACLs. No ACL belongs to two rights, so revoking one leaves the
/// others whole. <c>--monitor</c> is no fourth right, but one of the ACLs of <c>--read --cluster-wide</c>.
/// </summary>
internal static class GrantCommands
{
    private static readonly Option<bool> Read = new("--read") { Description = "Consume topics; join groups and commit their offsets." };

    private static readonly Option<bool> Write = new("--write") { Description = "Produce to topics; use transactional ids." };

    private static readonly Option<bool> Admin =
        new("--admin") { Description = "Create, configure, grow and delete topics, and delete their records; delete groups." };

    private static readonly Option<bool> Monitor = new("--monitor")
    {
        Description = "Read metrics and consumer lag: Describe on the cluster. It takes no resource. --read --cluster-wide includes it.",
    };

    private static readonly Option<string[]> Topic = Names("--topic", "name", "A topic, or '*' for all.");
    private static readonly Option<string[]> TopicPrefix = Names("--topic-prefix", "prefix", "All topics whose name starts so.");
    private static readonly Option<string[]> Group = Names("--group", "name", "A consumer group, or '*' for all.");
    private static readonly Option<string[]> GroupPrefix = Names("--group-prefix", "prefix", "All groups whose name starts so.");
    private static readonly Option<string[]> TransactionalId = Names("--transactional-id", "name", "A transactional id, or '*' for all.");

    private static readonly Option<string[]> TransactionalIdPrefix =
        Names("--transactional-id-prefix", "prefix", "All transactional ids that start so.");

    private static readonly Option<bool> ClusterWide = new("--cluster-wide")
    {
        Description = "All topics, all groups and the cluster itself. With --admin the user can change users and ACLs, its own too.",
    };

    private static readonly Option<string[]> Exact =
        Names("--acl", "acl", "One of Kafka's ACLs, such as deny:Read:Topic:Prefixed:orders or allow:Describe:Group:Literal:billing.");

    private static readonly Symbol[] Inputs =
    [
        UsersCommand.Name, Read, Write, Admin, Topic, TopicPrefix, Group, GroupPrefix, TransactionalId, TransactionalIdPrefix, ClusterWide,
        Monitor, Exact,
    ];

    public static Command Grant() =>
        ClusterCommand.Create(
            "grant", "Give rights to a user, to '*' for all users, or to tokens: oid:ID, role:NAME.", GrantAsync, Inputs);

    public static Command Revoke() => ClusterCommand.Create("revoke", "Take back what the same options granted.", RevokeAsync, Inputs);

    private static Option<string[]> Names(string option, string value, string description) =>
        new(option) { Description = $"{description} May be repeated.", HelpName = value };

    private static async Task<int> GrantAsync(Asked asked, CancellationToken ct)
    {
        var (name, acls) = (asked.Parsed.GetRequiredValue(UsersCommand.Name), AclsOf(asked.Parsed));

        // An exact ACL is taken as Kafka takes it, so that any deleted one can return.
        var derived = acls.Except(ExactAcls(asked.Parsed)).ToList();
        if (derived.Select(Mistake).FirstOrDefault(m => m is not null) is { } mistake)
        {
            throw new RefusedException(Printable.Plain(mistake));
        }

        var view = await UsersCommand.ReadAsync(asked, ct);
        if (derived.Count > 0 && name != Acl.Wildcard && !TokenNames.IsValid(name))
        {
            UsersCommand.Find(view, name);
        }

        await UsersCommand.WriteAsync(asked, [.. acls.Chunk(MetadataLimits.MaxAclsPerCommand).Select(a => new CreateAcls(a))], ct);
        Print(asked, acls, $"Granted to {name}:");
        var rights = RightsOf(name, view.Acls.Concat(acls));
        await WarnAsync(acls.Where(a => !a.Deny && !rights.Allow(a.Operation, a.Resource, a.Name)), "another ACL denies");
        return ExitCode.Clean;
    }

    private static async Task<int> RevokeAsync(Asked asked, CancellationToken ct)
    {
        var (name, acls) = (asked.Parsed.GetRequiredValue(UsersCommand.Name), AclsOf(asked.Parsed));
        var view = await UsersCommand.ReadAsync(asked, ct);
        List<Acl> found = [.. acls.Intersect(view.Acls)];
        if (found.Count == 0)
        {
            throw new RefusedException(Printable.Plain($"{name} has no such grant. `baton users show` lists the ACLs that apply."));
        }

        await UsersCommand.WriteAsync(asked, [.. found.Chunk(MetadataLimits.MaxAclsPerCommand).Select(a => new DeleteAcls(a))], ct);
        Print(asked, found, $"Revoked from {name}:");
        var rights = RightsOf(name, view.Acls.Except(found));
        await WarnAsync(acls.Where(a => !a.Deny && rights.Allow(a.Operation, a.Resource, a.Name)), "another ACL still allows");
        return ExitCode.Clean;
    }

    private static IEnumerable<Acl> ExactAcls(ParseResult parsed) => (parsed.GetValue(Exact) ?? []).Select(text =>
        AclText.Parse(parsed.GetRequiredValue(UsersCommand.Name), text) ?? throw new CannotLookException(
            $"--acl is {Printable.Quote(text)}.", "Give allow|deny:OPERATION:RESOURCE:Literal|Prefixed:NAME."));

    private static Acl[] MonitorAcls(ParseResult parsed) => parsed.GetValue(Monitor)
        ? [new(parsed.GetRequiredValue(UsersCommand.Name), AclResource.Cluster, Acl.ClusterName, AclPattern.Literal, AclOperation.Describe)]
        : [];

    private static List<Acl> AclsOf(ParseResult parsed)
    {
        List<Option<bool>> rights = [.. new[] { Read, Write, Admin }.Where(r => parsed.GetValue(r))];
        var resources = ResourcesOf(parsed).ToList();
        var isExactOnly = rights.Count == 0 && resources.Count == 0 && MonitorAcls(parsed).Concat(ExactAcls(parsed)).Any();
        if (!isExactOnly && (rights.Count == 0 || resources.Count == 0))
        {
            throw new CannotLookException(
                "A right and a resource are needed.",
                "Give --read, --write or --admin, and --topic, --topic-prefix, --group, --group-prefix or --cluster-wide. "
                + "--monitor takes no resource.");
        }

        var namesGroup = parsed.GetValue(Group) is { Length: > 0 } || parsed.GetValue(GroupPrefix) is { Length: > 0 };
        if (rights.Contains(Write) && namesGroup && (rights.Count == 1 || !resources.Exists(r => OperationsOf(Write, r.Kind) is [_])))
        {
            throw new CannotLookException("--write applies only to topics.", "A consumer needs --read on its group, also to commit.");
        }

        if (!rights.Contains(Write) && resources.Exists(r => r.Kind == AclResource.TransactionalId))
        {
            throw new CannotLookException("Only --write applies to transactional ids.", "Add --write.");
        }

        var user = parsed.GetRequiredValue(UsersCommand.Name);
        var acls = from resource in resources
                   from right in rights
                   from operation in OperationsOf(right, resource.Kind)
                   select new Acl(user, resource.Kind, resource.Name, resource.Pattern, operation);
        return [.. acls.Union(MonitorAcls(parsed)).Union(ExactAcls(parsed))];
    }

    private static IEnumerable<(AclResource Kind, string Name, AclPattern Pattern)> ResourcesOf(ParseResult parsed)
    {
        (AclResource, string, AclPattern)[] everything =
        [
            (AclResource.Topic, Acl.Wildcard, AclPattern.Literal),
            (AclResource.Group, Acl.Wildcard, AclPattern.Literal),
            (AclResource.Cluster, Acl.ClusterName, AclPattern.Literal),
        ];
        return Given(Topic, AclResource.Topic, AclPattern.Literal)
            .Concat(Given(TopicPrefix, AclResource.Topic, AclPattern.Prefixed))
            .Concat(Given(Group, AclResource.Group, AclPattern.Literal))
            .Concat(Given(GroupPrefix, AclResource.Group, AclPattern.Prefixed))
            .Concat(Given(TransactionalId, AclResource.TransactionalId, AclPattern.Literal))
            .Concat(Given(TransactionalIdPrefix, AclResource.TransactionalId, AclPattern.Prefixed))
            .Concat(parsed.GetValue(ClusterWide) ? everything : []);

        IEnumerable<(AclResource, string, AclPattern)> Given(Option<string[]> option, AclResource kind, AclPattern pattern) =>
            (parsed.GetValue(option) ?? []).Select(name => (kind, name, pattern));
    }

    // Read, Write, Delete and Alter imply Describe, and AlterConfigs implies DescribeConfigs. Write on a topic gives a producer id.
    private static AclOperation[] OperationsOf(Option<bool> right, AclResource resource) => resource switch
    {
        AclResource.Topic when right == Read => [AclOperation.Read],
        AclResource.Topic or AclResource.TransactionalId when right == Write => [AclOperation.Write],
        AclResource.Topic => [AclOperation.Create, AclOperation.Delete, AclOperation.Alter, AclOperation.AlterConfigs],
        AclResource.Group when right == Read => [AclOperation.Read],
        AclResource.Group when right == Admin => [AclOperation.Delete],
        AclResource.Cluster when right == Read => [AclOperation.Describe, AclOperation.DescribeConfigs],
        AclResource.Cluster when right == Admin => [AclOperation.Create, AclOperation.Alter, AclOperation.AlterConfigs],
        _ => [],
    };

    // The cluster takes such an ACL, as Kafka does, but it would not match what the operator means.
    private static string? Mistake(Acl acl) => UserForms.Check(acl) ?? (
        Guid.TryParse(acl.User.Split(':')[^1], out var id) && acl.User != TokenNames.OfId($"{id}")
            && acl.User.Equals(TokenNames.OfId($"{id}"), StringComparison.OrdinalIgnoreCase)
            ? $"tokens have their object id in lower case: give {TokenNames.OfId($"{id}")}."
        : acl is { Pattern: AclPattern.Literal, Name: Acl.Wildcard } ? null
        : acl.Name.EndsWith('*') ? $"'{acl.Name}' is not a pattern: give the start of the name to --topic-prefix or --group-prefix."
        : acl.Resource == AclResource.Topic && !KafkaNames.IsValid(acl.Name) ? $"no topic can have '{acl.Name}' in its name."
        : null);

    private static Rights RightsOf(string user, IEnumerable<Acl> acls) => new(acls.Where(a => a.AppliesTo(user)));

    private static void Print(Asked asked, List<Acl> acls, string heading) => asked.Print(acls, () =>
    {
        asked.Say(heading);
        foreach (var same in acls.GroupBy(UsersCommand.ResourceOf, StringComparer.Ordinal))
        {
            asked.Say($"  {string.Join(", ", same.Select(a => $"{(a.Deny ? "deny " : "")}{a.Operation}"))} on {same.Key}");
        }
    });

    private static Task WarnAsync(IEnumerable<Acl> acls, string what) =>
        acls.Select(a => $"{a.Operation} on {UsersCommand.ResourceOf(a)}").ToList() is { Count: > 0 } listed
            ? ExitCode.SayAsync(Printable.Plain($"Warning: {what} {InWords.Few(listed)}. See `baton users show`."))
            : Task.CompletedTask;
}
