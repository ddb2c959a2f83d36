using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Core.Cluster.Operations;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Functions.Promotion;

namespace Baton.Functions.Tests.Promotion;

/// <summary>A promotion survives an upgrade or a rollback: its JSON in the operation's row and in the task hub is released.</summary>
public sealed class PromotionInputTests
{
    private const string Stored07 = """
        {"operationId":"p","requestedAt":"1970-01-01T00:00:00+00:00","order":{"by":"anna","reason":"outage"},
         "promoteAs":"KeepAll","ignoreWitness":true,"takeBack":true,"aboveEpoch":7}
        """;

    private const string Activity07 = """
        {"operationId":"p","instanceId":"p-1","requestedAt":"1970-01-01T00:00:00+00:00","order":{"by":"anna","reason":"outage"},
         "promoteAs":"keepAll","ignoreWitness":true,"takeBack":true,"aboveEpoch":7}
        """;

    private static readonly PromotionInput Plain = new("p", DateTimeOffset.UnixEpoch);

    private static readonly PromotionInput Full = new("p", DateTimeOffset.UnixEpoch, new OrderNote("anna", "outage"))
    {
        PromoteAs = PromotionMode.KeepAll,
        IgnoreWitness = true,
        TakeBack = true,
        AboveEpoch = 7,
    };

    [Theory]
    [InlineData("""{"operationId":"p","configuration":{"clusters":[]},"requestedAt":"1970-01-01T00:00:00+00:00","supplemented":0}""", null)]
    [InlineData("""{"operationId":"p","requestedAt":"1970-01-01T00:00:00+00:00"}""", null)]
    [InlineData("""{"operationId":"p","instanceId":"p-1","requestedAt":"1970-01-01T00:00:00+00:00"}""", "p-1")]
    public void Inputs_before_0_4_have_no_options(string json, string? instanceId) =>
        Assert.Equal(Plain with { InstanceId = instanceId }, Read<PromotionInput>(json));

    [Theory]
    [InlineData("""{"operationId":"p","requestedAt":"1970-01-01T00:00:00+00:00","promoteAs":"Cut","ignoreWitness":true}""", null)]
    [InlineData(
        """{"operationId":"p","instanceId":"p-1","requestedAt":"1970-01-01T00:00:00+00:00","promoteAs":"cut","ignoreWitness":true}""",
        "p-1")]
    public void Inputs_of_0_4_to_0_6_keep_their_options(string json, string? instanceId) => Assert.Equal(
        Plain with { InstanceId = instanceId, PromoteAs = PromotionMode.Cut, IgnoreWitness = true }, Read<PromotionInput>(json));

    [Fact]
    public void Inputs_of_0_7_keep_their_options()
    {
        Assert.Equal(Full, Read<PromotionInput>(Stored07));
        Assert.Equal(Full with { InstanceId = "p-1" }, Read<PromotionInput>(Activity07));
    }

    [Fact]
    public void The_stored_input_is_that_of_0_7()
    {
        Assert.Equal("""{"operationId":"p","requestedAt":"1970-01-01T00:00:00+00:00"}""", Write(Plain));
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(Stored07), JsonNode.Parse(Write(Full))));
    }

    [Fact]
    public void An_activity_of_0_7_reads_what_the_orchestrator_sends()
    {
        var expected = new ActivityInput07("p", "p-1", Full.RequestedAt, Full.Order, PromotionMode.KeepAll, true, true, 7);

        Assert.Equal(expected, Read<ActivityInput07>(Write(Full with { InstanceId = "p-1" })));
    }

    [Fact]
    public void The_activity_results_of_released_histories_parse() => Assert.Equal(
        Enum.GetValues<PromotionRound>(), Read<PromotionRound[]>("""["ended","promoted","advanced","lockHeld","nodesMissing"]"""));

    private static T Read<T>(string json) => JsonSerializer.Deserialize<T>(json, BatonJson.Options)!;

    private static string Write(PromotionInput input) => JsonSerializer.Serialize(input, BatonJson.Options);

    private sealed record ActivityInput07(
        string OperationId,
        string InstanceId,
        DateTimeOffset RequestedAt,
        OrderNote? Order,
        PromotionMode? PromoteAs,
        bool IgnoreWitness,
        bool TakeBack,
        long AboveEpoch);
}
