using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Node.Access;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Partitions;
using Baton.Storage.Wal;

namespace Baton.Node.Http.PartitionApi;

/// <summary>
/// <c>GET /channels/{channel}/scan</c>: the leader's part of a search. The gateway decodes and filters. A search shares the cache with
/// consumers that replay, so it evicts nothing that those at the end of a partition read.
/// </summary>
internal static class ScanEndpoint
{
    private const long None = -1;

    /// <summary>While clients wait, a search goes on, but slowly: an operator may need it most during an overload.</summary>
    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(250);

    public static void MapScan(this IEndpointRouteBuilder routes) =>
        routes.For(MessageRoutes.ScanRecords).Map("", ScanAsync).WithMetadata(PartitionPaths.Marker);

    private static async Task<IResult> ScanAsync(
        string channel, HttpContext context, PartitionPaths paths, ClientWaits clientWaits, Drain drain, TimeProvider time)
    {
        ChannelNames.Check(channel);
        var offset = QueryNumber.Read(context.Request.Query, "offset", None, 0, long.MaxValue - 1);
        var sinceMs = QueryNumber.Read(context.Request.Query, "sinceMs", None, 0, long.MaxValue);
        var before = QueryNumber.Read(context.Request.Query, "before", None, 0, long.MaxValue);
        var count = (int)QueryNumber.Read(context.Request.Query, "count", 100, 1, MessagePages.MaxScanMessages);
        return await drain.AnswerAsync(context, context.WhileAllowed(async ct =>
        {
            if (clientWaits.AreRecent)
            {
                await Task.Delay(BusyDelay, time, ct);
            }

            var partition = (await paths.ReadableAsync(context, channel)).Partition;
            var start = offset == None ? await FindStartAsync(partition.Kafka, sinceMs, ct) : offset;
            var page = before == None
                ? await new MessagePages(partition.Kafka).ScanAsync(start, ct)
                : await BackwardScan.ReadAsync(partition, start, before, count, ct);
            context.Response.Headers.CacheControl = "no-store";
            return Results.Json(page, BatonJson.Options);
        }));
    }

    private static async Task<long> FindStartAsync(KafkaLog log, long sinceMs, CancellationToken ct)
    {
        // The end is read before the lookup, so that a message that arrives in between is not passed.
        var ends = await log.EndsAsync(ct);
        if (sinceMs == None)
        {
            return ends.FirstLsn - 1;
        }

        var lookup = await log.FirstAtAsync(sinceMs, Isolation.Committed, earlier: null, ct);
        return (lookup.Found?.Lsn ?? ends.StableLsn) - 1;
    }
}
