using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Tests.Runtime;

/// <summary>What callers are told of a body that cannot be taken.</summary>
public sealed class RequestJsonTests
{
    [Theory]
    [InlineData("", "The request needs a JSON body, and this one is empty.")]
    [InlineData(" \r\n", "The request needs a JSON body, and this one is empty.")]
    [InlineData("null", "The body must be a JSON object, not null.")]
    [InlineData("[]", "The body must be an object, and is a list.")]
    [InlineData("\"text\"", "The body must be an object, and is \"text\".")]
    [InlineData("{}", "'messages' is missing.")]
    [InlineData("""{"messages":null}""", "'messages' must be a list, and is null.")]
    [InlineData("""{"messages":{"payload":"YQ=="}}""", "'messages' must be a list, and is an object.")]
    [InlineData("""{"messages":["YQ=="]}""", "'messages[0]' must be an object, and is \"YQ==\".")]
    [InlineData("""{"messages":[],"messages":[]}""", "'messages' appears twice.")]
    [InlineData("""{"message":[]}""", "'message' is not a known field; the fields are messages, producer.")]
    [InlineData("""{"messages":[{"payload":"YQ=="},{"payload":"hello world"}]}""", "'messages[1].payload' must be base64, and is \"hello world\".")]
    [InlineData(
        """{"messages":[{"payload":"YQ==","text":1}]}""",
        "'messages[0].text' is not a known field; the fields are payload, vchannel, key.")]
    [InlineData("""{"messages":[{"payload":"YQ==","key":7}]}""", "'messages[0].key' must be a string, and is 7.")]
    [InlineData("""{"messages":[{"payload":"YQ==","key":"\ud800"}]}""", """'messages[0].key' must be valid Unicode, and is "\ud800".""")]
    [InlineData("""{"messages":[],"producer":{"sequence":1}}""", "'producer.id' is missing.")]
    [InlineData("""{"messages":[],"producer":{"id":"p","sequence":"1"}}""", "'producer.sequence' must be a whole number below 2^63, and is \"1\".")]
    [InlineData("""{"messages":[],"producer":{"id":"p","\ud800":1}}""", "The body has a member whose name is not valid Unicode.")]
    public void An_append_that_is_wrong_is_told_which_member_and_why(string body, string detail) =>
        Assert.Equal(detail, Refusal<AppendRequest>(body));

    [Theory]
    [InlineData("""{"messages":[}""", "The body is not valid JSON at line 1, byte 14: ")]
    [InlineData("{\n  \"messages\": [", "The body is not valid JSON at line 2, byte ")]
    [InlineData("""{"messages":[]} and more""", "The body is not valid JSON at line 1, byte 17: ")]
    public void What_is_no_JSON_is_told_where(string body, string beginning)
    {
        var detail = Refusal<AppendRequest>(body);
        Assert.StartsWith(beginning, detail, StringComparison.Ordinal);
        Assert.DoesNotContain("LineNumber", detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_that_there_is_not_is_told_which_there_are()
    {
        var detail = Refusal<MetadataCommandsRequest>("""{"commands":[{"name":"t","type":"CreateTopik"}]}""");
        Assert.StartsWith("'commands[0].type' must be one of CreateTopic, DeleteTopic, ", detail, StringComparison.Ordinal);
        Assert.EndsWith(", and is \"CreateTopik\".", detail, StringComparison.Ordinal);
        Assert.Equal("'commands[0].type' is missing.", Refusal<MetadataCommandsRequest>("""{"commands":[{"name":"t"}]}"""));
    }

    [Fact]
    public void Settings_of_a_topic_are_told_by_their_names()
    {
        Assert.Equal(
            "'commands[0].config.a' appears twice.",
            Refusal<MetadataCommandsRequest>("""{"commands":[{"type":"CreateTopic","name":"t","config":{"a":"1","a":"2"}}]}"""));
        Assert.Equal(
            "'commands[0].config.a' must be a string, and is 1.",
            Refusal<MetadataCommandsRequest>("""{"commands":[{"type":"CreateTopic","name":"t","config":{"a":1}}]}"""));
    }

    [Fact]
    public void Bytes_that_are_no_text_are_told_for_what_they_are()
    {
        Assert.StartsWith("The body is gzip-compressed", Refusal<AppendRequest>([0x1F, 0x8B, 8, 0]), StringComparison.Ordinal);
        Assert.StartsWith(
            "The body is not UTF-8",
            Refusal<AppendRequest>(Encoding.Latin1.GetBytes("""{"messages":[{"key":"é"}]}""")),
            StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate)]
    public void Whatever_was_sent_comes_back_cut_short()
    {
        var name = new string('n', 8_000_000);
        Assert.InRange(Refusal<AppendRequest>($$"""{"{{name}}":1}""").Length, 1, 200);
        Assert.InRange(Refusal<AppendRequest>($$"""{"messages":"{{name}}"}""").Length, 1, 200);
    }

    private static string Refusal<T>(string body)
        where T : IRequestBody => Refusal<T>(Encoding.UTF8.GetBytes(body));

    private static string Refusal<T>(byte[] body)
        where T : IRequestBody
    {
        var refused = Assert.Throws<ApiException>(() => RequestJson.Parse<T>(body));
        Assert.Equal(ApiErrorCode.InvalidArgument, refused.Error.Code);
        return refused.Error.Detail;
    }
}
