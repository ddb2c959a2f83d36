using System.Net;
using System.Net.Http.Headers;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Pages;

namespace Baton.TestLibrary;

/// <summary>The leaf pages and segments of aged logs, computed when they are read. They can be deleted, but no listing has them.</summary>
internal sealed class GeneratedBlobs
{
    private readonly Dictionary<string, AgedLog> _logs = new(StringComparer.Ordinal);
    private readonly HashSet<string> _deleted = new(StringComparer.Ordinal);

    public void Add(AgedLog log) => _logs.Add(log.Channel, log);

    public bool IsDeleted(string blob) => _deleted.Contains(blob);

    /// <summary>Null if the request is for the account.</summary>
    public HttpResponseMessage? TryServe(HttpRequestMessage request)
    {
        if (_logs.Count == 0)
        {
            return null;
        }

        var call = StorageRequest.Of(request, default);
        if (call.Path.Split('/') is not [AzureWalStorage.SegmentsContainer, var channel, var name]
            || !_logs.TryGetValue(channel, out var log))
        {
            return null;
        }

        var blob = $"{channel}/{name}";
        if (call.Method == "DELETE")
        {
            _deleted.Add(blob);
        }

        return call.Method == "GET" && !IsDeleted(blob) ? TryRead(log, blob, call) : null;
    }

    private static HttpResponseMessage? TryRead(AgedLog log, string blob, StorageRequest call)
    {
        if (PageName.TryParse(log.Channel, blob) is { Revision: 0, Level: 0 } leaf)
        {
            var page = log.EncodeLeaf(leaf);
            return Respond(call, page.Length, (offset, count) => page.AsMemory((int)offset, (int)count));
        }

        if (BlobNames.Numbers(log.Channel, blob, BlobNames.SegmentSuffix) is [AgedLog.Term, var lsn])
        {
            var segment = log.Segment(log.SegmentOf(lsn));
            return Respond(call, segment.LengthBytes!.Value, (offset, count) => log.Read(segment, offset, count));
        }

        return null;
    }

    private static HttpResponseMessage Respond(StorageRequest call, long length, Func<long, long, ReadOnlyMemory<byte>> read)
    {
        var range = RangeHeaderValue.Parse(call.Header("x-ms-range") ?? call.Header("Range") ?? "bytes=0-").Ranges.Single();
        var first = range.From!.Value;
        var last = Math.Min(range.To ?? length, length - 1);
        if (first > last)
        {
            return ModelBlobService.Error(416, "InvalidRange", "The range specified is invalid for the current size of the resource.");
        }

        var content = new ReadOnlyMemoryContent(read(first, last - first + 1));
        content.Headers.ContentLength = last - first + 1;
        content.Headers.ContentRange = new ContentRangeHeaderValue(first, last, length);
        return new HttpResponseMessage(HttpStatusCode.PartialContent)
        {
            Content = content,
            Headers = { { "ETag", "\"0x0\"" }, { "x-ms-blob-type", ModelBlob.AppendType } },
        };
    }
}
