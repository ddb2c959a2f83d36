using System.Buffers;
using System.Net;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Baton.TestLibrary;

/// <summary>The table service's response to a request, or to an operation in a transaction.</summary>
internal sealed record TableResponse(int Status)
{
    public const string JsonType = "application/json;odata=minimalmetadata;streaming=true;charset=utf-8";

    private static readonly JsonWriterOptions Writing = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public string? ETag { get; init; }

    public ReadOnlyMemory<byte> Body { get; init; }

    public (string Code, string Message)? Failure { get; private init; }

    public static TableResponse Json(int status, Action<Utf8JsonWriter> write)
    {
        var body = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(body, Writing))
        {
            write(json);
        }

        return new TableResponse(status) { Body = body.WrittenMemory };
    }

    public static TableResponse Error(int status, string code, string message)
    {
        var text = JsonEncodedText.Encode(message);
        var body = $$$"""{"odata.error":{"code":"{{{code}}}","message":{"lang":"en-US","value":"{{{text}}}"} } }""";
        return new TableResponse(status) { Body = System.Text.Encoding.UTF8.GetBytes(body), Failure = (code, message) };
    }

    public HttpResponseMessage ToHttp()
    {
        var response = new HttpResponseMessage((HttpStatusCode)Status);
        if (ETag is not null)
        {
            response.Headers.TryAddWithoutValidation("ETag", ETag);
        }

        if (!Body.IsEmpty)
        {
            response.Content = new ReadOnlyMemoryContent(Body);
            response.Content.Headers.TryAddWithoutValidation("Content-Type", JsonType);
        }

        return response;
    }
}
