using Baton.Core.Api;
using Baton.Core.Wal;

namespace Baton.Cli.Tests;

/// <summary>Where <c>salvage --records</c> reads.</summary>
public sealed class SalvageRecordsTests
{
    [Theory]
    [InlineData("a", true)]
    [InlineData("b", false)]
    public async Task Records_come_through_the_gateway_and_from_a_node_only_where_the_profile_has_none(string cluster, bool hasGateway)
    {
        await using var pair = await ScriptedPair.StartAsync();
        await using var node = await ScriptedControlPlane.StartAsync();
        var plane = hasGateway ? pair.A : pair.B;
        plane.Answer("/api/salvage", new SalvageView(null, [new("ch0", "other", 1, new SalvageList(2, 1, [new(2, 2, 1)]))]));
        plane.Answer(
            "/api/route",
            new RouteView(1, new Dictionary<string, RouteEntry>(StringComparer.Ordinal) { ["ch0"] = new(node.Address, "n1", 1) }));
        var read = new { messages = new[] { new ReadMessage(2, 50, WalRecordType.Message, null, null, [1]) }, nextLsn = 3, lastLsn = 2 };
        node.Answer("/channels/ch0/messages", read);
        pair.GatewayOfA.Answer("/channels/ch0/messages", read);

        var run = await pair.Operator.RunAsync("salvage", "--cluster", cluster, "--records");

        Assert.Equal((1, ""), (run.ExitCode, run.Error));
        Assert.Contains("\"payload\":\"AQ==\"", run.Output, StringComparison.Ordinal);
        Assert.Equal((hasGateway, !hasGateway), (node.Keys.IsEmpty, pair.GatewayOfA.Keys.IsEmpty));
    }
}
