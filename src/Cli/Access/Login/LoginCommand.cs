using System.CommandLine;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Access.Login;

/// <summary><c>login</c> and <c>logout</c>. A login is a profile for each gateway, which has no secret of the cluster.</summary>
internal static class LoginCommand
{
    private const string Notes = """
        The password is taken from BATON_PASSWORD, or else from a hidden prompt or the first line of standard
        input. The last two save it in a file that only you can read. Tokens are never saved. Without --user
        and --entra, every command takes a token from BATON_TOKEN. An address needs https, except on loopback.

        topics, groups, transactions, users and status then work as far as your rights go. The other commands,
        `topics erase` and `topics restore --at` need the control plane: --url and a token with one of its
        roles. A key in BATON_FUNCTION_KEY or BATON_ADMIN_KEY is used there instead of the token.
        """;

    private static readonly Argument<string[]> Gateways = new("gateway")
    {
        Description = "Address of the gateway. For a pair, give both.",
        Arity = ArgumentArity.OneOrMore,
    };

    private static readonly Option<string?> User = new("--user") { Description = "Log in as this Baton user.", HelpName = "name" };

    private static readonly Option<string?> Entra = new("--entra")
    {
        Description = "Log in with Entra ID, as after `az login`. The client id of Baton's application: the cluster's Oidc:Audience.",
        HelpName = "client-id",
    };

    private static readonly Option<string[]> Urls =
        new("--url") { Description = "Address of the control plane, for a token. Give one for each gateway, in the same order." };

    private static readonly Option<string[]> Names =
        new("--name") { Description = "Local name for the cluster, one for each gateway. Default: its id." };

    public static Command Login()
    {
        var command = new Command("login", "Log in as yourself, with only the gateway's address, and make its cluster the default.")
        {
            Gateways, User, Entra, Urls, Names, ConnectCommand.CaFile, ConnectCommand.ServerName,
        };
        command.SetAction((parsed, ct) => ExitCode.OfAsync(() => LogInAsync(parsed, ct)));
        return command.WithNotes(Notes);
    }

    public static Command Logout()
    {
        var command = new Command("logout", "Remove every login, and delete its saved password. `baton clusters --forget` removes one.");
        command.SetAction((_, _) => ExitCode.OfAsync(LogOutAsync));
        return command;
    }

    private static async Task<int> LogInAsync(ParseResult parsed, CancellationToken ct)
    {
        var login = LoginOf(parsed);
        var given = ClustersOf(parsed, login);
        var typed = login.User is { } user && SavedPasswords.FromEnvironment is null ? await PasswordPrompt.ReadAsync(user, ct) : null;
        var secrets = ClusterSecrets.Of(null) with { Password = typed ?? SavedPasswords.Of(login) };
        var accepted = await CheckAllAsync(given.ConvertAll(cluster => cluster with { Secrets = secrets }), ct);
        var current = accepted.Find(cluster => cluster.View.Primary == cluster.View.ClusterId) ?? accepted[0];
        var profiles = ClusterProfiles.Update(saved => new(current.Name, WithLogin(saved, login, typed, accepted))).Clusters;
        var others = accepted.Where(_ => accepted.Count == given.Count)
            .SelectMany(cluster => cluster.View.Secondaries.Append(cluster.View.Primary))
            .Except(profiles.Values.Select(p => p.Login).Where(login.IsLike).Select(l => l!.ClusterId), StringComparer.Ordinal);
        return await PrintAsync(
        [
            .. accepted.Select(c =>
                $"Logged in to {c.Name} at {c.Profile.Gateway} as {c.View.Name}{(c.View.IsSuperuser ? ", a superuser" : "")}."),
            .. others.Select(id => $"The pair also has cluster {id}. Give its gateway too, so that this login survives a promotion."),
            $"The default cluster is {current.Name}. Next: baton topics",
        ]);
    }

    private static PersonalLogin LoginOf(ParseResult parsed) => (parsed.GetValue(User), parsed.GetValue(Entra)) switch
    {
        ({ }, { }) => throw new CannotLookException("--user and --entra exclude each other.", "Give one of them."),
        ({ } user, _) when user.Length == 0 || user.Contains(':', StringComparison.Ordinal) => throw new CannotLookException(
            SettingText.Line(User.Name, user, "HTTP logins cannot carry an empty name or a colon."), "For a token, give --entra."),
        ({ }, _) when parsed.GetValue(Urls) is [_, ..] => throw new CannotLookException(
            "The control plane takes no password.", "Leave --url out, or give --entra instead of --user."),
        ({ } user, _) => new(user),

        // Never a scope, and never from a server: the gateway would get a token for whatever that names.
        (_, { } text) => Guid.TryParse(text, out var id) ? new(Entra: id) : throw new CannotLookException(
            SettingText.Line(Entra.Name, text, "not a client id."), "Give the GUID of Baton's application in Entra ID."),
        _ when ClusterSecrets.Token is not null => new(),
        _ => throw new CannotLookException(
            "No login was given.", $"Give --user NAME or --entra CLIENT_ID, or set {ClusterSecrets.TokenVariable}."),
    };

    private static List<NamedCluster> ClustersOf(ParseResult parsed, PersonalLogin login)
    {
        var gateways = parsed.GetRequiredValue(Gateways);
        var urls = OnePerGateway(Urls);
        var names = OnePerGateway(Names);
        return [.. gateways.Select((gateway, i) => new NamedCluster(names[i] ?? "", ProfileOf(gateway, urls[i]), ClusterSecrets.Of(null)))];

        string?[] OnePerGateway(Option<string[]> option) => parsed.GetValue(option) switch
        {
            null or [] => new string?[gateways.Length],
            var values when values.Length == gateways.Length => [.. values],
            var values => throw new CannotLookException(
                $"{option.Name} has {Lines.Count(values.Length, "value")} for {Lines.Count(gateways.Length, "gateway")}.",
                "Give one for each gateway, in the same order."),
        };

        ClusterProfile ProfileOf(string gateway, string? url)
        {
            var controlPlane = url is null ? null : TypedAddress.WithoutApi(AddressOf(Urls.Name, url));
            var caFile = ConnectCommand.CaFile;
            var serverName = ConnectCommand.ServerName;
            return new ClusterProfile(controlPlane, AddressOf(Gateways.Name, gateway)) { Login = login }
                .Trusting(new(caFile.Name, parsed.GetValue(caFile) ?? ""), new(serverName.Name, parsed.GetValue(serverName) ?? ""));
        }
    }

    private static Uri AddressOf(string source, string text)
    {
        var address = TypedAddress.Parse(source, text);
        PersonalLogin.RequireTls(address);
        return address;
    }

    // The same command must work while one cluster is down, is not upgraded yet, or was replaced and has missed a change of the password.
    private static async Task<List<Accepted>> CheckAllAsync(List<NamedCluster> clusters, CancellationToken ct)
    {
        List<Accepted> accepted = [];
        List<(CannotLookException Error, string Until)> failures = [];
        foreach (var cluster in clusters)
        {
            try
            {
                using var api = new ClusterApi(cluster);
                var view = await api.GatewayAsync(MetadataRoutes.ReadLogin, ct);
                accepted.Add(new(cluster.Name.Length > 0 ? cluster.Name : view.ClusterId, cluster.Profile, view));
            }
            catch (CannotLookException e) when (e is NoAnswerException || e.IsSecretRejected)
            {
                failures.Add((e, e.IsSecretRejected ? "it mirrors the primary's users" : "it is back"));
            }
        }

        var hasPrimary = accepted.Exists(cluster => cluster.View.Lineage is not null && cluster.View.Primary == cluster.View.ClusterId);
        if (!hasPrimary && failures.Select(failure => failure.Error).FirstOrDefault(error => error.IsSecretRejected) is { } rejection)
        {
            throw rejection;
        }

        if (accepted.Count == 0)
        {
            throw failures[0].Error;
        }

        foreach (var (error, until) in failures)
        {
            await ExitCode.SayAsync($"Warning: {error.Message} Log in again when {until}.");
        }

        return accepted;
    }

    // It saves the password, which must happen under the lock: another command would delete a file that no profile names.
    private static Dictionary<string, ClusterProfile> WithLogin(
        ClusterProfiles saved, PersonalLogin login, string? typedPassword, List<Accepted> accepted)
    {
        CheckNames(accepted, saved);

        login = login with { PasswordFile = typedPassword is null ? null : SavedPasswords.Add(typedPassword) };
        var profiles = new Dictionary<string, ClusterProfile>(saved.Clusters, StringComparer.Ordinal);

        // A cluster of the pair that is away gets the new password when it is attached again.
        var lineages = accepted.Select(cluster => cluster.View.Lineage).OfType<Guid>().ToHashSet();
        foreach (var (name, profile) in saved.Clusters)
        {
            if (profile.Login is { Lineage: { } lineage } earlier && login.IsLike(earlier) && lineages.Contains(lineage))
            {
                profiles[name] = profile with { Login = earlier with { PasswordFile = login.PasswordFile } };
            }
        }

        foreach (var (name, profile, view) in accepted)
        {
            profiles[name] = profile with { Login = login with { ClusterId = view.ClusterId, Lineage = view.Lineage } };
        }

        return profiles;
    }

    private static void CheckNames(List<Accepted> accepted, ClusterProfiles saved)
    {
        foreach (var (name, count) in accepted.CountBy(cluster => cluster.Name, StringComparer.Ordinal))
        {
            // The keys are the way in while Entra ID is down, so a login never replaces them.
            if (count > 1 || saved.Clusters.GetValueOrDefault(name) is { Login: null })
            {
                throw new CannotLookException(
                    Printable.Plain(count > 1 ? $"Several gateways have the name {name}." : $"{name} is connected with its secrets."),
                    $"Give the login another name with {Names.Name}.");
            }
        }
    }

    private static Task<int> LogOutAsync()
    {
        List<string> removed = [];
        ClusterProfiles.Update(saved =>
        {
            var left = saved.Clusters.Where(cluster => cluster.Value.Login is null).ToDictionary(StringComparer.Ordinal);
            removed.AddRange(saved.Clusters.Keys.Except(left.Keys, StringComparer.Ordinal));
            return new ClusterProfiles(saved.Current is { } current && left.ContainsKey(current) ? current : null, left);
        });
        return PrintAsync([removed.Count == 0 ? "There is no login." : $"Logged out of {string.Join(", ", removed)}."]);
    }

    private static Task<int> PrintAsync(List<string> lines) => Output.ToAsync(
        output =>
        {
            lines.ForEach(line => output.Line(Printable.Plain(line)));
            return Task.FromResult(ExitCode.Clean);
        },
        () => ExitCode.Clean);

    private sealed record Accepted(string Name, ClusterProfile Profile, LoginView View);
}
