using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Harness.Interception;

/// <summary>Taps on the route of mirrored records. A tap sees only new requests, so these first end the stream that is open.</summary>
internal static class MirrorTap
{
    public const string Route = "POST /mirror/fetch";

    /// <summary>Returns when <paramref name="handle"/> has the request for a new stream. It also gets the acknowledgements.</summary>
    public static async Task<Tap> InterceptAsync(Server node, Func<HttpContext, RequestDelegate, Task> handle)
    {
        var isNew = false;
        var tap = Tap.Intercept(node, Route, (http, next) =>
        {
            isNew |= RequestOf(http).Ack is null;
            return isNew ? handle(http, next) : ResponseFaults.RejectAsync(http, ApiErrorCode.Unavailable);
        });
        await node.Region.Client.Cluster.UntilAsync("the secondary has asked for a new stream", () => isNew);
        return tap;
    }

    /// <summary>Open streams fail, and requests for new ones are lost.</summary>
    public static Task LoseAsync(HttpContext http, RequestDelegate next) => RequestOf(http).Ack is null
        ? ResponseFaults.LoseRequestAsync(http, next)
        : ResponseFaults.RejectAsync(http, ApiErrorCode.Unavailable);

    /// <summary>The primary responds to an unknown name as it does for a partition without a leader.</summary>
    public static Func<HttpContext, RequestDelegate, Task> Hide(string topic) =>
        Change(request => request with { Topics = [.. request.Topics.Select(t => t.Name == topic ? t with { Name = "unknown" } : t)] });

    public static Func<HttpContext, RequestDelegate, Task> Change(Func<MirrorFetchRequest, MirrorFetchRequest> map) => async (http, next) =>
    {
        using var body = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(map(RequestOf(http)), BatonJson.Options));
        (http.Request.Body, http.Request.ContentLength) = (body, body.Length);
        await next(http);
    };

    /// <summary>Changes the requests for the metadata.</summary>
    public static Tap ChangeMetadata(Server node, Func<MirrorMetadataRequest, MirrorMetadataRequest> map) =>
        Tap.Intercept(node, "POST /mirror/metadata", async (http, next) =>
        {
            var request = await http.Request.ReadFromJsonAsync<MirrorMetadataRequest>(BatonJson.Options, http.RequestAborted);
            using var body = new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(map(request!), BatonJson.Options));
            http.Request.Body = body;
            http.Request.ContentLength = body.Length;
            await next(http);
        });

    public static MirrorFetchRequest RequestOf(HttpContext http) =>
        JsonSerializer.Deserialize<MirrorFetchRequest>(((MemoryStream)http.Request.Body).ToArray(), BatonJson.Options)!;
}
