using System.Globalization;
using System.Net;
using System.Text;

namespace Baton.TestLibrary;

/// <summary>A transaction on the wire: a multipart body with one change set, whose parts are HTTP messages.</summary>
internal static class TableBatchFormat
{
    private static ReadOnlySpan<byte> EmptyLine => "\r\n\r\n"u8;

    public static List<StorageRequest> Parse(ReadOnlyMemory<byte> body)
    {
        var (headers, rest) = Split(body);
        var boundary = headers.Select(line => line.Split("boundary=")).FirstOrDefault(sides => sides.Length == 2)?[1]
            ?? throw StorageRefusal.NotModelled("a batch without a change set");
        var delimiter = Encoding.UTF8.GetBytes($"--{boundary}");
        var operations = new List<StorageRequest>();
        rest = rest[(rest.Span.IndexOf(delimiter) + delimiter.Length)..];
        while (rest.Span.IndexOf(delimiter) is >= 0 and var end)
        {
            var (lines, content) = Split(Split(rest[..end]).Body);
            var start = lines[0].Split(' ', 2);
            var fields = lines.Skip(1).Select(line => line.Split(':', 2))
                .ToDictionary(field => field[0], field => field[1].Trim(), StringComparer.OrdinalIgnoreCase);
            operations.Add(new StorageRequest(start[0], new Uri(start[1][..start[1].LastIndexOf(' ')]), fields, content));
            rest = rest[(end + delimiter.Length)..];
        }

        return operations;
    }

    /// <summary>The response: one part for each operation, or only one for the operation that failed.</summary>
    public static HttpResponseMessage Write(IEnumerable<TableResponse> responses)
    {
        var text = new StringBuilder("--batchresponse_0\r\nContent-Type: multipart/mixed; boundary=changesetresponse_0\r\n\r\n");
        foreach (var response in responses)
        {
            text.Append("--changesetresponse_0\r\nContent-Type: application/http\r\nContent-Transfer-Encoding: binary\r\n\r\n")
                .Append(CultureInfo.InvariantCulture, $"HTTP/1.1 {response.Status} {(HttpStatusCode)response.Status}\r\n")
                .Append("DataServiceVersion: 3.0;\r\n")
                .Append(response.ETag is null ? "" : $"ETag: {response.ETag}\r\n")
                .Append(response.Body.IsEmpty ? "" : $"Content-Type: {TableResponse.JsonType}\r\n")
                .Append(CultureInfo.InvariantCulture, $"\r\n{Encoding.UTF8.GetString(response.Body.Span)}\r\n");
        }

        var content = new ByteArrayContent(Encoding.UTF8.GetBytes($"{text}--changesetresponse_0--\r\n--batchresponse_0--\r\n"));
        content.Headers.TryAddWithoutValidation("Content-Type", "multipart/mixed; boundary=batchresponse_0");
        return new HttpResponseMessage(HttpStatusCode.Accepted) { Content = content };
    }

    private static (string[] Lines, ReadOnlyMemory<byte> Body) Split(ReadOnlyMemory<byte> message)
    {
        var end = message.Span.IndexOf(EmptyLine);
        var (head, body) = end < 0 ? (message, ReadOnlyMemory<byte>.Empty) : (message[..end], message[(end + EmptyLine.Length)..]);
        return (Encoding.UTF8.GetString(head.Span).Split("\r\n", StringSplitOptions.RemoveEmptyEntries), body);
    }
}
