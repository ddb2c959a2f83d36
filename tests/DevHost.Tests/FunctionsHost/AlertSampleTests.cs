using System.Text.Json.Nodes;
using Azure.Data.Tables;

namespace Baton.DevHost.Tests.FunctionsHost;

/// <summary>What the timer sends to Application Insights, with the real exporter and the real extensions of the triggers.</summary>
[Tier(Tier.Gate)]
public sealed class AlertSampleTests(AzuriteFixture azurite) : IClassFixture<AzuriteFixture>
{
    private const string Probe = "baton_probe_passed_timestamp_seconds", Pair = "baton_pair_unprotected";

    [Fact]
    public async Task The_samples_of_a_run_have_arrived_when_it_ends_and_every_trigger_passes()
    {
        await using var insights = await InsightsReceiver.StartAsync();
        await using var queues = TestQueues.Start();
        var account = azurite.NewAccount();
        await using var host = await TimerHost.StartAsync(account, queues, [.. insights.Settings, ("Cluster__Paired", "true")]);

        await TimerHost.RunTimerAsync(host);
        Assert.Equal([1], Samples(insights, Pair).Select(sample => sample.Value).Distinct());

        await HostUnderTest.UntilAsync("every trigger has passed", async () =>
        {
            await TimerHost.RunTimerAsync(host);
            return Passed().Count() == 3;
        });
        Assert.Equal(["durable", "routine-reconcile", "urgent-failover"], Passed().Order(StringComparer.Ordinal));

        // An exporter that repeats a gauge would hide a stopped timer. Without the probes' row, the next run records only the pair. The
        // timer's own schedule may add a run.
        await new TableClient(account, "Operations").DeleteEntityAsync("probe", "probe");
        var probes = Samples(insights, Probe).Count();
        var pairs = Samples(insights, Pair).Count();
        await TimerHost.RunTimerAsync(host);
        var runs = Samples(insights, Pair).Count() - pairs;
        Assert.InRange(Samples(insights, Probe).Count() - probes, 0, 3 * (runs - 1));

        IEnumerable<string?> Passed() => Samples(insights, Probe).Where(s => s.Value > 0).Select(s => s.Trigger).Distinct();
    }

    private static IEnumerable<(double Value, string? Trigger)> Samples(InsightsReceiver insights, string name) =>
        from text in insights.Items
        where text.Contains(name, StringComparison.Ordinal)
        let data = JsonNode.Parse(text)!["data"]!["baseData"]!
        select ((double)data["metrics"]![0]!["value"]!, (string?)data["properties"]?["trigger"]);
}
