using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Settings;
using Baton.DevHost.Files;

namespace Baton.DevHost.Clusters;

/// <summary>The addresses of a local cluster, which may change at every start. The CLI reads them from the data folder.</summary>
/// <param name="StorageConnectionString">Its storage account, with the key.</param>
/// <param name="BlobEndpoint">Where the emulator serves blobs.</param>
public sealed record RunningCluster(string StorageConnectionString, Uri BlobEndpoint)
{
    private const string Subfolder = "last-run";

    /// <summary>Null until the cluster has started.</summary>
    public Uri? ControlPlane { get; init; }

    /// <summary>Null until the cluster has started.</summary>
    public Uri? Gateway { get; init; }

    /// <summary>Null without TLS.</summary>
    public string? CaFile { get; init; }

    /// <summary>What the cluster's last start wrote; null after a clean stop. A cluster that was killed leaves it behind.</summary>
    public static RunningCluster? Read(string dataFolder, string clusterId)
    {
        try
        {
            var text = File.ReadAllText(PathOf(dataFolder, clusterId));
            return JsonFile.TryParse<RunningCluster>(text, out var cluster, out _)
                && cluster is { StorageConnectionString: not null, BlobEndpoint.IsAbsoluteUri: true }
                ? cluster
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    internal static void DeleteAll(string dataFolder)
    {
        var folder = Path.Combine(dataFolder, Subfolder);
        foreach (var file in Directory.Exists(folder) ? Directory.GetFiles(folder, "addresses-*.json") : [])
        {
            FileInUse.Retry(() => File.Delete(file));
        }
    }

    internal void Write(string dataFolder, string clusterId)
    {
        Directory.CreateDirectory(Path.Combine(dataFolder, Subfolder));
        DataFolder.WritePrivate(PathOf(dataFolder, clusterId), JsonSerializer.SerializeToUtf8Bytes(this, BatonJson.Options));
    }

    private static string PathOf(string dataFolder, string clusterId) =>
        Path.Combine(dataFolder, Subfolder, $"addresses-{clusterId}.json");
}
