using System.Buffers.Binary;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Edge.Answers;
using Baton.Edge.Bodies;
using Baton.Node.Access;
using Baton.Node.Answers;
using Baton.Node.Channels;
using Baton.Node.Leadership;
using Baton.Node.Messages;

namespace Baton.Node.Kafka;

/// <summary>
/// Reads for Kafka's clients: several channels in one request, all led here, whose batches the gateway passes on as they are.
/// </summary>
internal static class FetchEndpoints
{
    /// <summary>Bytes of one answer, but for one batch that is larger.</summary>
    private const int MaxBytes = 64 * 1024 * 1024;

    public static void MapFetch(this IEndpointRouteBuilder routes)
    {
        routes.MapPost("/channels/fetch", FetchAsync).Takes(Caller.Client);
        routes.MapPost("/channels/offsets", OffsetsAsync).Takes(Caller.Client);
    }

    private static async Task<IResult> FetchAsync(
        HttpContext context, ChannelTable channels, WaitingReaders readers, Drain drain, TimeProvider time)
    {
        var body = await RequestBody.ReadAsync(context.Request);
        var request = JsonBody.Parse<FetchRequest>(body.Span);
        CheckCount(request.Channels?.Count ?? 0);
        if (request.WaitMs is < 0 or > RequestLimits.WaitMs)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"waitMs must be 0 to {RequestLimits.WaitMs}");
        }

        using var place = request.WaitMs > 0 ? readers.Enter() : null;
        return await drain.AnswerAsync(context, async ct => await WaitAsync(request, channels, time, ct));
    }

    /// <summary>Reads until there is enough, something is wrong, or the time is over.</summary>
    private static async Task<FetchAnswer> WaitAsync(FetchRequest request, ChannelTable channels, TimeProvider time, CancellationToken ct)
    {
        var started = time.GetTimestamp();
        while (true)
        {
            // Before the look: a move in between is then not missed.
            var led = request.Channels!.Select(c => Led(channels, c.Channel, c.Term)).ToArray();
            var moved = led.OfType<LedChannel>().Select(l => l.Moved).ToArray();
            var answer = await LookAsync(request, led, ct);
            var left = TimeSpan.FromMilliseconds(request.WaitMs) - time.GetElapsedTime(started);
            if (answer.Bytes >= Math.Max(1, request.MinBytes) || answer.HasError || left <= TimeSpan.Zero || moved.Length == 0)
            {
                return answer;
            }

            using var over = CancellationTokenSource.CreateLinkedTokenSource(ct);
            await Task.WhenAny([.. moved, Task.Delay(left, time, over.Token)]);
            await over.CancelAsync();
            ct.ThrowIfCancellationRequested();
        }
    }

    private static async Task<FetchAnswer> LookAsync(FetchRequest request, LedChannel?[] led, CancellationToken ct)
    {
        var found = new List<FetchedChannel>(led.Length);
        var pieces = new List<ReadOnlyMemory<byte>>();
        var left = Math.Clamp(request.MaxBytes, 0, MaxBytes);
        for (var i = 0; i < led.Length; i++)
        {
            var wanted = request.Channels![i];
            var (channel, batches) = await ReadAsync(
                led[i], wanted, Math.Min(wanted.MaxBytes, left), pieces.Count == 0, request.Isolation, ct);
            found.Add(channel);
            pieces.AddRange(batches);
            left = Math.Max(0, left - channel.Bytes);
        }

        return new FetchAnswer(found, pieces);
    }

    /// <summary>
    /// One channel. The first that has something gives a whole batch, however little was asked for: else a client could never go on behind
    /// a large one.
    /// </summary>
    private static async Task<(FetchedChannel Channel, IReadOnlyList<ReadOnlyMemory<byte>> Batches)> ReadAsync(
        LedChannel? led, ChannelToFetch wanted, int maxBytes, bool isFirst, Isolation isolation, CancellationToken ct)
    {
        if (led is null)
        {
            return (new FetchedChannel(wanted.Channel, ApiErrorCode.NotLeader), []);
        }

        try
        {
            var read = await led.FetchAsync(wanted.FromLsn, isFirst ? Math.Max(1, maxBytes) : maxBytes, isolation, ct);
            var bytes = read.Batches.Sum(b => b.Length);
            return !isFirst && bytes > maxBytes
                ? (new FetchedChannel(wanted.Channel, null, read.FirstLsn, read.EndLsn, read.StableLsn), [])
                : (new FetchedChannel(wanted.Channel, null, read.FirstLsn, read.EndLsn, read.StableLsn, bytes), read.Batches);
        }
        catch (ApiException e) when (
            e.Error.Code is ApiErrorCode.NotLeader or ApiErrorCode.Unavailable or ApiErrorCode.RangeNotSatisfiable)
        {
            var ends = e.Error.Code == ApiErrorCode.RangeNotSatisfiable ? await EndsAsync(led, isolation, ct) : null;
            return (new FetchedChannel(wanted.Channel, e.Error.Code, ends?.FirstLsn ?? 0, ends?.EndLsn ?? 0, ends?.StableLsn ?? 0), []);
        }
    }

    private static async Task<KafkaRead?> EndsAsync(LedChannel led, Isolation isolation, CancellationToken ct)
    {
        try
        {
            return await led.FetchAsync(led.LastDurableLsn + 1, maxBytes: 0, isolation, ct);
        }
        catch (ApiException)
        {
            // It was trimmed or lost in this moment: the next request says so.
            return null;
        }
    }

    private static async Task<IResult> OffsetsAsync(HttpContext context, ChannelTable channels, Drain drain)
    {
        var body = await RequestBody.ReadAsync(context.Request);
        var request = JsonBody.Parse<OffsetsRequest>(body.Span);
        CheckCount(request.Channels?.Count ?? 0);
        return await drain.AnswerAsync(context, async ct =>
        {
            var found = new List<FoundOffset>();
            foreach (var wanted in request.Channels!)
            {
                found.Add(await FindAsync(Led(channels, wanted.Channel, wanted.Term), wanted, request.Isolation, ct));
            }

            return Results.Json(new OffsetsAnswer(found), BatonJson.Options);
        });
    }

    private static async Task<FoundOffset> FindAsync(LedChannel? led, ChannelTime wanted, Isolation isolation, CancellationToken ct)
    {
        const int Latest = -1, Earliest = -2, HighestTime = -3;
        try
        {
            if (led is null)
            {
                return new FoundOffset(wanted.Channel, ApiErrorCode.NotLeader);
            }

            var ends = await led.FetchAsync(led.LastDurableLsn + 1, maxBytes: 0, isolation, ct);
            var end = isolation == Isolation.All ? ends.EndLsn : ends.StableLsn;
            switch (wanted.Timestamp)
            {
                case Latest:
                    return new FoundOffset(wanted.Channel, null, end, -1);
                case Earliest:
                    return new FoundOffset(wanted.Channel, null, ends.FirstLsn, -1);
                case HighestTime:
                    // Times rise with the log but for producers whose clocks differ: the last message stands for it.
                    return end > ends.FirstLsn
                        ? new FoundOffset(wanted.Channel, null, end - 1, -1)
                        : new FoundOffset(wanted.Channel, null);
                default:
                    return await led.FirstAtAsync(wanted.Timestamp, isolation, ct) is var (lsn, at)
                        ? new FoundOffset(wanted.Channel, null, lsn, at)
                        : new FoundOffset(wanted.Channel, null);
            }
        }
        catch (ApiException e) when (
            e.Error.Code is ApiErrorCode.NotLeader or ApiErrorCode.Unavailable or ApiErrorCode.RangeNotSatisfiable)
        {
            return new FoundOffset(wanted.Channel, e.Error.Code);
        }
    }

    private static LedChannel? Led(ChannelTable channels, string channel, long term) =>
        channels.Find(channel) is { Ended: false } led && led.Term >= term ? led : null;

    private static void CheckCount(int count)
    {
        if (count is < 1 or > FetchRequest.MaxChannels)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"channels must be a list of 1 to {FetchRequest.MaxChannels}");
        }
    }

    /// <summary>The answer: a length, as much JSON, and the batches of all channels behind it.</summary>
    private sealed class FetchAnswer(IReadOnlyList<FetchedChannel> channels, IReadOnlyList<ReadOnlyMemory<byte>> pieces) : IResult
    {
        public int Bytes { get; } = channels.Sum(c => c.Bytes);

        public bool HasError { get; } = channels.Any(c => c.Error is not null);

        public async Task ExecuteAsync(HttpContext httpContext)
        {
            var head = JsonSerializer.SerializeToUtf8Bytes(new FetchHead(channels), BatonJson.Options);
            var length = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(length, head.Length);
            httpContext.Response.ContentType = "application/octet-stream";
            httpContext.Response.ContentLength = length.Length + head.Length + Bytes;
            var ct = httpContext.RequestAborted;
            await httpContext.Response.StartAsync(ct);
            await httpContext.Response.BodyWriter.WritePiecesAsync([length, head, .. pieces], ct);
        }
    }
}
