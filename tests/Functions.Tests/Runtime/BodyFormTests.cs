using System.IO.Compression;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Bodies;
using Microsoft.AspNetCore.Http;

namespace Baton.Functions.Tests.Runtime;

/// <summary>The forms in which a body may come, and how much of one is read.</summary>
public sealed class BodyFormTests
{
    private const string Text = """{"to":"n2"}""";

    [Fact]
    public async Task A_body_is_taken_packed_with_a_mark_and_in_another_charset()
    {
        var sent = new[]
        {
            Request(Encoding.UTF8.GetBytes(Text)),
            Request([.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(Text)]),
            Request(Encoding.Unicode.GetBytes(Text), "application/json; charset=utf-16"),
            Request(Packed(Encoding.UTF8.GetBytes(Text)), encoding: "gzip"),
        };

        foreach (var request in sent)
        {
            Assert.Equal("n2", (await RequestBody.ReadAsync<MoveChannelRequest>(request, 1_000)).To);
        }
    }

    [Fact]
    public async Task What_a_packed_body_holds_counts_against_the_limit()
    {
        var body = Packed(Encoding.UTF8.GetBytes(Text + new string(' ', 1_000_000)));

        var refusal = await Assert.ThrowsAsync<ApiException>(
            () => RequestBody.ReadAsync<MoveChannelRequest>(Request(body, encoding: "gzip"), 16 * 1024));

        Assert.True(body.Length < 16 * 1024);
        Assert.Equal(ApiErrorCode.PayloadTooLarge, refusal.Error.Code);
    }

    [Fact]
    public async Task A_body_that_is_packed_in_name_only_is_refused_in_words()
    {
        var refusal = await Assert.ThrowsAsync<ApiException>(
            () => RequestBody.ReadAsync<MoveChannelRequest>(Request(Encoding.UTF8.GetBytes(Text), encoding: "gzip"), 1_000));

        Assert.Equal(ApiErrorCode.InvalidArgument, refusal.Error.Code);
        Assert.Contains("gzip", refusal.Error.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_that_is_announced_as_too_long_is_refused_before_it_is_read()
    {
        var request = Request(new byte[1_001]);

        var refusal = await Assert.ThrowsAsync<ApiException>(() => RequestBody.ReadAsync<MoveChannelRequest>(request, 1_000));

        Assert.Equal((ApiErrorCode.PayloadTooLarge, 0), (refusal.Error.Code, request.Body.Position));
    }

    [Fact]
    public async Task A_body_may_fill_its_limit_and_the_error_for_one_more_byte_names_it()
    {
        Assert.Equal("n2", (await ReadAsync(1_000)).To);
        var refusal = await Assert.ThrowsAsync<ApiException>(() => ReadAsync(1_001));

        Assert.Equal(Caps.ControlBodyBytes with { Max = 1_000 }, refusal.Error.Limit);

        static Task<MoveChannelRequest> ReadAsync(int bytes) =>
            RequestBody.ReadAsync<MoveChannelRequest>(Request(Encoding.UTF8.GetBytes(Text.PadRight(bytes))), 1_000);
    }

    private static HttpRequest Request(byte[] body, string type = "application/json", string? encoding = null)
    {
        var request = new DefaultHttpContext().Request;
        (request.Body, request.ContentLength, request.ContentType) = (new MemoryStream(body), body.Length, type);
        request.Headers.ContentEncoding = encoding;
        return request;
    }

    private static byte[] Packed(byte[] body)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal))
        {
            gzip.Write(body);
        }

        return packed.ToArray();
    }
}
