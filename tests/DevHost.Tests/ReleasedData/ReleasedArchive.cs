using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;
using Baton.ReleasedData;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>What the fixtures of all releases do with a folder of tests/ReleasedData.</summary>
internal static class ReleasedArchive
{
    /// <summary>Unpacks the data of a release into a folder, and returns its manifest.</summary>
    public static async Task<Manifest> UnpackAsync(string release, string folder)
    {
        var attributes = typeof(ReleasedArchive).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>();
        var source = Path.Combine(attributes.Single(a => a.Key == "ReleasedDataFolder").Value!, release, "clusters");
        await using var packed = new GZipStream(File.OpenRead(source + ".tar.gz"), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(packed, folder, overwriteFiles: false);
        return JsonSerializer.Deserialize<Manifest>(await File.ReadAllTextAsync(source + ".json"), BatonJson.Options)!;
    }

    /// <summary>
    /// A stored configuration names fixed ports. A listener on <paramref name="lockPort"/> is the lock on them: another run of the same
    /// tests waits until it is disposed.
    /// </summary>
    public static async Task<TcpListener> LockPortsAsync(int lockPort)
    {
        var listener = new TcpListener(IPAddress.Loopback, lockPort);
        await ClusterClient.UntilAsync(
            $"nobody else listens at port {lockPort}",
            () =>
            {
                try
                {
                    listener.Start();
                    return Task.FromResult(true);
                }
                catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
                {
                    return Task.FromResult(false);
                }
            },
            OneCluster.Patience,
            CancellationToken.None);
        return listener;
    }
}
