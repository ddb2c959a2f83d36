using System.CommandLine;
using System.Security.Cryptography;
using System.Text;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;

namespace Baton.Cli.Access;

/// <summary><c>users add</c> and <c>rotate</c>. Passwords are generated here and printed once; the cluster gets only verifiers.</summary>
internal static class PasswordCommands
{
    private const string AddNotes = """
        The password has 32 random letters and digits. A name has no control characters, and no colon, which
        HTTP logins cannot carry.
        """;

    /// <summary>Nothing that a shell, a URL or a JAAS configuration would need escaped.</summary>
    private const string Alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

    /// <summary>190 bits.</summary>
    private const int PasswordLength = 32;

    private const int SaltBytes = 32;

    private static readonly Option<bool> Finish = new("--finish") { Description = "End the rotation: only the new password works." };

    private static readonly Option<bool> Cancel = new("--cancel") { Description = "Undo the rotation: only the previous password works." };

    private static readonly Option<bool> Immediately =
        new("--immediately") { Description = "Replace the password with no overlap, and end the user's connections: for a leaked one." };

    public static Command Add() => ClusterCommand.Create(
        "add", "Add a user with a generated password, which is printed once. It has no rights yet.", AddAsync, UsersCommand.Name)
        .WithNotes(AddNotes);

    public static Command Rotate() => ClusterCommand.Create(
        "rotate",
        "Generate a new password. The previous one keeps working until --finish.",
        RotateAsync,
        UsersCommand.Name,
        Finish,
        Cancel,
        Immediately);

    private static async Task<int> AddAsync(Asked asked, CancellationToken ct)
    {
        var name = asked.Parsed.GetRequiredValue(UsersCommand.Name);
        if (UserForms.CheckName(name) is { } problem)
        {
            throw new RefusedException(problem);
        }

        if (name.Contains(':', StringComparison.Ordinal))
        {
            throw new RefusedException("a user's name cannot have a colon: in HTTP Basic authentication it ends the name.");
        }

        // ACLs can outlive a user, and can be created before it.
        var acls = (await UsersCommand.ReadAsync(asked, ct)).Acls.Count(a => a.User == name || a.User == Acl.Wildcard);
        var password = NewPassword();
        var ifMade = "If the user exists, `baton users rotate --immediately` gives it a password that you know.";
        await UsersCommand.WriteAsync(asked, [new PutUser(name, VerifiersOf(password), MustBeNew: true)], ct, ifMade);
        var rights = acls == 0 ? "It has no rights yet: see `baton users grant`." : $"It has {Lines.Count(acls, "ACL")} already.";
        return Print(asked, name, password, $"Added user {name}. {rights}");
    }

    private static async Task<int> RotateAsync(Asked asked, CancellationToken ct)
    {
        var parsed = asked.Parsed;
        var (finish, cancel, immediately) = (parsed.GetValue(Finish), parsed.GetValue(Cancel), parsed.GetValue(Immediately));
        if ((finish && cancel) || (immediately && (finish || cancel)))
        {
            throw new CannotLookException("--finish, --cancel and --immediately exclude each other.", "Give one of them.");
        }

        var view = await UsersCommand.ReadAsync(asked, ct);
        var user = UsersCommand.Find(view, parsed.GetRequiredValue(UsersCommand.Name));
        if (view.HidesKeys && !immediately)
        {
            throw new RefusedException("only a superuser may read the verifier that a rotation keeps. --immediately needs none.");
        }

        if (finish || cancel)
        {
            return await EndRotationAsync(asked, user, finish, ct);
        }

        var password = NewPassword();
        if (immediately)
        {
            await UsersCommand.WriteAsync(asked, [Replacing(user, VerifiersOf(password))], ct, "This command can be repeated.");
            return Print(asked, user.Name, password, $"Replaced the password of user {user.Name}. No earlier one works.");
        }

        // A verifier holds two passwords. A third would cut off the clients that still have the first.
        if (UsersCommand.IsRotating(user))
        {
            throw new RefusedException(
                Printable.Plain($"the password of user {user.Name} is being rotated. Use --finish or --cancel first."));
        }

        var rotated = user.Verifiers.Select(v => v.RotatedTo(Encoding.UTF8.GetBytes(password)));
        await UsersCommand.WriteAsync(asked, [Replacing(user, rotated)], ct, "If it shows a rotation, undo that with --cancel.");
        if (user.Verifiers is [var only])
        {
            await ExitCode.SayAsync(Printable.Plain(
                $"Warning: user {user.Name} has no credential for the other SCRAM mechanism, so the new password works only with "
                + $"{UsersCommand.NameOf(only.Mechanism)}, PLAIN and HTTP. --immediately sets one for both."));
        }

        var next = "When all its clients have the new one, run this command with --finish.";
        return Print(asked, user.Name, password, $"User {user.Name} has two valid passwords. {next}");
    }

    private static async Task<int> EndRotationAsync(Asked asked, User user, bool keepNew, CancellationToken ct)
    {
        if (!UsersCommand.IsRotating(user))
        {
            throw new RefusedException(Printable.Plain($"the password of user {user.Name} is not being rotated."));
        }

        var ended = user.Verifiers.Select(v => v with { Current = keepNew ? v.Current : v.Previous ?? v.Current, Previous = null });
        var written = await UsersCommand.WriteAsync(asked, [Replacing(user, ended)], ct);
        asked.Print(written, () => asked.Say($"Only the {(keepNew ? "new" : "previous")} password of user {user.Name} works now."));
        return ExitCode.Clean;
    }

    private static PutUser Replacing(User user, IEnumerable<ScramVerifier> verifiers) =>
        new(user.Name, [.. verifiers], IfStoredKey: user.Verifiers[0].Current.StoredKey is { Length: > 0 } key ? key : null);

    private static string NewPassword() => RandomNumberGenerator.GetString(Alphabet, PasswordLength);

    private static ScramVerifier[] VerifiersOf(string password) =>
    [
        .. Enum.GetValues<ScramMechanism>()
            .Select(m => ScramVerifier.Of(m, Encoding.UTF8.GetBytes(password), RandomNumberGenerator.GetBytes(SaltBytes))),
    ];

    private static int Print(Asked asked, string name, string password, string done)
    {
        asked.Print(new { name, password }, () =>
        {
            asked.Say(done);
            asked.Say($"Password, shown only once: {password}");
        });
        return ExitCode.Clean;
    }
}
