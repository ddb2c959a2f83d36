using System.CommandLine;
using Baton.Cli.Access.Login;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Settings;
using Baton.Edge.Tls;

namespace Baton.Cli.Runtime.Connections;

/// <summary>The cluster that a command is about: its name, its address and its secrets.</summary>
internal sealed record NamedCluster(string Name, ClusterProfile Profile, ClusterSecrets Secrets)
{
    private const string NameVariable = "BATON_CLUSTER";
    private const string AddressVariable = "BATON_URL";

    /// <summary><c>--cluster</c>.</summary>
    public static Option<string?> Option { get; } = Named();

    /// <summary>Neither the command line nor the environment has named it.</summary>
    public bool IsDefault { get; private init; }

    /// <summary>What to add to a command that is to be typed for this very cluster.</summary>
    public string Argument => Name.Length > 0 ? $" {Option.Name} {Name}" : string.Empty;

    /// <summary>The address of its control plane.</summary>
    /// <exception cref="CannotLookException">It is a login without one.</exception>
    public Uri RequireControlPlane() => Profile.ControlPlane ?? throw new CannotLookException(
        Printable.Plain($"This command needs the control plane, and the login to {Name} has only the gateway."),
        $"With a control plane role in Entra ID, run `baton login {Profile.Gateway} --entra CLIENT_ID --url CONTROL_PLANE`. "
        + "With the cluster's keys, run `baton connect`.");

    /// <summary>The option, else the environment's name or address, else the profile that was used last.</summary>
    /// <exception cref="CannotLookException">None is named, or nobody knows it.</exception>
    public static NamedCluster Of(ParseResult parsed)
    {
        var (option, variable) = (parsed.GetValue(Option), Machine.Variable(NameVariable));
        if (option is null && string.IsNullOrEmpty(variable)
            && Machine.Variable(AddressVariable) is { Length: > 0 } text)
        {
            var profile = new ClusterProfile(TypedAddress.WithoutApi(TypedAddress.Parse(AddressVariable, text)))
                .Trusting(Variable("BATON_CA_FILE"), Variable("BATON_TLS_SERVER_NAME"));
            return new NamedCluster(string.Empty, profile, ClusterSecrets.Of(null));
        }

        return option is not null ? Of(option)
            : !string.IsNullOrEmpty(variable) ? Of((NameVariable, variable))
            : Of(($"{ClusterProfiles.Path}: current", ClusterProfiles.Read().Current)) with { IsDefault = true };
    }

    /// <summary>The one that is connected under <paramref name="name"/>.</summary>
    /// <exception cref="CannotLookException">None is.</exception>
    public static NamedCluster Of(string name) => Of((Option.Name, name));

    private static NamedCluster Of((string Source, string? Name) named)
    {
        var profiles = ClusterProfiles.Read();
        var (source, name) = named;
        if (name is not null && profiles.Find(name) is { } profile)
        {
            var secrets = ClusterSecrets.Of(profile.SecretsFile) with { Password = SavedPasswords.Of(profile.Login) };
            return new NamedCluster(name, profile, secrets);
        }

        if (name is null && profiles.Clusters.Count > 0)
        {
            throw new CannotLookException("No cluster was specified, and there is no default.", "Choose one: baton clusters --use <name>");
        }

        throw new CannotLookException(
            name is null ? "No cluster was specified."
                : SettingText.Line(source, name, $"no cluster of that name is connected ({Known(profiles)})."),
            "Log in with `baton login`, or connect one, for example a local one: baton connect .baton/data");
    }

    private static TlsSetting Variable(string name) => new(name, Machine.Variable(name)?.Trim() ?? "");

    private static string Known(ClusterProfiles profiles) =>
        profiles.Clusters.Count == 0 ? "known: none" : $"known: {string.Join(", ", profiles.Clusters.Keys.Order(StringComparer.Ordinal))}";

    private static Option<string?> Named()
    {
        var option = new Option<string?>("--cluster", "-c")
        {
            Description = $"The cluster, by its name in `baton clusters`. Or {NameVariable}.",
            HelpName = "name",
        };
        option.CompletionSources.Add(_ => Completions());
        return option;
    }

    private static IEnumerable<string> Completions()
    {
        try
        {
            return ClusterProfiles.Read().Clusters.Keys.Order(StringComparer.Ordinal);
        }
        catch (CannotLookException)
        {
            // The command says what is wrong with the file when it runs.
            return [];
        }
    }
}
