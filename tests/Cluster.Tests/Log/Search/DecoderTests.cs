using Baton.Core.Runtime.Text;
using Baton.Gateway.Log.Schemas;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Baton.Cluster.Tests.Log.Search;

/// <summary>Unusual and hostile values and schemas. Single quotes stand for double ones.</summary>
public sealed class DecoderTests
{
    private const string Events = "[{'type':'record','name':'shop.Shipped','fields':[{'name':'id','type':'int'}]},"
        + "{'type':'record','name':'shop.Cancelled','fields':[{'name':'id','type':'int'}]}]";

    private const string Shop = """
        syntax = 'proto3';
        package shop;
        import 'google/type/money.proto';
        option java_package = 'com.shop';
        message Shipped { int64 id = 1 [(confluent.field_meta) = { tags: ['PII'], doc: 'a } b' }]; }
        message Cancelled { int64 id = 1; } // message Commented {
        message Order {
          map<int32, State> states = 1;
          message Line { State state = 1; bool gift = 2; optional State next = 3; string note = 4; repeated State past = 5; }
          oneof payment { State method = 2; string card = 3; }
          google.type.Money total = 4;
          google.protobuf.Any detail = 5;
          other.Missing missing = 6;
          repeated TagsEntry tags = 7;
          message TagsEntry { option map_entry = true; string key = 1; string value = 2; }
          google.type.DayOfWeek day = 8 [deprecated = true];
        }
        enum State { NEW = 0; PAID = 1; }
        """;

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
    [InlineData("'string'", "02ff", "not UTF-8")]
    [InlineData("'int'", "0202", "bytes are left")]
    [InlineData("'double'", "02", "reading it as avro failed")]
    [InlineData("{'type':'missing'}", "", "schema cannot be used")]
    public void Bad_Avro_gives_the_bytes_and_a_reason(string schema, string hex, string reason) => AssertFails("AVRO", schema, hex, reason);

    [Fact, Tier(Tier.Nightly)]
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

    [Theory]
    [InlineData(Events, "0002", "shop.Shipped", "{'id':1}")]
    [InlineData(Events, "0202", "shop.Cancelled", "{'id':1}")]
    [InlineData("{'type':'array','items':" + Events + "}", "02020200", null, "[{'@type':'shop.Cancelled','id':1}]")]
    [InlineData("{'type':'record','name':'r','fields':[{'name':'next','type':['null','r']}]}", "0200", "r", "{'next':{'next':null}}")]
    public void Avro_names_a_values_type_and_the_branch_of_a_union_of_records(string schema, string hex, string? type, string text) =>
        AssertShows("AVRO", schema, hex, type, text);

    [Theory]
    [InlineData("000801", "shop.Shipped", "{'id':1}")]
    [InlineData("02020801", "shop.Cancelled", "{'id':1}")]
    [InlineData("0b0a0943616e63656c6c65640801", "shop.Cancelled", "{'id':1}")]
    public void Protobuf_names_the_type_that_Confluents_index_or_Apicurios_name_selects(string hex, string type, string text) =>
        AssertShows("PROTOBUF", Shop, hex, type, text);

    [Theory]
    [InlineData("", "{'state':'NEW','gift':false}")]
    [InlineData("08011800", "{'state':'PAID','gift':false,'next':'NEW'}")]
    public void Protobuf_shows_the_zeros_that_a_producer_does_not_send(string hex, string text) =>
        AssertShows("PROTOBUF", Shop, $"040400{hex}", "shop.Order.Line", text);

    [Theory]
    [InlineData("reserved 2 to 3, 4, 'old';")]
    [InlineData("extensions 2 to 3, 10 to max;")]
    public void A_list_of_ranges_does_not_keep_a_proto_file_from_being_used(string ranges) =>
        AssertShows("PROTOBUF", $"message M {{\n  {ranges}\n  optional bool b = 1;\n}}", "000801", "M", "{'b':true}");

    [Fact]
    public void Proto2_has_extensions_and_no_implicit_zeros() => AssertShows(
        "PROTOBUF",
        "package a; message M { optional bool b = 1; extensions 2 to 9; } extend M { optional sint32 more = 2; }",
        "001003",
        "a.M",
        "{'[a.more]':-2}");

    [Theory]
    [InlineData("22070a03455552100c", "'total':{'currency_code':'EUR','units':12,'nanos':0}")]
    [InlineData("0a04080710010a020807", "'states':{'7':'NEW'}")]
    [InlineData("3a060a0161120162", "'tags':{'a':'b'}")]
    [InlineData("10011a0161", "'card':'a'")]
    [InlineData("2a140a0e742f73686f702e5368697070656412020807", "'detail':{'type_url':'t/shop.Shipped','value':{'id':7}}")]
    [InlineData("2a120a03742f78120b0a0161120608e724120162", "'detail':{'type_url':'t/x','value':{'1':'a','2':{'1':4711,'2':'b'}}}")]
    public void Protobuf_shows_built_in_types_maps_the_last_member_of_a_oneof_and_the_content_of_an_Any(string hex, string member) =>
        AssertShows("PROTOBUF", Shop, $"0204{hex}", "shop.Order", $"{{{member},'day':'DAY_OF_WEEK_UNSPECIFIED'}}");

    [Fact]
    public void A_map_that_Karapace_describes_as_one_field_keeps_all_its_entries()
    {
        var field = new FieldDescriptorProto { Name = "counts", Number = 1, TypeName = "map<string, sint32>" };
        var file = new FileDescriptorProto { MessageType = { new DescriptorProto { Name = "M", Field = { field } } } };

        AssertShows("PROTOBUF", file.ToByteString().ToBase64(), "000a050a016110030a050a01621004", "M", "{'counts':{'a':-2,'b':2}}");
    }

    [Theory]
    [InlineData("020432020801", "lacks the type other.Missing")]
    [InlineData("02041a01ff", "not UTF-8")]
    [InlineData("02040a030a0161", "another type")]
    [InlineData("040404", "message index")]
    public void Protobuf_that_would_be_shown_wrongly_gives_the_bytes_and_a_reason(string hex, string reason) =>
        AssertFails("PROTOBUF", Shop, hex, reason);

    [Theory, Tier(Tier.Nightly)]
    [InlineData("message M { int32 = ", 1, "line 1")]
    [ExtraData("message M { ", 4_999, "schema cannot be used")]
    [InlineData("message M { ", 80_000, "too many declarations")]
    public void A_bad_proto_file_gives_a_reason(string text, int times, string reason) =>
        AssertFails("PROTOBUF", string.Concat(Enumerable.Repeat(text, times)), "00", reason);

    [Fact]
    public void Json_loses_its_spaces_and_escapes_and_keeps_its_numbers() => Assert.Equal(
        """{"a":["ë😀\"",1.10]}""", Decode("JSON", "", Convert.ToHexString("""{"a": ["\u00eb\ud83d\ude00\"", 1.10]}"""u8)).Text);

    private static PayloadText Decode(string type, string schema, string hex) =>
        RegisteredSchema.Parse(type, [schema.Replace('\'', '"')]).Decode(Convert.FromHexString($"0000000001{hex}"), int.MaxValue);

    private static void AssertShows(string format, string schema, string hex, string? type, string text)
    {
        var shown = Decode(format, schema, hex);
        Assert.Equal((null, type, text.Replace('\'', '"')), (shown.Reason, shown.TypeName, shown.Text));
    }

    private static void AssertFails(string type, string schema, string hex, string reason)
    {
        var text = Decode(type, schema, hex);
        Assert.Contains(reason, text.Reason, StringComparison.Ordinal);
        Assert.Equal($"0x0000000001{hex}", text.Text);
    }
}
