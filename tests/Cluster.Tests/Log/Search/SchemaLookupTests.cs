using System.Text;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Baton.Cluster.Tests.Log.Search;

/// <summary>Which schema decodes a message of the topic <c>t</c>, or why none does.</summary>
public sealed class SchemaLookupTests
{
    private const string Seven = "00000000010e", AzureId = "0f3c9a1e5b7d4c2a8e6f1b3d5a7c9e0f";

    [Theory, Tier(Tier.Nightly)]
    [InlineData(RegistryKind.Confluent)]
    [InlineData(RegistryKind.OlderConfluent)]
    public Task An_id_and_its_references_are_read_in_the_context_that_has_the_topics_subject(RegistryKind kind) => RunAsync(
        new(
            kind,
            Record(1, "other-value", "Other"),
            Record(2, "line", "Line", "wrong"),
            new(1, ":.prod:t-value", "['Line']", null, "line"),
            Record(2, ":.prod:line", "Line") with { IsDeleted = true },
            Record(1, ":.test:t-key", "Key")),
        async s =>
        {
            var text = await ShowAsync(s, new NewMessage(Convert.FromHexString("0000000001000e"), Convert.FromHexString(Seven)));

            Assert.Equal(("Line", """{"n":7}"""), (text.Value.TypeName, text.Value.Text));
            Assert.Equal("Key", text.Key.TypeName);
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(RegistryKind.Confluent, "t-value", ":.test:other-value", "First")]
    [InlineData(RegistryKind.OlderConfluent, "t-value", ":.test:other-value", "First")]
    [ExtraData(RegistryKind.Confluent, "t-value", ":.test:t-value", null)]
    [InlineData(RegistryKind.OlderConfluent, ":.prod:t-value", ":.test:t-value", null)]
    [InlineData(RegistryKind.Confluent, "First", ":.test:Second", null)]
    [InlineData(RegistryKind.OlderConfluent, "First", ":.test:Second", null)]
    public Task An_id_that_two_contexts_could_mean_is_not_decoded(RegistryKind kind, string first, string second, string? type) => RunAsync(
        new(kind, Record(1, first, "First"), Record(1, second, "Second")),
        async s =>
        {
            var value = await ShowAsync(s, Seven);

            Assert.Equal(type, value.TypeName);
            Assert.Equal(type is null, value.Reason?.StartsWith("several contexts", StringComparison.Ordinal) == true);
        });

    [Fact]
    public Task An_address_that_names_a_context_decides() => RunAsync(
        new(RegistryKind.Confluent, Record(1, "t-value", "First"), Record(1, ":.test:Second", "Second")),
        async s => Assert.Equal("Second", (await ShowAsync(s, Seven)).TypeName),
        "/contexts/.test");

    [Fact]
    public Task A_subject_that_is_named_after_its_record_is_found_if_no_other_context_has_another_schema_with_its_id() => RunAsync(
        new(RegistryKind.Confluent, Record(1, "First", "First"), Record(1, ":.copy:First", "First"), Record(2, ":.test:x", "Second")),
        async s => Assert.Equal("First", (await ShowAsync(s, Seven)).TypeName));

    [Fact, Tier(Tier.Nightly)]
    public Task A_reference_is_not_taken_from_another_context() => RunAsync(
        new(RegistryKind.Confluent, new(1, "t-value", "'Line'", null, "line"), Record(2, ":.test:line", "Line")),
        async s => Assert.Contains("only another context", (await ShowAsync(s, Seven)).Reason, StringComparison.Ordinal));

    [Fact]
    public Task Eight_bytes_have_a_schema_id_only_if_that_schema_decodes_them() => RunAsync(
        new(RegistryKind.Confluent, Record(1, "t-value", "First")),
        async s =>
        {
            Assert.Equal("""{"n":20000}""", (await ShowAsync(s, "0000000001c0b802")).Text);
            await s.Cluster.ExpectAsync("topics tail t", 0, "(value: schema id 1)");
            Assert.Equal(new PayloadText("hex", "0x000001a2e0000007"), await ShowAsync(s, "000001a2e0000007"));
        });

    [Fact]
    public Task An_encrypted_payload_is_not_decoded() => RunAsync(
        new(RegistryKind.Confluent, Record(1, "t-value", "First") with { IsEncrypted = true }),
        async s => Assert.Contains("encrypts", (await ShowAsync(s, Seven)).Reason, StringComparison.Ordinal));

    [Theory]
    [InlineData(RegistryKind.Karapace)]
    [InlineData(RegistryKind.Apicurio)]
    public Task Protobuf_is_decoded_from_its_text_if_the_registry_has_no_usable_descriptor(RegistryKind kind)
    {
        var descriptor = new FileDescriptorProto { Name = new string('n', 200) }.ToByteArray();
        Registration order = new(
            1, "t-value", "syntax = 'proto3'; package shop; import 'a/line.proto'; message Order { map<string, Line> lines = 1; }",
            "PROTOBUF", "a/line.proto");
        Registration line = new(2, "a/line.proto", "syntax = 'proto3'; package shop; message Line { sint32 count = 1; }", "PROTOBUF");
        return RunAsync(new(kind, order with { Descriptor = descriptor }, line with { Descriptor = descriptor }), async s =>
        {
            var value = await ShowAsync(s, "0000000001000a070a016112020803");

            Assert.Equal(("shop.Order", """{"lines":{"a":{"count":-2}}}"""), (value.TypeName, value.Text));
        });
    }

    [Fact]
    public Task A_schema_id_in_a_header_is_reported_even_if_the_data_looks_like_the_wire_format() => RunAsync(
        new(RegistryKind.Confluent, Record(1, "t-value", "First")),
        async s =>
        {
            (MessageHeader Header, int? Id, string Reason)[] cases =
            [
                (new("content-type", Encoding.UTF8.GetBytes($"avro/binary+{AzureId}")), null, "Azure Schema Registry"),
                (new("Content-Type", Encoding.UTF8.GetBytes($"application/json+{AzureId}")), null, "Azure Schema Registry"),
                (new("__value_schema_id", [1, .. Convert.FromHexString(AzureId)]), null, "'__value_schema_id'"),
                (new("__value_schema_id", [0, 0, 0, 0, 9, 0]), 9, "'__value_schema_id'"),
                (new("apicurio.value.globalId", [0, 0, 0, 0, 0, 0, 0, 9]), 9, "'apicurio.value.globalId'"),
                (new("value.schemaId", "9"u8.ToArray()), 9, "'value.schemaId'"),
            ];
            foreach (var (header, id, reason) in cases)
            {
                var text = await ShowAsync(s, new NewMessage(Convert.FromHexString(Seven), "k"u8.ToArray(), [header]));

                Assert.Equal(($"0x{Seven}", id, null), (text.Value.Text, text.Value.SchemaId, text.Value.DecodedText()));
                Assert.Contains(reason, text.Value.Reason, StringComparison.Ordinal);
                Assert.Null(text.Key.Reason);
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Other_headers_do_not_keep_a_value_from_being_decoded() => RunAsync(
        new(RegistryKind.Confluent, Record(1, "t-value", "First")),
        async s =>
        {
            MessageHeader[] headers =
            [
                new("content-type", "application/cloudevents+json"u8.ToArray()), new("schema-id", "1"u8.ToArray()),
                new("x-schema-id", "order-v1"u8.ToArray()), new("__key_schema_id", [0, 0, 0, 0, 9]), new("__value_schema_id"),
            ];

            var text = await ShowAsync(s, new NewMessage(Convert.FromHexString(Seven), [2], headers));

            Assert.Equal(("First", 9), (text.Value.TypeName, text.Key.SchemaId));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Azures_messages_are_reported_without_a_registry_and_a_search_counts_them() => KafkaScenario.RunAsync(async s =>
    {
        var id = Encoding.UTF8.GetBytes(AzureId);

        var json = await ShowAsync(s, new NewMessage("{}"u8.ToArray(), Headers: [new("schemaId", id)]));
        var withPreamble = await ShowAsync(s, new NewMessage([0, 0, 0, 0, .. id, 14]));
        var search = await s.Cluster.Operator.RunAsync("topics tail t --text PAID");

        Assert.Equal(("{}", "its schema id is in the header 'schemaId', which Baton does not read"), (json.Value.Text, json.Value.Reason));
        Assert.Contains("Azure Schema Registry", withPreamble.Value.Reason, StringComparison.Ordinal);
        Assert.Contains("2 messages", search.Error, StringComparison.Ordinal);
    });

    private static Registration Record(int id, string subject, string name, string field = "n") =>
        new(id, subject, $"{{'type':'record','name':'{name}','fields':[{{'name':'{field}','type':'int'}}]}}");

    private static Task RunAsync(StandInRegistry registry, Func<KafkaScenario, Task> test, string path = "") =>
        StandInRegistry.RunAsync([$"Gateway:SchemaRegistryUrl=http://localhost{path}"], registry.RespondAsync, test);

    private static async Task<PayloadText> ShowAsync(KafkaScenario s, string hex) =>
        (await ShowAsync(s, new NewMessage(Convert.FromHexString(hex)))).Value;

    private static async Task<MessageText> ShowAsync(KafkaScenario s, NewMessage message)
    {
        await SearchTests.ProduceAsync(s.Gateway, message);
        return (await s.Gateway.GetAsync<MessagePage>("topics/t/partitions/0/messages?offset=0&decode=true")).Value.Messages[^1].Text!;
    }
}
