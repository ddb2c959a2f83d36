using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Deployment.Pricing;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Processes;
using Baton.Kafka;

namespace Baton.Functions.Tests.Deployment;

/// <summary><c>infra/alerts.bicep</c>, against what real programs send to Application Insights.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed partial class AlertTests : IDisposable
{
    private const string Rules = "Microsoft.Insights/scheduledQueryRules";
    private const string Groups = "Microsoft.Insights/actionGroups";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    /// <summary>A short run exports none of these. The nightly test here waits for the lag, and DevHost's tests run the timer.</summary>
    private static readonly string[] ExportedLater =
        ["baton_consumer_lag_seconds", "baton_pair_unprotected", "baton_probe_passed_timestamp_seconds"];

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-alerts-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Alerts_exist_only_with_a_recipient_and_go_to_that_one()
    {
        var (byEmail, byGroup) = ((await AzdEnvironment.Changed.Value).Main, (await AzdEnvironment.Corp.Value).Main);
        var group = Assert.Single(byEmail.Resources(Groups));

        Assert.Empty((await AzdEnvironment.Plain.Value).Main.Resources(Rules));
        Assert.Empty(byGroup.Resources(Groups));
        Assert.Equal([TeamNetwork.ActionGroup], Recipients(byGroup));
        Assert.Equal([(string?)group["id"]], Recipients(byEmail));
        Assert.Equal(
            ["a@example.com", "b@example.com"], group["properties"]!["emailReceivers"]!.AsArray().Select(r => (string?)r!["emailAddress"]));

        static IEnumerable<string?> Recipients(CompiledInfra infra) => infra.Resources(Rules)
            .Select(r => (string?)Assert.Single(r["properties"]!["actions"]!["actionGroups"]!.AsArray())).Distinct(StringComparer.Ordinal);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_manual_lists_and_prices_every_alert()
    {
        var rules = (await AzdEnvironment.Changed.Value).Main.Resources(Rules).ToList();
        var page = await CompiledInfra.ReadAsync("docs/operate/monitor.md");

        Assert.Equal(FixedCosts.AlertRules, rules.Count);
        Every.Item(rules, rule => Assert.Contains($"| `{rule["name"]}` |", page, StringComparison.Ordinal));
        Every.Item(rules, rule => Assert.Equal("PT5M", (string?)rule["properties"]!["evaluationFrequency"]));
        Assert.Contains(
            FormattableString.Invariant($"| {Price.AlertRule.Of(rules.Count):F2}, for {rules.Count} "),
            await CompiledInfra.ReadAsync("docs/operate/cost.md"),
            StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task Every_alert_queries_metrics_and_dimensions_that_Azure_Monitor_gets()
    {
        var selectors = (await SelectorsAsync()).Select(s => (Name: s.Groups["name"].Value, Dimension: s.Groups["dimension"].Value))
            .Where(s => !ExportedLater.Contains(s.Name, StringComparer.Ordinal));
        await using var insights = await InsightsReceiver.StartAsync();

        await RunPairAsync(insights, until: () => true);

        Every.Item(selectors, s => Assert.Contains(Samples(insights, s.Name), r => s.Dimension == "" || r.Of(s.Dimension) is not null));
        Every.Item(Samples(insights, "baton_node_incarnation"), row => Assert.Matches("^[ab]-node1$", row.Instance));
    }

    // It waits two minutes, because Azure's exporter has a fixed interval.
    [Fact, Tier(Tier.Nightly)]
    public async Task Both_clusters_export_a_leader_and_the_lag_unscraped_and_a_counter_arrives_as_its_increase_so_that_alerts_resolve()
    {
        await using var insights = await InsightsReceiver.StartAsync();
        var leaders = Samples(insights, "baton_metadata_is_leader").Where(row => row.Value > 0).Select(row => row.Instance);
        var refusals = Samples(insights, "baton_gateway_requests_total").Where(row => row.Of("code") == "401");
        var lagging = Samples(insights, "baton_consumer_lag_seconds").Where(row => row.Of("group") == "g").Select(row => row.Instance);

        await RunPairAsync(
            insights, until: () => leaders.Distinct().Count() == 2 && lagging.Distinct().Count() == 2 && refusals.Any(), withGroup: true);

        Assert.Equal(1, refusals.Sum(row => row.Value));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task Each_group_and_certificate_gets_its_own_alert_and_the_timers_rules_cover_three_of_its_runs()
    {
        var rules = (await AzdEnvironment.Changed.Value).Main.Resources(Rules).ToList();

        Assert.Equal(
            ["baton-certificate subject", "baton-consumer-lag subject"],
            from rule in rules
            from dimension in rule["properties"]!["criteria"]!["allOf"]![0]!["dimensions"]!.AsArray()
            select $"{rule["name"]} {dimension!["name"]}");
        Assert.Equal(
            ["baton-control-plane PT15M", "baton-pair-unprotected PT15M"],
            from rule in rules
            let window = (string?)rule["properties"]!["windowSize"]
            where window != "PT10M"
            select $"{rule["name"]} {window}");
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task The_Kafka_errors_are_spelled_as_gateways_export_them()
    {
        var values = Assert.Single(await SelectorsAsync(), s => s.Groups["dimension"].Value == "error").Groups["values"].Value;
        var errors = Enum.GetNames<KafkaError>().Select(name => $"\"{JsonNamingPolicy.SnakeCaseUpper.ConvertName(name)}\"");

        Assert.Empty(values.Split(", ").Except(errors, StringComparer.Ordinal));
    }

    private static async Task<List<Match>> SelectorsAsync()
    {
        var main = (await AzdEnvironment.Changed.Value).Main;
        var component = (string?)Assert.Single(main.Resources("Microsoft.Insights/components"))["id"];
        List<Match> selectors = [];
        foreach (var rule in main.Resources(Rules).Select(r => r["properties"]!))
        {
            // In the workspace's scope, the table and its columns have other names.
            var query = (string)rule["criteria"]!["allOf"]![0]!["query"]!;
            Assert.Equal(component, (string?)Assert.Single(rule["scopes"]!.AsArray()));
            Assert.Matches(@"^customMetrics \| where S( or S)* \| summarize ", Selector().Replace(query, "S"));
            selectors.AddRange(Selector().Matches(query));
        }

        return selectors;
    }

    private static LocalClusterOptions Exporting(LocalClusterOptions options, InsightsReceiver insights)
    {
        var settings = insights.Settings.Append(("Node__DrainTimeoutMs", "100")).ToDictionary(StringComparer.Ordinal);
        return options with
        {
            Nodes = 1,
            Channels = 1,
            KafkaPort = 0,
            StartTimeout = Timeout,
            NodeSettings = settings,
            GatewaySettings = settings,
            AppSettings = new Dictionary<string, string>(StringComparer.Ordinal) { ["Failover__HeartbeatTimeoutMs"] = "15000" },
        };
    }

    private static async Task SendRequestsAsync(LocalCluster cluster)
    {
        using var http = new HttpClient();
        using var unauthorized = await http.GetAsync(new Uri(cluster.Gateway, "metadata/topics"));

        byte[] apiVersions = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0];
        using var kafka = new TcpClient();
        await kafka.ConnectAsync(cluster.Kafka);
        await kafka.GetStream().WriteAsync(apiVersions);
        await kafka.GetStream().ReadExactlyAsync(new byte[4]);
    }

    private static async Task CommitAsync(LocalCluster cluster)
    {
        await SendAsync(new CreateTopic("t", 1, 1), new CreateConsumerGroup("g"));
        await SendAsync(new CommitOffset("g", "t", 0, 1));

        Task SendAsync(params MetadataCommand[] commands)
        {
            var route = MetadataRoutes.WriteCatalogue.Sending(new MetadataCommandsRequest(commands));
            return ClusterClient.UntilAsync(
                "the metadata leader accepts the commands",
                async () => (await cluster.Client.LeaderAsync(MetadataChannel.Name, route, false, CancellationToken.None)).Body is not null,
                Timeout,
                CancellationToken.None);
        }
    }

    private static Task UntilAsync(string what, Func<bool> holds) =>
        ClusterClient.UntilAsync(what, () => Task.FromResult(holds()), Timeout, CancellationToken.None);

    // Application Insights stores items of this type in customMetrics.
    private static IEnumerable<Row> Samples(InsightsReceiver insights, string name) =>
        from text in insights.Items
        where text.Contains(name, StringComparison.Ordinal)
        let item = JsonNode.Parse(text)!
        where (string?)item["data"]!["baseType"] == "MetricData"
        let data = item["data"]!["baseData"]!
        where (string?)data["metrics"]![0]!["name"] == name
        select new Row((double)data["metrics"]![0]!["value"]!, (string?)item["tags"]!["ai.cloud.roleInstance"], data["properties"]);

    [GeneratedRegex(
        """\(name == "(?<name>\w+)"( and value >=? \d+)?"""
            + """( and tostring\(customDimensions\["(?<dimension>\w+)"\]\) (in \((?<values>[^)]+)\)|!?endswith "[\w-]+"))?\)""",
        RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex Selector();

    /// <summary>Sends the primary an HTTP and a Kafka request, and later stops its programs, which then export once more.</summary>
    private async Task RunPairAsync(InsightsReceiver insights, Func<bool> until, bool withGroup = false)
    {
        await using var machine = await LocalMachine.StartAsync(_folder, ["a", "b"], keepData: false, CancellationToken.None);
        var clusters = await Task.WhenAll(
            machine.StartClusterAsync("a", o => Exporting(o, insights), CancellationToken.None),
            machine.StartClusterAsync("b", o => Exporting(o, insights), CancellationToken.None));
        var (primary, gateway) = (clusters[0], clusters[0].GatewayProcessId);
        await Mirroring.AttachAsync(primary, clusters[1], CancellationToken.None);
        await SendRequestsAsync(primary);
        if (withGroup)
        {
            await CommitAsync(primary);
        }

        await UntilAsync("the programs have exported", until);

        await using var signal = ChildProcess.Start(new ChildProcessStart("signal", "sh", ["-c", $"kill -TERM {gateway}"]));
        await primary.StopNodeAsync(0, CancellationToken.None);
        await UntilAsync("the gateway has stopped", () => !primary.ProcessIds.Contains(gateway));
        await Task.WhenAll(clusters.Select(c => c.KillEverythingAsync()));
    }

    private sealed record Row(double Value, string? Instance, JsonNode? Dimensions)
    {
        public string? Of(string dimension) => (string?)Dimensions?[dimension];
    }
}
