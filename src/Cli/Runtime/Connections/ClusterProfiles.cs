using System.Text.Json;
using Baton.Cli.Access.Login;
using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Settings;
using Baton.Deployment.Secrets;
using Baton.DevHost.Files;
using Baton.Edge.Settings;
using Baton.Edge.Tls;

namespace Baton.Cli.Runtime.Connections;

/// <summary>A cluster as the operator's machine knows it. No secret is in it.</summary>
/// <param name="ControlPlane">Address of its control plane; a login may have none.</param>
/// <param name="Gateway">Address of its gateway; without one its nodes are asked for the catalogue.</param>
/// <param name="SecretsFile">The file with its secrets; without one they come from the environment.</param>
internal sealed record ClusterProfile(Uri? ControlPlane = null, Uri? Gateway = null, string? SecretsFile = null)
{
    /// <summary>The options of <c>connect</c> that set <see cref="Ca"/> and <see cref="TlsServerName"/>.</summary>
    public const string CaOption = "--ca-file", ServerNameOption = "--tls-server-name";

    /// <summary>The person who has logged in; null for a cluster that is connected with its secrets.</summary>
    public PersonalLogin? Login { get; init; }

    /// <summary>The CAs to trust beside the public ones, as PEM text.</summary>
    public string? Ca { get; init; }

    /// <summary>The name in the certificates of nodes that have IP addresses.</summary>
    public string? TlsServerName { get; init; }

    /// <summary>This profile with the CAs of a file.</summary>
    /// <exception cref="CannotLookException">The file or the name is invalid.</exception>
    public ClusterProfile Trusting(TlsSetting caFile, TlsSetting serverName)
    {
        using var trust = Load(caFile, "", serverName, "Correct it, and run the command again.");
        return this with
        {
            Ca = caFile.Value.Length > 0 ? trust.AuthoritiesPem : null,
            TlsServerName = serverName.Value.Length > 0 ? serverName.Value : null,
        };
    }

    /// <summary>What verifies the cluster's certificates.</summary>
    /// <exception cref="CannotLookException">The saved values are invalid.</exception>
    public TlsTrust LoadTrust() =>
        Load(new(CaOption, ""), Ca ?? "", new(ServerNameOption, TlsServerName ?? ""), "Run `baton connect` again.");

    private static TlsTrust Load(TlsSetting caFile, string ca, TlsSetting serverName, string advice)
    {
        try
        {
            return TlsTrust.Load(caFile, new("The saved CA", ca), serverName);
        }
        catch (InvalidSettingException e)
        {
            throw new CannotLookException(e.Message, advice);
        }
    }
}

/// <summary>The clusters that the operator has connected, by name, and which of them is meant where none is named.</summary>
internal sealed record ClusterProfiles(string? Current, IReadOnlyDictionary<string, ClusterProfile> Clusters)
{
    /// <summary>The environment variable that moves the file.</summary>
    public const string PathVariable = "BATON_CONFIG";

    private static readonly JsonSerializerOptions Indented = new(BatonJson.Options) { WriteIndented = true };

    /// <summary>Where they are kept.</summary>
    public static string Path => Machine.Variable(PathVariable) is { Length: > 0 } given
        ? System.IO.Path.GetFullPath(given)
        : System.IO.Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".config", "baton", "config.json");

    /// <summary>Reads them; none where there is no file.</summary>
    /// <exception cref="CannotLookException">The file cannot be read.</exception>
    public static ClusterProfiles Read()
    {
        try
        {
            if (!JsonFile.TryParse<ClusterProfiles>(File.ReadAllText(Path), out var kept, out var problem))
            {
                throw Invalid(problem);
            }

            if (kept.Clusters is null)
            {
                throw Invalid("'clusters' is missing.");
            }

            return kept.Clusters.FirstOrDefault(c => c.Value is not ({ ControlPlane: not null } or { Login: not null, Gateway: not null }))
                .Key is { } name
                ? throw Invalid($"'clusters.{name}.controlPlane' is missing.")
                : kept;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return new ClusterProfiles(null, new Dictionary<string, ClusterProfile>(StringComparer.Ordinal));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Invalid(e.Message);
        }
    }

    /// <summary>The profile with this name, ready for use; null if there is none. Other profiles may be invalid.</summary>
    /// <exception cref="CannotLookException">One of its addresses is invalid.</exception>
    public ClusterProfile? Find(string name)
    {
        if (!Clusters.TryGetValue(name, out var profile))
        {
            return null;
        }

        // Elsewhere a proxy may serve the control plane below /api.
        var controlPlane = profile.ControlPlane is null ? null : Address("controlPlane", profile.ControlPlane);
        return profile with
        {
            ControlPlane = controlPlane is { IsLoopback: true } ? TypedAddress.WithoutApi(controlPlane) : controlPlane,
            Gateway = profile.Gateway is null ? null : Address("gateway", profile.Gateway),
        };

        Uri Address(string field, Uri saved) =>
            TypedAddress.Parse(Printable.Plain($"{Path}: clusters.{name}.{field}"), saved.OriginalString);
    }

    /// <summary>The profile of a configuration's cluster, found by its address or else by its id; null if it has none.</summary>
    /// <remarks>One with keys comes before a login, since it does not depend on Entra ID.</remarks>
    public string? NameOf(ReplicateCluster entry) =>
        Clusters.Where(p => p.Value.ControlPlane is not null).OrderBy(p => p.Value.Login is not null)
            .FirstOrDefault(p => ClusterAddress.Normal($"{p.Value.ControlPlane}") == ClusterAddress.Normal(entry.Uri)).Key
        ?? (Clusters.ContainsKey(entry.ClusterId!) ? entry.ClusterId : null);

    /// <summary>
    /// Changes the saved profiles, and deletes the passwords of logins that are gone. A lock keeps concurrent commands from undoing each
    /// other's changes, so <paramref name="change"/> must not wait for anything.
    /// </summary>
    /// <returns>What was saved.</returns>
    /// <exception cref="CannotLookException">The file cannot be read or written.</exception>
    public static ClusterProfiles Update(Func<ClusterProfiles, ClusterProfiles> change)
    {
        try
        {
            using var locked = Lock();
            var changed = change(Read());
            var json = JsonSerializer.SerializeToUtf8Bytes(changed, Indented);
            FileInUse.Retry(() => OwnerOnlyFile.Write(Path, json));
            SavedPasswords.KeepOnly(changed.Clusters.Values);
            return changed;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CannotLookException(
                SettingText.Line(PathVariable, Path, $"this file cannot be written ({e.Message.TrimEnd('.')})."),
                $"Set {PathVariable} to another path.");
        }
    }

    private static FileStream Lock()
    {
        var lockFile = $"{Path}.lock";
        Directory.CreateDirectory(System.IO.Path.GetDirectoryName(lockFile)!);
        try
        {
            return FileInUse.Lock(lockFile);
        }
        catch (IOException) when (File.Exists(lockFile))
        {
            throw new CannotLookException(
                Printable.Plain($"Another command is changing the list of clusters in {Path}."), "Run this one again when it has ended.");
        }
    }

    private static CannotLookException Invalid(string problem) => new(
        Printable.Plain($"The list of clusters in {Path} cannot be read: {problem}"),
        "Correct it, or delete it and connect the clusters again: baton connect --help.");
}
