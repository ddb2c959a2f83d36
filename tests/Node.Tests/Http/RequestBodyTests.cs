using System.IO.Compression;
using System.IO.Pipelines;
using System.Text;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Node.Http.ChannelApi;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Http;

/// <summary>Bodies as clients send them: what is taken, and as what it is passed on.</summary>
public sealed class RequestBodyTests
{
    private const string Json = """{"messages":[{"payload":"aGVsbG8=","key":"é€"}]}""";

    private readonly BodyBudget _budget = new(BodyLimits.BodyBytes, "Node:MaxRequestBytesInFlight", TestMachine.Time);

    [Theory]
    [InlineData("application/json", "utf-8", false, false)]
    [InlineData("application/json", "utf-8", true, false)]
    [InlineData("application/json", "utf-8", true, true)]
    [InlineData("application/json; charset=utf8", "utf-8", false, false)]
    [InlineData("application/json; charset=no-such", "utf-8", false, false)]
    [InlineData("application/json; charset=\"UTF-8\"", "utf-8", false, true)]
    [InlineData("text/json", "utf-8", false, false)]
    [InlineData("application/vnd.app+json", "utf-8", false, true)]
    [InlineData("application/json", "utf-16", true, false)]
    [InlineData("application/json; charset=utf-8", "utf-16", true, false)]
    [InlineData("application/json; charset=iso-8859-1", "utf-8", true, false)]
    [InlineData("application/json; charset=iso-8859-1", "utf-8", false, false)]
    [InlineData("application/json", "utf-16BE", true, true)]
    [InlineData("application/json; charset=utf-16", "utf-16BE", true, false)]
    [InlineData("application/json; charset=\"utf-16BE\"", "utf-16BE", false, false)]
    [InlineData("application/json; charset=utf-16", "utf-16", false, true)]
    public async Task JSON_is_taken_in_every_form_and_passed_on_in_one(string type, string encoding, bool mark, bool packed)
    {
        var text = Encoding.GetEncoding(encoding);
        byte[] body = [.. mark ? text.GetPreamble() : [], .. text.GetBytes(Json)];
        var request = Request(type, packed ? await PackedAsync(body) : body, packed ? "gzip" : null);

        var read = await RequestBody.ReadAsync(request);

        Assert.Equal(Json, Encoding.UTF8.GetString(read.Span));
        Assert.Equal("application/json", request.ContentType);
        Assert.Equal("é€", Assert.Single(AppendBody.Parse(request, read).Messages).Key);
    }

    [Fact]
    public async Task Text_in_an_older_charset_is_taken_by_its_name()
    {
        var request = Request("application/json; charset=iso-8859-1", Encoding.Latin1.GetBytes("""{"key":"é"}"""));
        Assert.Equal("""{"key":"é"}""", Encoding.UTF8.GetString((await RequestBody.ReadAsync(request)).Span));
    }

    // Windows PowerShell 5.1 sends a string as Latin-1, and names no charset.
    [Theory]
    [InlineData("application/json", "latin1", "é")]
    [InlineData("application/json; charset=no-such", "latin1", "é")]
    [InlineData("application/json; charset=utf-7", "latin1", "é")]
    [InlineData("application/json", "utf-16", "e")]
    [InlineData("application/json", "utf-16BE", "e")]
    public async Task An_encoding_that_is_not_named_is_not_guessed(string type, string encoding, string key)
    {
        var request = Request(type, Encoding.GetEncoding(encoding).GetBytes(Json.Replace("é€", key, StringComparison.Ordinal)));

        var refused = await Assert.ThrowsAsync<ApiException>(async () => AppendBody.Parse(request, await RequestBody.ReadAsync(request)));

        Assert.Contains("send UTF-8, or name its charset", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_bytes_after_a_byte_order_mark_are_not_replaced()
    {
        byte[] halfOfAPair = [0xFF, 0xFE, (byte)'"', 0, 0, 0xD8, (byte)'"', 0];

        var refused = await Assert.ThrowsAsync<ApiException>(() => RequestBody.ReadAsync(Request("application/json", halfOfAPair)));

        Assert.Contains("not valid utf-16", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("application/json; charset=us-ascii", null, "not valid us-ascii")]
    [InlineData("application/json; charset=utf-16", null, "not valid utf-16")]
    [InlineData("application/json", "br", "Content-Encoding is not supported")]
    [InlineData("application/json", "gzip", "not valid gzip")]
    public async Task What_cannot_be_made_text_of_is_refused_with_the_header_that_is_wrong(string type, string? packing, string words)
    {
        var refused = await Assert.ThrowsAsync<ApiException>(() => RequestBody.ReadAsync(Request(type, [(byte)'{', 0xFF, 0xFF], packing)));
        Assert.Equal(ApiErrorCode.InvalidArgument, refused.Error.Code);
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
        Assert.Equal(0, _budget.TakenBytes);
    }

    [Fact]
    public async Task What_is_no_JSON_is_passed_on_as_it_came()
    {
        byte[] body = [0xFF, 0xFE, 0, 1];
        var request = Request("application/x-baton-frames; v=1", await PackedAsync(body), "gzip");
        Assert.Equal(body, (await RequestBody.ReadAsync(request)).ToArray());
        Assert.Equal("application/x-baton-frames; v=1", request.ContentType);
    }

    [Theory]
    [InlineData(BodyLimits.BodyBytes, true)]
    [InlineData(BodyLimits.BodyBytes + 1, false)]
    public async Task What_was_packed_counts_as_it_is_unpacked(int length, bool fits)
    {
        var request = Request("application/x-baton-frames", await PackedAsync(new byte[length]), "gzip");
        if (fits)
        {
            Assert.Equal(length, (await RequestBody.ReadAsync(request)).Length);
            return;
        }

        var refused = await Assert.ThrowsAsync<ApiException>(() => RequestBody.ReadAsync(request));
        Assert.Equal(ApiErrorCode.PayloadTooLarge, refused.Error.Code);
        Assert.Equal(0, _budget.TakenBytes);
    }

    [Fact]
    public async Task A_body_takes_the_room_that_what_has_come_of_it_needs_and_not_what_it_announces()
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        var request = Request("application/x-baton-frames", pipe.Reader.AsStream(), BodyLimits.BodyBytes);
        var reading = RequestBody.ReadAsync(request);
        Assert.Equal(BodyLimits.SmallBytes, _budget.TakenBytes);

        await pipe.Writer.WriteAsync(new byte[BodyLimits.SmallBytes + 1]);
        await Eventually.HoldsAsync(() => _budget.TakenBytes == 2 * BodyLimits.SmallBytes, "it has room for twice as much");

        await pipe.Writer.WriteAsync(new byte[BodyLimits.BodyBytes - BodyLimits.SmallBytes - 1]);
        Assert.Equal(BodyLimits.BodyBytes, (await reading).Length);
        Assert.Equal(BodyLimits.BodyBytes, _budget.TakenBytes);
    }

    private static async Task<byte[]> PackedAsync(byte[] body)
    {
        using var packed = new MemoryStream();
        await using (var packing = new GZipStream(packed, CompressionLevel.Fastest))
        {
            await packing.WriteAsync(body);
        }

        return packed.ToArray();
    }

    private HttpRequest Request(string type, byte[] body, string? packing = null)
    {
        var request = Request(type, new MemoryStream(body), body.Length);
        request.Headers.ContentEncoding = packing;
        return request;
    }

    private HttpRequest Request(string type, Stream body, int length)
    {
        var context = new DefaultHttpContext { RequestServices = new ServiceCollection().AddSingleton(_budget).BuildServiceProvider() };
        (context.Request.ContentType, context.Request.ContentLength, context.Request.Body) = (type, length, body);
        return context.Request;
    }
}
