using System.Text.RegularExpressions;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Monitoring;

/// <summary>What a running node prints, and that docs/reference/metrics.md says the same.</summary>
public sealed partial class NodeMetricsTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_node_prints_what_it_did()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel);
        await node.AppendAsync(channel, "one", "two");
        await node.AppendAsync(channel, "three");
        await TestNode.OkAsync<BeginTransactionResponse>(node.PostAsync($"channels/{channel}/transactions", new BeginTransactionRequest(600_000)));
        await TestNode.ProblemAsync(node.PostAsync($"channels/{channel}/transactions/1/commit", new object()), ApiErrorCode.NotFound);
        await TestNode.ProblemAsync(node.Client.GetAsync("no/such/path?secret=x"), ApiErrorCode.NotFound);
        await TestNode.ProblemAsync(node.Anonymous.GetAsync("metrics"), ApiErrorCode.Unauthorized);

        var families = await ReadAsync(node);
        Assert.Equal(3, families.Value("baton_node_appends_total", ("channel", channel)));
        Assert.Equal(4, families.Value("baton_node_appended_records_total", ("channel", channel)));
        Assert.Equal(3, families.Value("baton_wal_append_seconds_count"));
        Assert.Equal(4, families.Value("baton_node_last_durable_lsn", ("channel", channel)));
        Assert.Equal(1, families.Value("baton_node_open_transactions", ("channel", channel)));
        Assert.Equal(1, families.Value("baton_node_channel_term", ("channel", channel)));
        Assert.Equal(0, families.Value("baton_node_log_queued_bytes", ("channel", channel)));
        Assert.Equal(1, families.Value("baton_channel_openings_total", ("outcome", "opened")));
        Assert.Equal(1, families.Value("baton_channel_open_seconds_count"));
        Assert.Equal(1, families.Value("baton_node_control_plane_calls_total", ("call", "join"), ("outcome", "ok")));
        Assert.Equal(1, families.Value("baton_node_incarnation"));
        Assert.InRange(families.Value("baton_node_last_heartbeat_age_seconds"), 0, 60);
        Assert.Equal(2, families.Value("baton_node_requests_total", ("route", "/channels/{channel}/messages"), ("method", "POST"), ("code", "200")));
        Assert.Equal(2, families.Value("baton_node_request_seconds_count", ("route", "/channels/{channel}/messages"), ("method", "POST")));
        Assert.Equal(1, families.Value("baton_node_requests_total", ("route", "/channels/{channel}/transactions/{id:long}/commit"), ("method", "POST"), ("code", "404")));
        Assert.Equal(1, families.Value("baton_node_requests_total", ("route", "none"), ("method", "none"), ("code", "404")));
        Assert.Equal(1, families.Value("baton_node_requests_total", ("route", "/metrics"), ("method", "GET"), ("code", "401")));
        Assert.InRange(families.Value("baton_node_requests_in_progress"), 1, 2);
        Assert.InRange(families.Value("process_resident_memory_bytes"), 1 << 20, double.MaxValue);
        Assert.InRange(families.Value("process_uptime_seconds"), 0, 86_400);
        await MetricsPage.HasTheLabelsOfAsync(families);
    }

    [Fact]
    public async Task The_end_of_leading_is_counted_by_its_reason()
    {
        var (fenced, closed) = (NodeFixture.NewChannel(), NodeFixture.NewChannel());
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, fenced, closed);
        await using var node = await TestNode.StartAsync(fixture, plane);
        await node.LeadsAsync(fenced, 1);
        await node.LeadsAsync(closed, 1);
        await fixture.FenceAsync(fenced, 2);
        await TestNode.ProblemAsync(node.PostAsync($"channels/{fenced}/messages", new AppendRequest([new MessageBody([1])])), ApiErrorCode.NotLeader);
        plane.Unassign("node-1", keep: fenced);
        await Eventually.HoldsAsync(async () => await ValueAsync(node, "baton_channel_leadership_ends_total", ("reason", "closed")) == 1, "the close is counted");

        var families = await ReadAsync(node);
        Assert.Equal(1, families.Value("baton_channel_leadership_ends_total", ("reason", "fenced")));
        Assert.DoesNotContain(families.Single(f => f.Name == "baton_node_channel_term").Samples, s => s.Labels["channel"] == fenced);
    }

    [Fact]
    public async Task Heartbeats_that_fail_are_counted_and_the_age_of_the_last_one_grows()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);
        await Eventually.HoldsAsync(
            async () => await ValueAsync(node, "baton_node_control_plane_calls_total", ("call", "heartbeat"), ("outcome", "ok")) > 0,
            "a heartbeat is counted");
        await plane.NodeTable.DeleteAsync();
        await Eventually.HoldsAsync(async () => await ValueAsync(node, "baton_node_control_plane_calls_total", ("call", "heartbeat"), ("outcome", "failed")) > 0, "a failure is counted");
        var age = await ValueAsync(node, "baton_node_last_heartbeat_age_seconds");
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(100));
        Assert.True(await ValueAsync(node, "baton_node_last_heartbeat_age_seconds") > age);
    }

    [Fact]
    public async Task An_answer_of_429_is_counted_for_its_channel()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel);
        await Task.WhenAll(Enumerable.Range(0, 256).Select(_ => BeginAsync(node, channel)));
        await TestNode.ProblemAsync(node.PostAsync($"channels/{channel}/transactions", new BeginTransactionRequest(600_000)), ApiErrorCode.Overloaded);

        Assert.Equal(1, await ValueAsync(node, "baton_node_overloads_total", ("channel", channel)));
        Assert.Equal(256, await ValueAsync(node, "baton_node_open_transactions", ("channel", channel)));
    }

    [Fact]
    public async Task Every_family_is_in_the_page_and_the_page_names_no_other()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);
        var page = await DocsPage.ReadAsync(DocsPage.Metrics);
        var described = Row().Matches(page).Select(m => $"{m.Groups["name"].Value} {m.Groups["type"].Value}").ToArray();

        Assert.Equal(described.Length, described.Distinct().Count());
        Assert.Equal((await ReadAsync(node)).Select(f => $"{f.Name} {f.Type}").Order(StringComparer.Ordinal), described.Order(StringComparer.Ordinal));
    }

    // rate() and increase() miss the first event of a series that was not there at zero before.
    [Fact]
    public async Task A_new_leader_has_its_series_at_zero_and_the_released_bucket_bounds()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel);
        using var response = await node.Client.GetAsync("metrics");
        var lines = (await response.Content.ReadAsStringAsync()).Split('\n');

        string[] bounds = ["0.001", "0.0025", "0.005", "0.01", "0.025", "0.05", "0.1", "0.25", "0.5", "1", "2.5", "5", "10", "30", "60"];
        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", response.Content.Headers.ContentType?.ToString());
        Assert.Equal(
            bounds.Append("+Inf").Select(b => $"baton_wal_append_seconds_bucket{{le=\"{b}\"}} 0"),
            lines.Where(l => l.StartsWith("baton_wal_append_seconds_bucket", StringComparison.Ordinal)));
        string[] zeros =
        [
            $"baton_node_appends_total{{channel=\"{channel}\"}}",
            $"baton_node_appended_records_total{{channel=\"{channel}\"}}",
            $"baton_node_overloads_total{{channel=\"{channel}\"}}",
            $"baton_txn_rollback_after_failover_total{{channel=\"{channel}\"}}",
            $"baton_wal_replayed_records_total{{channel=\"{channel}\"}}",
            "baton_node_request_seconds_count{route=\"none\",method=\"none\"}",
            "baton_wal_snapshots_total{status=\"written\"}",
            "baton_wal_snapshots_total{status=\"failed\"}",
            "baton_wal_compacted_bytes_total",
            "baton_wal_cleanup_failures_total",
            "baton_node_channels{role=\"secondary\"}",
            "baton_recovery_sessions{state=\"rebuild\"}",
            "baton_cdc_tasks{phase=\"historyGone\"}",
            "baton_metadata_is_leader",
            "baton_metadata_commands_total",
            "baton_metadata_forwards_total",
            "baton_metadata_gaps_total",
            "baton_metadata_comparisons_total{outcome=\"equal\"}",
            "baton_metadata_comparisons_total{outcome=\"different\"}",
            "baton_metadata_comparisons_total{outcome=\"none\"}",
        ];
        Every.Item(zeros, series => Assert.Contains($"{series} 0", lines));
        Assert.DoesNotContain(lines, l => l.StartsWith("baton_metadata_age_seconds", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_primary_shows_the_lag_and_the_stopped_channels_of_a_secondary_that_does_not_fetch()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture, ("Storage:ConnectionString", fixture.NewAccount()));
        var mirror = new StoredRole(TopicFilter.All, Source: null, [new MirrorPeer("c", $"{ClosedPort.Address}", null, null)]);
        plane.Replication = new ReplicateStanding(1, Replicates: true) { Mirror = mirror };
        await using var node = await TestNode.LeadingAsync(fixture, plane, MetadataChannel.Name);

        var families = await ReadAsync(node);
        Assert.Equal(1, families.Value("baton_mirror_stopped_channels", ("peer", "c")));
        Assert.Equal("target=c", Assert.Single(families.Single(f => f.Name == "baton_mirror_lag_ms").Samples).Series);
        Assert.Equal(1, families.Value("baton_metadata_is_leader"));
        Assert.Equal(0, Assert.Single(families.Single(f => f.Name == "baton_metadata_age_seconds").Samples).Value);
    }

    private static Task<BeginTransactionResponse> BeginAsync(TestNode node, string channel) =>
        TestNode.OkAsync<BeginTransactionResponse>(node.PostAsync($"channels/{channel}/transactions", new BeginTransactionRequest(600_000)));

    private static async Task<IReadOnlyList<PrometheusFamily>> ReadAsync(TestNode node) => PrometheusText.Parse(await node.Client.GetStringAsync("metrics"));

    private static async Task<double> ValueAsync(TestNode node, string name, params (string, string)[] labels) => (await ReadAsync(node)).Value(name, labels);

    // | `name` | type | …
    [GeneratedRegex(
        @"^\| `(?<name>[a-z_]+)` \| (?<type>counter|gauge|histogram) \|",
        RegexOptions.Multiline | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex Row();
}
