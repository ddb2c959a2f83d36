using System.Text.Json.Nodes;
using Baton.Cli.Runtime.Text;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Log.Search;

/// <summary>
/// Decoding with a registry. <c>registry.json</c> has what Confluent's serializers wrote and registered: .NET's for Avro and JSON Schema,
/// and Python's 1.7 for Protobuf. The last two values are constructed: zigzag message indexes, and an Avro reference.
/// </summary>
public sealed class RegistryTests
{
    private readonly JsonNode _recorded =
        JsonNode.Parse(File.ReadAllText(Path.Combine(DocsPage.Root, "tests/Cluster.Tests/Log/Search/registry.json")))!;

    private int _requests;
    private bool _isSilent;

    private NewMessage[] Messages => [.. _recorded["values"]!.AsArray().Select(value => new NewMessage(BytesOf(value!["hex"])))];

    [Fact]
    public Task What_Confluents_serializers_wrote_is_shown_and_searched_as_text() => RunAsync("right", async s =>
    {
        await SearchTests.ProduceAsync(s.Gateway, [Messages[0] with { Key = BytesOf(_recorded["key"]) }, .. Messages[1..]]);

        var rows = (await s.Cluster.Operator.RunAsync("topics tail t --json")).Rows.Select(row => JsonNode.Parse(row)!);
        var requests = _requests;

        Assert.Equal(
            _recorded["values"]!.AsArray().Select(value => (string?)value!["text"]),
            rows.Select(row => (string?)(row["valueDecoded"] ?? row["valueDecodeError"])),
            StringComparer.Ordinal);
        await s.Cluster.ExpectAsync("topics tail t --key order-4711", 0, @"<b>Zoë</b>\u202E");
        Assert.Contains("found 3.", (await s.Cluster.Operator.RunAsync("topics tail t --text :4711")).Error, StringComparison.Ordinal);
        Assert.Equal(requests, _requests);
    });

    [Fact]
    public Task A_silent_registry_costs_one_timeout_and_is_asked_again_later() => RunAsync("right", async s =>
    {
        _isSilent = true;
        await SearchTests.ProduceAsync(s.Gateway, Messages);

        var search = await s.Cluster.Operator.RunAsync("topics tail t --text PAID");
        await s.Cluster.ExpectAsync("topics tail t", 0, "(not decoded: the schema registry did not respond within 3 s)");

        Assert.Contains("bytes of 6 messages: for example, the schema registry did not respond", search.Error, StringComparison.Ordinal);
        Assert.Equal(1, _requests);
        _isSilent = false;
        await s.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await s.Cluster.ExpectAsync("topics tail t", 0, "PAID");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Keys_that_only_look_framed_cost_few_lookups_and_values_are_still_decoded() => RunAsync("right", async s =>
    {
        var numbered = Enumerable.Range(0, 200).Select(i => new NewMessage(Key: [0, 0, 1, 0, (byte)i, 0, 0, 0]));
        await SearchTests.ProduceAsync(s.Gateway, [.. numbered, Messages[0]]);

        await s.Cluster.ExpectAsync("topics tail t --text PAID", 0, "PAID");

        Assert.Equal(18, _requests);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_wrong_password_is_explained() => RunAsync("wrong", async s =>
    {
        await SearchTests.ProduceAsync(s.Gateway, Messages);
        await s.Cluster.ExpectAsync("topics tail t", 0, "denied access: check Gateway:SchemaRegistryUser");
    });

    [Fact]
    public void Json_output_escapes_what_would_reverse_the_terminals_text()
    {
        using var writer = new StringWriter();
        using var output = new Output(writer);

        output.Json("é\u202e\\");

        Assert.Equal("\"é\\u202E\\\\\"", writer.ToString().TrimEnd());
    }

    private static byte[] BytesOf(JsonNode? hex) => Convert.FromHexString((string)hex!);

    private Task RunAsync(string password, Func<KafkaScenario, Task> test) => StandInRegistry.RunAsync(
        ["Gateway:SchemaRegistryUrl=http://localhost/api", "Gateway:SchemaRegistryUser=me", $"Gateway:SchemaRegistryPassword={password}"],
        RespondAsync,
        test);

    private async Task RespondAsync(HttpContext http)
    {
        _requests++;
        if (_isSilent)
        {
            await Task.Delay(Timeout.Infinite, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        var document = _recorded["responses"]![Uri.UnescapeDataString(http.Request.Path.Value!["/api".Length..])]?.DeepClone();
        if ((string?)document?["schemaType"] == "PROTOBUF" && http.Request.Query["format"] != "serialized")
        {
            document!["schema"] = "syntax = \"proto3\";";
        }

        var isDenied = http.Request.Headers.Authorization != TestUsers.Basic("me", "right");
        http.Response.StatusCode = isDenied ? 401 : document is null ? 404 : 200;
        await http.Response.WriteAsync(document?.ToJsonString() ?? "{}", http.RequestAborted);
    }
}
