using System.Text.Json.Nodes;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Monitoring.Telemetry;

[Tier(Tier.Gate)]
public sealed class LogExportTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>
{
    [Theory]
    [InlineData("")]
    [ExtraData("Information")]
    [RealTime("The node is a child process")]
    public async Task A_stopping_node_sends_its_audit_trail_and_its_last_warning_and_more_only_on_request(string level)
    {
        await using var insights = await InsightsReceiver.StartAsync();
        await using var plane = await TestControlPlane.StartPlacingAsync(fixture);
        (string, string)[] settings =
        [
            .. insights.Settings, ("Logging:OpenTelemetry:LogLevel:Default", level), ("Node:DrainTimeoutMs", "100"),
            ("OTEL_BLRP_SCHEDULE_DELAY", "3600000"),
        ];
        await using var node = await NodeProcess.StartAsync(plane, "node-1", settings);
        var create = new { commands = new[] { new { type = "CreateTopic", name = "orders", partitions = 1 } } };
        await Eventually.HoldsAsync(
            async () =>
            {
                using var response = await node.SendAsync(HttpMethod.Post, "metadata/commands", create);
                return node.Lines.Any(line => line.Contains("Created topic orders", StringComparison.Ordinal));
            },
            "the topic is created");

        plane.Leaves.IsDown = true;
        node.Terminate();
        await node.ExitCodeAsync();

        var entries = insights.Items.Select(item => JsonNode.Parse(item)!).Where(item => (string?)item["name"] == "Message").ToList();
        var messages = string.Join('\n', entries.Select(entry => (string?)entry["data"]!["baseData"]!["message"]));
        Assert.Contains("Created topic orders", messages, StringComparison.Ordinal);
        Assert.Contains("Node node-1 is stopping before", messages, StringComparison.Ordinal);
        Assert.Equal(level.Length > 0, messages.Contains("listening on", StringComparison.Ordinal));

        // The manual's query selects by these.
        Every.Item(entries, entry => Assert.Equal("baton-node", (string?)entry["tags"]!["ai.cloud.role"]));
        Every.Item(entries, entry => Assert.Equal("node-1", (string?)entry["tags"]!["ai.cloud.roleInstance"]));
    }
}
