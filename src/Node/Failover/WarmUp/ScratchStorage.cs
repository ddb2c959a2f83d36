using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Azure.Core.Pipeline;
using Baton.Storage;

namespace Baton.Node.Failover.WarmUp;

/// <summary>
/// A storage account in memory for a <see cref="ScratchNode"/>. It stands behind the Azure SDK, since that needs a warm-up too. It serves
/// one writer, so it checks no condition.
/// </summary>
internal sealed class ScratchStorage : HttpMessageHandler
{
    private const string ETag = "\"1\"";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, JsonNode> _rows = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<byte>> _blobs = new(StringComparer.Ordinal);
    private readonly HashSet<string> _sealed = new(StringComparer.Ordinal);

    public BatonStorage Open(TimeProvider time)
    {
        var transport = new HttpClientTransport(this);
        var options = new StorageOptions
        {
            ConnectionString = "AccountName=scratch;AccountKey=AAAA;BlobEndpoint=http://blob.invalid;TableEndpoint=http://table.invalid",
        };
        return BatonStorage.Open(
            options, tables => tables.Transport = transport, blobs => blobs.Transport = transport, hedgeTime: time);
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // Some code is compiled only when a call does not complete at once.
        await Task.Yield();
        var body = request.Content is null ? [] : await request.Content.ReadAsByteArrayAsync(cancellationToken);
        var (path, query) = (Uri.UnescapeDataString(request.RequestUri!.AbsolutePath), Uri.UnescapeDataString(request.RequestUri.Query));
        lock (_gate)
        {
            return request.RequestUri.Host == "table.invalid"
                ? ServeTable(request.Method.Method, path, query, body)
                : ServeBlob(request, path, query, body);
        }
    }

    private static HttpResponseMessage Response(HttpStatusCode status, byte[]? body = null) =>
        new(status) { Content = new ByteArrayContent(body ?? []), Headers = { ETag = new EntityTagHeaderValue(ETag) } };

    private static HttpResponseMessage Ok(string body) => Response(HttpStatusCode.OK, Encoding.UTF8.GetBytes(body));

    private static HttpResponseMessage Error(HttpStatusCode status, string code)
    {
        var response = Response(status);
        response.Headers.Add("x-ms-error-code", code);
        return response;
    }

    private HttpResponseMessage ServeTable(string method, string path, string query, byte[] body)
    {
        switch (method)
        {
            case "GET" when path.EndsWith("()", StringComparison.Ordinal):
                var rows = _rows.Values.Where(row => query.Contains($"RowKey eq '{row["RowKey"]}'", StringComparison.Ordinal));
                return Ok($$"""{"value":[{{string.Join(',', rows.Select(row => row.ToJsonString()))}}]}""");
            case "GET":
                return _rows.TryGetValue(path, out var found)
                    ? Ok(found.ToJsonString())
                    : Error(HttpStatusCode.NotFound, "ResourceNotFound");
            case "DELETE":
                _rows.Remove(path);
                return Response(HttpStatusCode.NoContent);
            default:
                var written = JsonNode.Parse(body)!;
                written["odata.etag"] = ETag;
                _rows[$"{path.Split('(')[0]}(PartitionKey='{written["PartitionKey"]}',RowKey='{written["RowKey"]}')"] = written;
                return Response(HttpStatusCode.NoContent);
        }
    }

    private HttpResponseMessage ServeBlob(HttpRequestMessage request, string path, string query, byte[] body)
    {
        switch (request.Method.Method, query)
        {
            case ("PUT", ""):
                _blobs.TryAdd(path, []);
                return Response(HttpStatusCode.Created);
            case ("PUT", "?comp=seal"):
                _sealed.Add(path);
                return Response(HttpStatusCode.OK);
            case ("PUT", _) when _sealed.Contains(path):
                return Error(HttpStatusCode.Conflict, "BlobIsSealed");
            case ("PUT", _):
                _blobs[path].AddRange(body);
                return Response(HttpStatusCode.Created);
            case ("GET", ""):
                return Read(_blobs[path], RangeHeaderValue.Parse(request.Headers.GetValues("x-ms-range").Single()).Ranges.Single());
            default:
                // A sweep lists blobs. It finds none, and so deletes none.
                return Ok("<EnumerationResults><Blobs/></EnumerationResults>");
        }
    }

    private static HttpResponseMessage Read(List<byte> blob, RangeItemHeaderValue range)
    {
        var (first, last) = ((int)range.From!.Value, (int)Math.Min(range.To!.Value, blob.Count - 1));
        if (first > last)
        {
            return Error(HttpStatusCode.RequestedRangeNotSatisfiable, "InvalidRange");
        }

        var response = Response(HttpStatusCode.PartialContent, [.. blob[first..(last + 1)]]);
        response.Content.Headers.ContentRange = new ContentRangeHeaderValue(first, last, blob.Count);
        response.Content.Headers.ContentLength = last + 1 - first;
        return response;
    }
}
