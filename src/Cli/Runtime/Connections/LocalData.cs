using Baton.Cli.Runtime.Text;
using Baton.DevHost.Clusters;

namespace Baton.Cli.Runtime.Connections;

/// <summary>A cluster of <c>baton local</c>, known by the data folder that holds its secrets file.</summary>
internal sealed record LocalData(string Folder, string ClusterId)
{
    private const string Prefix = "secrets-", Suffix = ".json";

    /// <summary>Its addresses; null after a clean stop.</summary>
    public RunningCluster? ReadAddresses() => RunningCluster.Read(Folder, ClusterId);

    /// <summary>The cluster that wrote <paramref name="secretsFile"/>; null if no local cluster did.</summary>
    public static LocalData? Of(string? secretsFile) =>
        Path.GetDirectoryName(secretsFile) is { } folder && Directory.Exists(Path.Combine(folder, "azurite"))
            && Path.GetFileName(secretsFile) is { } name
            && name.StartsWith(Prefix, StringComparison.Ordinal) && name.EndsWith(Suffix, StringComparison.Ordinal)
            ? new(folder, name[Prefix.Length..^Suffix.Length])
            : null;

    /// <summary>The only secrets file in a data folder, or in <c>data</c> or <c>.baton/data</c> below it.</summary>
    /// <exception cref="CannotLookException">There is none, or there are several.</exception>
    public static string SecretsFileIn(string folder)
    {
        string[] candidates = [folder, Path.Combine(folder, "data"), Path.Combine(folder, ".baton", "data")];
        var files = candidates.Where(Directory.Exists)
            .Select(candidate => Directory.GetFiles(candidate, $"{Prefix}*{Suffix}", new EnumerationOptions { IgnoreInaccessible = true }))
            .FirstOrDefault(found => found.Length > 0);
        return files switch
        {
            [var only] => only,
            null => throw new CannotLookException(
                Printable.Plain($"{folder} is a folder, and has no {Prefix}<id>{Suffix}."),
                "Give a secrets file, or the data folder of `baton local`."),
            _ => throw new CannotLookException(
                Printable.Plain($"{folder} has the secrets of several clusters."),
                Printable.Plain($"Give one of them: {string.Join(", ", files.Order(StringComparer.Ordinal))}")),
        };
    }
}
