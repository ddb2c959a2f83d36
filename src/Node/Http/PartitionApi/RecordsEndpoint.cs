using System.Globalization;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Node.Access;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Partitions;
using Baton.Node.Runtime;

namespace Baton.Node.Http.PartitionApi;

/// <summary><c>GET /channels/{channel}/records</c>: the leader's part of a read by topic name and Kafka offset.</summary>
internal static class RecordsEndpoint
{
    public static void MapRecords(this IEndpointRouteBuilder routes) =>
        routes.For(MessageRoutes.ReadRecords).Map("", ReadAsync).WithMetadata(PartitionPaths.Marker);

    private static async Task<IResult> ReadAsync(
        string channel, HttpContext context, PartitionPaths paths, WaitingReaders readers, Drain drain, TimeProvider time)
    {
        ChannelNames.Check(channel);
        var query = context.Request.Query;
        var shift = (int)QueryNumber.Read(query, "shift", 0, -MessagePage.MaxShift, MessagePage.MaxShift);
        var max = (int)QueryNumber.Read(query, "max", 100, shift == 0 ? 1 : 0, RequestLimits.Messages);
        var wait = TimeSpan.FromMilliseconds(QueryNumber.Read(query, "waitMs", 0, 0, RequestLimits.WaitMs));
        using var place = wait > TimeSpan.Zero ? readers.Enter() : null;
        return await drain.AnswerAsync(context, context.WhileAllowed(async ct =>
        {
            var (partition, started) = ((await paths.ReadableAsync(context, channel)).Partition, time.GetTimestamp());
            var pages = new MessagePages(partition.Kafka);
            var found = await OffsetOfAsync(query["offset"].ToString(), partition, ct);
            found = shift == 0 ? found : await new MessageSeeker(partition).ShiftAsync(found.Offset, shift, ct);
            var offset = found.Offset;
            long? searchedFrom = found is { HasStopped: true, Remaining: < 0 } ? offset : null;
            int? remaining = shift != 0 && found.Remaining != 0 ? found.Remaining : null;
            while (true)
            {
                // Taken before the read, so that no change in between is missed.
                var moved = partition.Log.Progress.Moved;
                var page = await pages.ReadAsync(offset, max, ct);
                var left = wait - time.GetElapsedTime(started);
                if (page.Messages.Count > 0 || page.NextOffset < page.EndOffset || left <= TimeSpan.Zero)
                {
                    context.Response.Headers.CacheControl = "no-store";
                    return Results.Json(page with { SearchedFromOffset = searchedFrom, RemainingShift = remaining }, BatonJson.Options);
                }

                offset = page.NextOffset;
                await Waits.ForAnyAsync([moved], left, time, ct);
            }
        }));
    }

    private static async Task<SeekResult> OffsetOfAsync(string text, Partition partition, CancellationToken ct)
    {
        if (text is "" or "earliest" or "latest")
        {
            var ends = await partition.Kafka.EndsAsync(ct);
            return new SeekResult((text == "latest" ? ends.StableLsn : ends.FirstLsn) - 1);
        }

        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var offset)
            || offset is < -RequestLimits.Messages or long.MaxValue)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"offset is '{Names.Shown(text)}': give earliest, latest, an offset, "
                + $"or -1 to -{RequestLimits.Messages} for the last messages");
        }

        return offset < 0 ? await new MessageSeeker(partition).FindLastAsync((int)-offset, ct) : new SeekResult(offset);
    }
}
