using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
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

    /// <summary>Repeats the recorded requests of one promise, and compares the responses with the recorded ones.</summary>
    public static async Task AssertResponsesAsync(Manifest manifest, string promise, LocalCluster a, LocalCluster b)
    {
        var exchanges = manifest.Exchanges.Where(e => e.Promise == promise).ToList();
        Assert.NotEmpty(exchanges);
        foreach (var exchange in exchanges)
        {
            var asked = $"{exchange.Method} {exchange.Path} {exchange.Stamp} at {exchange.At} of {exchange.Cluster}";
            var answer = await SendAsync(asked, exchange, exchange.Cluster == "a" ? a : b);
            Assert.True(answer.Status == exchange.Status, $"{asked}: {exchange.Status} then, now {answer.Status}: {answer.Text}");
            if (exchange.Answer is JsonObject then && then["defaults"]?["retentionBytes"] is { } limit && (long)limit == 64L << 30)
            {
                // The default of versions up to 0.7.0 deleted records although nobody had set it.
                limit.ReplaceWith(-1L);
            }

            var difference = Containment.Difference(exchange.Answer, answer.Text.Length > 0 ? JsonNode.Parse(answer.Text) : null);
            Assert.True(difference is null, $"{asked}: {difference}");
        }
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

    // Leaders may still change.
    private static async Task<ApiAnswer<JsonNode>> SendAsync(string asked, Exchange exchange, LocalCluster cluster)
    {
        ApiAnswer<JsonNode>? answer = null;
        await ClusterClient.UntilAsync(
            $"{asked} is answered",
            async () => (answer = await exchange.SendAsync(cluster)).Status is not (421 or 503),
            OneCluster.Patience,
            CancellationToken.None);
        return answer!;
    }
}
