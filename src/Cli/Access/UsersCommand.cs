using System.CommandLine;
using Baton.Cli.Cluster.Operations;
using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Spectre.Console;

namespace Baton.Cli.Access;

/// <summary><c>users</c>: lists, shows and removes users. No output has a salt or a key.</summary>
internal static class UsersCommand
{
    private const string Notes = """
        With --json, add and rotate print {name, password}, show prints {name, mechanisms, isRotating,
        acls, quotas}, and list an array of those. grant and revoke print the ACLs.

        Exit code 1 means that nothing was changed. With 2, standard error says whether the change may have
        been made. Granting a right again is no error. revoke warns if another ACL still allows the same.
        """;

    /// <summary>The user that a subcommand is about.</summary>
    public static Argument<string> Name { get; } = new("user") { Description = "The user's name." };

    public static Command Create()
    {
        var command = ClusterCommand.Create(
            "users", "List users, or show the one that is named. Add and remove them, and set rights, passwords and quotas.", ListAsync);
        command.Subcommands.Add(ClusterCommand.Create("list", "List users, and other names that have ACLs.", ListAsync));
        command.Subcommands.Add(ClusterCommand.Create("show", "Show a user with the ACLs and quotas that apply to it.", ShowAsync, Name));
        command.Subcommands.Add(PasswordCommands.Add());
        command.Subcommands.Add(
            ClusterCommand.Create("remove", "Remove a user with its ACLs, and end its connections.", RemoveAsync, Name, Confirmation.Yes));
        command.Subcommands.Add(GrantCommands.Grant());
        command.Subcommands.Add(GrantCommands.Revoke());
        command.Subcommands.Add(PasswordCommands.Rotate());
        command.Subcommands.Add(QuotaCommands.Set());
        command.Subcommands.Add(QuotaCommands.List());
        return command.WithNotes(Notes);
    }

    /// <summary>The current users and ACLs.</summary>
    public static Task<UsersView> ReadAsync(Asked asked, CancellationToken ct) =>
        MetadataClient.AskAsync(asked.Cluster, MetadataRoutes.ReadUsers, ct);

    /// <summary>Writes commands, all or none.</summary>
    /// <param name="asked">The command line.</param>
    /// <param name="commands">What to write.</param>
    /// <param name="ct">Gives up.</param>
    /// <param name="ifMade">What to do if the response was lost and the change was made.</param>
    public static async Task<MetadataCommandsResponse> WriteAsync(
        Asked asked, IReadOnlyList<MetadataCommand> commands, CancellationToken ct, string ifMade = "")
    {
        try
        {
            return await MetadataClient.WriteAsync(asked.Cluster, commands, ct);
        }
        catch (NoAnswerException e)
        {
            throw new CannotLookException(
                e.Message, $"The change may have been made: check with `baton users show` before you retry. {ifMade}".TrimEnd());
        }
    }

    /// <summary>The user of this name.</summary>
    /// <exception cref="RefusedException">There is none.</exception>
    public static User Find(UsersView view, string name) => view.Users.FirstOrDefault(u => u.Name == name) ?? throw NoUser(name);

    /// <summary>Whether the user's previous password is still accepted.</summary>
    public static bool IsRotating(User user) => user.Verifiers.Any(v => v.Previous is not null);

    /// <summary>The mechanism's name in SASL.</summary>
    public static string NameOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";

    /// <summary>The resources of an ACL in words, such as <c>topic orders</c> or <c>topics starting with logs.</c></summary>
    public static string ResourceOf(Acl acl)
    {
        var kind = acl.Resource switch { AclResource.Topic => "topic", AclResource.Group => "group", _ => "transactional id" };
        return acl.Resource == AclResource.Cluster ? "the cluster"
            : acl.Pattern == AclPattern.Prefixed ? $"{kind}s starting with {acl.Name}"
            : acl.Name == Acl.Wildcard ? $"all {kind}s"
            : $"{kind} {acl.Name}";
    }

    private static async Task<int> ListAsync(Asked asked, CancellationToken ct)
    {
        var view = await ReadAsync(asked, ct);
        var quotas = await ReadVisibleQuotasAsync(asked, ct);
        var acls = view.Acls.ToLookup(a => a.User, StringComparer.Ordinal);
        var users = view.Users.ToDictionary(u => u.Name, StringComparer.Ordinal);
        List<Shown> rows =
        [
            .. users.Keys.Union(acls.Select(ofUser => ofUser.Key), StringComparer.Ordinal).Order(StringComparer.Ordinal)
                .Select(name => Shown.Of(name, users.GetValueOrDefault(name), acls[name], quotas.Where(q => q.User == name))),
        ];
        asked.Print(rows, () =>
        {
            var table = Lines.Columns("USER", "MECHANISMS", "PASSWORD", "ACLS");
            foreach (var row in rows)
            {
                table.AddRow(Printable.Cell(row.Name), MechanismsOf(row), PasswordOf(row), Lines.Number(row.Acls.Count));
            }

            asked.Output.Rows(table, "user");
            QuotaCommands.PrintAny(asked, quotas);
        });
        return ExitCode.Clean;
    }

    private static async Task<int> ShowAsync(Asked asked, CancellationToken ct)
    {
        var (name, view) = (asked.Parsed.GetRequiredValue(Name), await ReadAsync(asked, ct));
        var user = view.Users.FirstOrDefault(u => u.Name == name);
        var quotas = await ReadVisibleQuotasAsync(asked, ct);
        if (user is null && name != Acl.Wildcard && view.Acls.All(a => a.User != name) && quotas.All(q => q.User != name))
        {
            throw NoUser(name);
        }

        var shown = Shown.Of(
            name, user, view.Acls.Where(a => a.AppliesTo(name)), quotas.Where(q => q.User == name || q.User is Quota.Default));
        asked.Print(shown, () =>
        {
            asked.Say($"{name}  mechanisms {MechanismsOf(shown)}  password {PasswordOf(shown)}");
            var table = Lines.Columns("USER", "PERMISSION", "OPERATION", "RESOURCE");
            foreach (var acl in shown.Acls)
            {
                var permission = acl.Deny ? "[red]deny[/]" : "allow";
                table.AddRow(Printable.Cell(acl.User), permission, $"{acl.Operation}", Printable.Cell(ResourceOf(acl)));
            }

            asked.Output.Rows(table, "ACL");
            QuotaCommands.PrintAny(asked, shown.Quotas);
        });
        return ExitCode.Clean;
    }

    private static async Task<IReadOnlyList<Quota>> ReadVisibleQuotasAsync(Asked asked, CancellationToken ct)
    {
        try
        {
            return await QuotaCommands.ReadAsync(asked.Cluster, ct);
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.Forbidden))
        {
            await ExitCode.SayAsync(Printable.Plain($"Quotas are left out: {e.Message}"));
            return [];
        }
    }

    private static async Task<int> RemoveAsync(Asked asked, CancellationToken ct)
    {
        var (name, view) = (asked.Parsed.GetRequiredValue(Name), await ReadAsync(asked, ct));
        List<Acl> acls = [.. view.Acls.Where(a => a.User == name)];
        var exists = view.Users.Any(u => u.Name == name);
        if (!exists && acls.Count == 0)
        {
            throw NoUser(name);
        }

        var what = $"User {name} and its {Lines.Count(acls.Count, "ACL")} will be removed, here and on every secondary.";
        if (!await Confirmation.AskAsync(asked, name, what, ct))
        {
            return ExitCode.Wrong;
        }

        // Kafka's tools leave the ACLs of a user whose credentials they delete.
        var written = await WriteAsync(
            asked, exists ? [new DeleteUser(name)] : [.. acls.Chunk(MetadataLimits.MaxAclsPerCommand).Select(a => new DeleteAcls(a))], ct);
        asked.Print(written, () => asked.Say($"Removed user {name}."));
        return ExitCode.Clean;
    }

    private static RefusedException NoUser(string name) => new(Printable.Plain($"there is no user {name}. `baton users` lists them."));

    private static string MechanismsOf(Shown user) => user.Mechanisms.Count == 0 ? "-" : string.Join(", ", user.Mechanisms);

    private static string PasswordOf(Shown user) => user.Mechanisms.Count == 0 ? "none" : user.IsRotating ? "rotating" : "set";

    /// <summary>What is printed of a user, or of a name that only has ACLs.</summary>
    private sealed record Shown(
        string Name, IReadOnlyList<string> Mechanisms, bool IsRotating, IReadOnlyList<Acl> Acls, IReadOnlyList<Quota> Quotas)
    {
        public static Shown Of(string name, User? user, IEnumerable<Acl> acls, IEnumerable<Quota> quotas) => new(
            name,
            [.. (user?.Verifiers ?? []).Select(v => NameOf(v.Mechanism))],
            user is not null && UsersCommand.IsRotating(user),
            [.. acls],
            [.. quotas]);
    }
}
