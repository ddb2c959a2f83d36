using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Replication;
using Baton.Core.Settings;
using Baton.Edge.Settings;
using Baton.Edge.Tls;

namespace Baton.Cli.Clusters;

/// <summary>A cluster as the operator's machine knows it. No secret is in it.</summary>
/// <param name="ControlPlane">Address of its control plane.</param>
/// <param name="Gateway">Address of its gateway; without one its nodes are asked for the catalogue.</param>
/// <param name="SecretsFile">The file with its secrets; without one they come from the environment.</param>
internal sealed record ClusterProfile(Uri ControlPlane, Uri? Gateway = null, string? SecretsFile = null)
{
    /// <summary>The options of <c>connect</c> that set <see cref="Ca"/> and <see cref="TlsServerName"/>.</summary>
    public const string CaOption = "--ca-file", ServerNameOption = "--tls-server-name";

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
            var kept = JsonSerializer.Deserialize<ClusterProfiles>(File.ReadAllText(Path), BatonJson.Options);
            return kept is { Clusters: not null } ? kept : throw new JsonException("it lists no clusters");
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return new ClusterProfiles(null, new Dictionary<string, ClusterProfile>(StringComparer.Ordinal));
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new CannotLookException(
                SettingText.Line(PathVariable, Path, $"this file cannot be read ({e.Message.TrimEnd('.')})."),
                "Correct it, or delete it and connect the clusters again: baton connect --help.");
        }
    }

    /// <summary>The profile of a configuration's cluster, found by its address or else by its id; null if it has none.</summary>
    public string? NameOf(ReplicateCluster entry) =>
        Clusters.FirstOrDefault(p => ClusterAddress.Normal($"{p.Value.ControlPlane}") == ClusterAddress.Normal(entry.Uri)).Key
        ?? (Clusters.ContainsKey(entry.ClusterId!) ? entry.ClusterId : null);

    /// <summary>Writes them, for the owner's eyes alone.</summary>
    /// <exception cref="CannotLookException">The file cannot be written.</exception>
    public void Write()
    {
        try
        {
            PrivateFile.Write(Path, JsonSerializer.SerializeToUtf8Bytes(this, Indented));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CannotLookException(
                SettingText.Line(PathVariable, Path, $"this file cannot be written ({e.Message.TrimEnd('.')})."),
                $"Set {PathVariable} to another path.");
        }
    }
}
