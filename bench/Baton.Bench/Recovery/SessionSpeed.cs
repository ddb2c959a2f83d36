using System.Diagnostics;
using System.Globalization;
using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.DevHost.Clusters;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Bench.Recovery;

/// <summary>
/// Compares a session's catch-up of an empty replica with a raw ranged download of the same blobs. A replica outside a session fetches by
/// itself. So the benchmark truncates it in a session of its own, which holds it until the control plane's takes over.
/// </summary>
internal static class SessionSpeed
{
    private const int RecordBytes = 1024;
    private const int RecordsPerRequest = 1_000;
    private const int RequestsAtOnce = 4;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public static async Task MeasureAsync(
        LocalMachine machine, Conditions conditions, string folder, int mib, int rounds, Budgets budgets, Action<string> say,
        CancellationToken cancellationToken)
    {
        var cluster = await machine.StartClusterAsync(
            "a", o => conditions.Apply(machine, o) with { Gateway = false, Channels = 1, ReplicationFactor = 2 }, cancellationToken);
        var (client, channel) = (cluster.Client, cluster.Channels[0]);
        var topology = await client.TopologyAsync(cancellationToken);
        var replica = topology.Nodes.Single(n => n.NodeId != topology.PChannels[0].Leader);
        await FillAsync(client, channel, mib, cancellationToken);
        await SessionLog.UntilReadyAsync(client, _ => true, 1, Timeout, cancellationToken);
        say($"{mib} MiB of records of {RecordBytes} bytes in {channel}");

        var storage = BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString });
        var store = new WalStore(storage, new WalOptions(), TimeProvider.System, NullLoggerFactory.Instance);
        var (ratios, transfers, raws) = (new Samples(), new Samples(), new Samples());

        // The first round warms the processes up and does not count.
        for (var round = 0; round <= rounds; round++)
        {
            var (transfer, share) = await RecoverAsync(cluster, replica, cancellationToken);
            var clock = Stopwatch.StartNew();
            var manifest = (await store.ReadManifestAsync(channel, cancellationToken))!;
            var bytes = await DownloadAsync(
                storage.Blobs.GetBlobContainerClient("wal"), manifest, share, Path.Combine(folder, "raw"), cancellationToken);
            var raw = clock.Elapsed;

            // The channel's own blobs lack what is not yet flushed from the journal, so each rate has its own bytes.
            var fetched = share * Requests(mib) * RecordsPerRequest * RecordBytes;
            say($"{(round == 0 ? "warming up: " : "")}session {Describe(fetched, transfer)}, raw {Describe(bytes, raw)}");
            if (round > 0)
            {
                transfers.Add(transfer.TotalMilliseconds);
                raws.Add(raw.TotalMilliseconds);
                ratios.Add(fetched / bytes * (raw / transfer));
            }
        }

        budgets.Add("catch-up by a session: catchup_started → completed", transfers);
        budgets.Add("  raw ranged download of the flushed records into a file, with fsync", raws);
        budgets.AddRatio("  session throughput relative to raw (median, minimum)", ratios);
    }

    private static int Requests(int mib) => Math.Max(1, mib * 1024 / RecordsPerRequest);

    private static string Describe(double bytes, TimeSpan time) =>
        $"{bytes / 1e6:0} MB in {time.TotalMilliseconds:0} ms ({bytes / 1e6 / time.TotalSeconds:0} MB/s)";

    private static async Task FillAsync(ClusterClient client, string channel, int mib, CancellationToken cancellationToken)
    {
        var payload = new byte[RecordBytes];
        new Random(1).NextBytes(payload);
        await Parallel.ForEachAsync(
            Enumerable.Repeat(
                new AppendRequest([.. Enumerable.Repeat(new MessageBody(payload), RecordsPerRequest)]), Requests(mib)),
            new ParallelOptions { MaxDegreeOfParallelism = RequestsAtOnce, CancellationToken = cancellationToken },
            async (request, ct) => _ = (await client.AppendAsync(channel, request, ct)).Value);
    }

    /// <summary>Empties the replica, and requests a session for it.</summary>
    /// <returns>How long the session's transfer took, and which share of the channel it had to fetch.</returns>
    private static async Task<(TimeSpan Transfer, double Share)> RecoverAsync(
        LocalCluster cluster, NodeView replica, CancellationToken cancellationToken)
    {
        var (client, channel) = (cluster.Client, cluster.Channels[0]);
        var since = DateTimeOffset.UtcNow;
        await ClusterClient.UntilAsync(
            "the replica is dropped", () => DropAsync(cluster, channel, replica, cancellationToken), Timeout, cancellationToken);
        await ClusterClient.UntilAsync(
            "a recovery assignment is accepted", () => AssignAsync(cluster, channel, replica.NodeId, replica.NodeId, cancellationToken),
            Timeout, cancellationToken);
        IReadOnlyList<LoggedEvent>? session = null;
        await ClusterClient.UntilAsync(
            "the replica is in sync",
            async () => (session = (await SessionLog.SessionsAsync(client, channel, since, cancellationToken))
                .FirstOrDefault(SessionLog.IsComplete)) is not null,
            Timeout,
            cancellationToken);
        await SessionLog.UntilReadyAsync(client, _ => true, 1, Timeout, cancellationToken);

        // target=100 start=70
        var began = session!.Single(e => e.Event == RecoveryEvents.CatchupStarted);
        var numbers = began.Detail.Split(' ').Select(n => n.Split('='))
            .ToDictionary(n => n[0], n => double.Parse(n[1], CultureInfo.InvariantCulture), StringComparer.Ordinal);
        return (SessionLog.End(session!).At - began.At, (numbers["target"] - numbers["start"]) / numbers["target"]);
    }

    private static async Task<bool> DropAsync(LocalCluster cluster, string channel, NodeView replica, CancellationToken cancellationToken)
    {
        // An assignment for an unknown replica uses up a session id: above all earlier ones, below all later ones.
        if (!await AssignAsync(cluster, channel, replica.NodeId, "nobody", cancellationToken))
        {
            return false;
        }

        var earlier = await SessionLog.SessionsAsync(cluster.Client, channel, DateTimeOffset.MinValue, cancellationToken);
        var id = 1 + earlier.Select(s => s[0].SessionId).DefaultIfEmpty().Max();
        return await StepAsync("connect", new ReplicaConnectRequest(id, await TermAsync(cluster, channel, cancellationToken), null))
            && await StepAsync("truncate", new ReplicaTruncateRequest(id, 0));

        async Task<bool> StepAsync<T>(string step, T body) =>
            (await cluster.Client.NodeAsync<object>(
                replica.Endpoint, HttpMethod.Post, $"replicas/{channel}/{step}", ClusterClient.Json(body), asControlPlane: true,
                cancellationToken)).Status == 200;
    }

    private static async Task<bool> AssignAsync(
        LocalCluster cluster, string channel, string replica, string target, CancellationToken cancellationToken)
    {
        var body = new
        {
            channel,
            epoch = await TermAsync(cluster, channel, cancellationToken),
            replicas = new[] { new { replicaId = replica } },
            recoveryTargets = new Dictionary<string, SessionKind>(StringComparer.Ordinal) { [target] = SessionKind.Catchup },
        };
        var response = await cluster.Client.ControlPlaneAsync<object>(
            HttpMethod.Post, "api/recovery/assignments", ClusterClient.Json(body), cluster.Secrets.FunctionKey, cancellationToken);
        return response.Status == 200;
    }

    private static async Task<long> TermAsync(LocalCluster cluster, string channel, CancellationToken cancellationToken) =>
        (await cluster.Client.TopologyAsync(cancellationToken)).Channels.Single(c => c.Name == channel).Term;

    // The last share of the channel's bytes: its records are all of one size.
    private static async Task<long> DownloadAsync(
        BlobContainerClient container, WalManifest manifest, double share, string path, CancellationToken cancellationToken)
    {
        var blobs = new List<(BlobClient Blob, long Length)>();
        foreach (var segment in manifest.Segments)
        {
            var blob = container.GetBlobClient(segment.BlobName(manifest.Channel));
            var length = segment.LengthBytes ?? (await blob.GetPropertiesAsync(cancellationToken: cancellationToken)).Value.ContentLength;
            blobs.Add((blob, length));
        }

        var skipped = (long)(blobs.Sum(b => b.Length) * (1 - share));
        var range = new byte[new WalOptions().ReadRangeBytes];
        var written = 0L;
        using var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write);
        foreach (var (blob, length) in blobs)
        {
            var offset = Math.Min(skipped, length);
            skipped -= offset;
            while (offset < length)
            {
                var count = (int)Math.Min(range.Length, length - offset);
                var options = new BlobDownloadOptions { Range = new HttpRange(offset, count) };
                using var response = (await blob.DownloadStreamingAsync(options, cancellationToken)).Value;
                var got = await response.Content.ReadAtLeastAsync(range, count, throwOnEndOfStream: false, cancellationToken);
                RandomAccess.Write(file, range.AsSpan(0, got), written);
                (offset, written) = (offset + got, written + got);
            }
        }

        RandomAccess.FlushToDisk(file);
        return written;
    }
}
