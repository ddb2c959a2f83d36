using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;
using Baton.DevHost.Chaos;
using Service = Baton.DevHost.Chaos.StorageService;

namespace Baton.Cluster.Tests.Harness.Platform;

/// <summary>
/// The latencies of <see cref="StorageProfile.Azure"/>, and the scalability targets of a standard account. A blob and a row serve their
/// calls in turn. A blob, a table partition or the account that is a second ahead of its target responds 503.
/// docs/design/test-cluster.md says which figures are published.
/// </summary>
internal sealed partial class AzureLimits(VirtualClock clock, Random random)
{
    private const double KiB = 1024, MiB = 1024 * KiB, BytesPerGigabit = 1e9 / 8;
    private const double BlobBytesPerSecond = 60 * MiB, BlobCallsPerSecond = 500, PartitionEntitiesPerSecond = 2_000;

    private static readonly StorageProfile Profile = StorageProfile.Azure;
    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    private readonly Rate _ingress = new(clock, 25 * BytesPerGigabit);
    private readonly Rate _egress = new(clock, 50 * BytesPerGigabit);
    private readonly Rate _calls = new(clock, 20_000);
    private readonly Dictionary<string, Blob> _blobs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Rate> _partitions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Rate> _rows = new(StringComparer.Ordinal);

    /// <summary>How many calls got a 503.</summary>
    public int Throttled { get; private set; }

    /// <summary>Counts a call against the targets, unless it is throttled.</summary>
    public StorageFault Admit(HttpRequestMessage request, byte[] body)
    {
        var (own, units) = StorageService.IsTable(request)
            ? (PartitionOf(request, body), Entities(body.Length))
            : (BlobOf(request).Calls, 1);
        if (Array.Exists([own, _calls, request.Method == HttpMethod.Get ? _egress : _ingress], rate => rate.Backlog > Burst))
        {
            Throttled++;
            return StorageFault.Throttled;
        }

        own.Take(units);
        _calls.Take(1);
        _ingress.Take(body.Length);
        return StorageService.IsAppend(request) && random.NextDouble() < Profile.LostAppendShare
            ? StorageFault.ResponseLost
            : StorageFault.None;
    }

    /// <summary>The time until a call takes effect.</summary>
    public TimeSpan TimeOfRequest(HttpRequestMessage request, byte[] body)
    {
        var isTable = StorageService.IsTable(request);
        var latency = Profile.LatencyOf(isTable ? Service.Table : Service.Blob, body.Length, random.NextDouble());
        if (body.Length == 0 || request.Method == HttpMethod.Post)
        {
            return latency;
        }

        return latency + (isTable ? RowOf(request).Take(1) : BlobOf(request).Bytes.Take(body.Length));
    }

    /// <summary>The time that its response takes after that.</summary>
    public async Task<TimeSpan> TimeOfResponseAsync(HttpRequestMessage request, byte[] body, HttpResponseMessage response)
    {
        if (StorageService.IsTable(request))
        {
            var content = await response.Content.ReadAsByteArrayAsync();
            PartitionOf(request, body).Take(Entities(content.Length) - 1);
            return Profile.TimeOfTableResponse(content);
        }

        var blob = BlobOf(request);
        if (response.Headers.TryGetValues("x-ms-blob-append-offset", out var offsets))
        {
            blob.BlockOffsets.Add(long.Parse(offsets.Single(), CultureInfo.InvariantCulture));
        }

        if (request.Method != HttpMethod.Get || response.Content.Headers is not { ContentLength: > 0 and var length } headers)
        {
            return TimeSpan.Zero;
        }

        var first = headers.ContentRange?.From ?? 0;
        var blocks = 1 + blob.BlockOffsets.Count(offset => offset > first && offset < first + length);
        _egress.Take(length);
        blob.Bytes.Take(length);
        return (Profile.PerBlockRead * blocks) + blob.Bytes.Backlog;
    }

    // The target is for entities of 1 KiB.
    private static double Entities(int bytes) => Math.Max(1, bytes / KiB);

    private static T Find<T>(Dictionary<string, T> all, string name, Func<T> create) =>
        CollectionsMarshal.GetValueRefOrAddDefault(all, name, out _) ??= create();

    // In a row's address, in a query's filter, or in the body of an insert or a transaction.
    [GeneratedRegex("""PartitionKey(?:=| eq |":)['"](?<key>[^'"]*)""", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex PartitionKey { get; }

    private Blob BlobOf(HttpRequestMessage request) => Find(
        _blobs, request.RequestUri!.AbsolutePath, () => new Blob(new Rate(clock, BlobBytesPerSecond), new Rate(clock, BlobCallsPerSecond)));

    private Rate RowOf(HttpRequestMessage request) =>
        Find(_rows, request.RequestUri!.AbsolutePath, () => new Rate(clock, 1 / Profile.Table.TotalSeconds));

    private Rate PartitionOf(HttpRequestMessage request, byte[] body)
    {
        var address = Uri.UnescapeDataString(request.RequestUri!.PathAndQuery);
        var key = PartitionKey.Match(request.Method == HttpMethod.Post ? Encoding.UTF8.GetString(body) : address).Groups["key"].Value;
        return Find(_partitions, $"{address.Split('(', '?')[0]} {key}", () => new Rate(clock, PartitionEntitiesPerSecond));
    }

    private sealed record Blob(Rate Bytes, Rate Calls)
    {
        public List<long> BlockOffsets { get; } = [];
    }

    private sealed class Rate(VirtualClock clock, double perSecond)
    {
        private TimeSpan _busyUntil;

        public TimeSpan Backlog => _busyUntil > clock.Elapsed ? _busyUntil - clock.Elapsed : TimeSpan.Zero;

        /// <summary>Returns how long the units wait for earlier ones.</summary>
        public TimeSpan Take(double units)
        {
            var wait = Backlog;
            _busyUntil = clock.Elapsed + wait + TimeSpan.FromSeconds(units / perSecond);
            return wait;
        }
    }
}
