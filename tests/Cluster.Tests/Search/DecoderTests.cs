using Baton.Core.Api;
using Baton.Gateway.Schemas;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Baton.Cluster.Tests.Search;

/// <summary>Unusual and hostile values and schemas. Single quotes stand for double ones.</summary>
public sealed class DecoderTests
{
    /// <summary>Its type name is relative and its kind unset, as a registry may have them.</summary>
    private static readonly string Tree = new FileDescriptorProto
    {
        Package = "a.b",
        MessageType =
        {
            new DescriptorProto { Name = "Tree", Field = { new FieldDescriptorProto { Name = "child", Number = 1, TypeName = "Tree" } } },
        },
    }.ToByteString().ToBase64();

    [Theory]
    [InlineData("{'type':'fixed','name':'d','size':2,'logicalType':'decimal','precision':4,'scale':1}", "1267", "471.1")]
    [InlineData("{'type':'string','logicalType':'date'}", "0261", "'a'")]
    [InlineData("{'type':'long','logicalType':'timestamp-nanos'}", "01", "'1969-12-31T23:59:59.999999999Z'")]
    [InlineData("{'type':'long','logicalType':'timestamp-millis'}", "feffffffffffffffff01", "9223372036854775807")]
    [InlineData("['null',{'type':'int','logicalType':'time-millis'}]", "0202", "'00:00:00.001'")]
    [InlineData("{'type':'array','items':'int'}", "0304020400", "[1,2]")]
    [InlineData("'bytes'", "ff01", "'0xff01'")]
    public void Avro_is_readable(string schema, string hex, string text) =>
        Assert.Equal(text.Replace('\'', '"'), Decode("AVRO", schema, hex).Text);

    [Theory]
    [InlineData("'string'", "feffffff0f", "more bytes than it has")]
    [InlineData("{'type':'fixed','name':'f','size':2000000000}", "00", "more bytes than it has")]
    [InlineData("{'type':'array','items':'null'}", "feffffffffffffff7f00", "too much text")]
    [InlineData("{'type':'array','items':{'type':'record','name':'e','fields':[]}}", "feffffff7f00", "too much text")]
    [InlineData("{'type':'record','name':'r','fields':[{'name':'r','type':'r'}]}", "", "64 deep")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':2000000000,'scale':2000000000}", "0201", "too many digits")]
    [InlineData("['null','int']", "08", "no such branch")]
    [InlineData("'int'", "0202", "bytes are left")]
    [InlineData("'double'", "02", "reading it as avro failed")]
    [InlineData("{'type':'missing'}", "", "schema cannot be used")]
    public void Bad_Avro_gives_the_bytes_and_a_reason(string schema, string hex, string reason) => AssertFails("AVRO", schema, hex, reason);

    [Fact]
    public void A_schema_that_doubles_at_each_level_is_stopped()
    {
        var records = Enumerable.Range(1, 5_000).Select(level =>
            $"{{'type':'record','name':'r{level}','fields':[{{'name':'a','type':'r{level - 1}'}},{{'name':'b','type':'r{level - 1}'}}]}}");
        var union = $"{{'type':'record','name':'r0','fields':[]}},{string.Join(',', records)}";

        AssertFails("AVRO", $"[{union}]", "64", "too much text");
        AssertFails("AVRO", $"[{union},'r5000']", "64", "schema cannot be used");
    }

    [Fact]
    public void A_namespace_that_would_multiply_in_memory_is_rejected() =>
        AssertFails("AVRO", $"{{'type':'record','name':'r','namespace':'{new string('n', 1_000)}','fields':[]}}", "", "too long");

    [Fact]
    public void Deep_nesting_is_stopped()
    {
        var nested = ByteString.Empty;
        for (var level = 0; level < 200; level++)
        {
            nested = new Google.Protobuf.WellKnownTypes.BytesValue { Value = nested.IsEmpty ? ByteString.CopyFrom(16, 1) : nested }
                .ToByteString();
        }

        AssertFails("PROTOBUF", Tree, $"00{Convert.ToHexStringLower(nested.Span)}", "64 deep");
        AssertFails("JSON", "", string.Concat(Enumerable.Repeat("5b", 100_000)), "depth");
        AssertFails("AVRO", new string('[', 100_000), "", "depth");
    }

    [Theory]
    [InlineData("000affffffff07", "ended unexpectedly")]
    [InlineData("feffffff0f0000", "message index")]
    [InlineData("000801", "another type")]
    [InlineData("001313131313", "group")]
    public void Bad_Protobuf_gives_the_bytes_and_a_reason(string hex, string reason) => AssertFails("PROTOBUF", Tree, hex, reason);

    [Fact]
    public void Protobuf_merges_the_parts_of_a_message_and_numbers_unknown_fields() =>
        Assert.Equal("""{"child":{"2":7,"3":"a"}}""", Decode("PROTOBUF", Tree, "000a0210070a031a0161").Text);

    [Fact]
    public void Json_loses_its_spaces_and_escapes_and_keeps_its_numbers() => Assert.Equal(
        """{"a":["ë😀\"",1.10]}""", Decode("JSON", "", Convert.ToHexString("""{"a": ["\u00eb\ud83d\ude00\"", 1.10]}"""u8)).Text);

    private static PayloadText Decode(string type, string schema, string hex) =>
        RegisteredSchema.Parse(type, [schema.Replace('\'', '"')]).Decode(Convert.FromHexString($"0000000001{hex}"), int.MaxValue);

    private static void AssertFails(string type, string schema, string hex, string reason)
    {
        var text = Decode(type, schema, hex);
        Assert.Contains(reason, text.Reason, StringComparison.Ordinal);
        Assert.Equal($"0x0000000001{hex}", text.Text);
    }
}
