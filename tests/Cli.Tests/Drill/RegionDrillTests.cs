using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Drill;
using Baton.Core.Mirror;
using Baton.Core.Queues;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Microsoft.AspNetCore.Http;

namespace Baton.Cli.Tests.Drill;

/// <summary>What makes <c>drill --region</c> fail, and what does not.</summary>
public sealed class RegionDrillTests : IAsyncLifetime
{
    private static readonly MirrorStatus Healthy = new(TopicFilter.All, 0, false, 1, 1, 0, [new("a", true, true, 40, 0)], []);
    private static readonly MirrorStatus Interrupted = Healthy with { Links = [new("a", false, false, null, 1)], Problems = ["Broken."] };

    private static readonly WitnessStatus Protected = new("https://third.example/w/pair", 30_000, IsProtected: true);

    private static readonly OidcSummary Oidc = new("0123", HasKeys: true);
    private static readonly NodeProbeResult Node = new("n1") { Oidc = Oidc };

    private ScriptedPair _pair = null!;

    public async Task InitializeAsync()
    {
        _pair = await ScriptedPair.StartAsync(selfAsGateway: true);
        foreach (var (plane, id) in new[] { (_pair.A, "a"), (_pair.B, "b") })
        {
            ScriptedPair.Show(plane, id, _pair.Attached(TopicFilter.All), $"{id}-ch0");
            plane.Answer("/api/mirror", Healthy);
            plane.Answer("/metadata/nodes", new { });
            Probe(plane, passes: true);
            Nodes(plane, Node);
            plane.Answer("/health", new { gatewayId = "g1", oidc = Oidc });
        }

        Expect(PromotionMode.Cut);
    }

    public async Task DisposeAsync() => await _pair.DisposeAsync();

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public async Task A_healthy_pair_passes_from_either_cluster_and_only_dry_runs_and_probes_are_sent(string cluster)
    {
        var run = await _pair.Operator.RunAsync("drill", "--region", "--json", "--cluster", cluster);

        var report = JsonSerializer.Deserialize<JsonElement>(run.Output);
        Assert.Equal((0, "b"), (run.ExitCode, report.GetProperty("secondary").GetString()));
        Assert.True(report.GetProperty("passed").GetBoolean());
        Assert.All(UpdatesOf(_pair.A), update => Assert.True(update is { ForceUpdate: false, DryRun: true }));
        Assert.True(Assert.Single(UpdatesOf(_pair.B)) is { ForceUpdate: true, DryRun: true });

        static IEnumerable<UpdateReplicateConfigurationRequest?> UpdatesOf(ScriptedControlPlane plane) => plane.Orders
            .Where(o => !o.Order.Contains("/probe", StringComparison.Ordinal))
            .Select(o => JsonSerializer.Deserialize<UpdateReplicateConfigurationRequest>(o.Body, BatonJson.Options));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public async Task A_primary_that_is_down_does_not_fail_it(string cluster)
    {
        _pair.A.Handler = _ => Results.StatusCode(503);
        _pair.B.Answer("/api/mirror", Interrupted);
        Nodes(_pair.B, Node with { PeerProblem = "a.example cannot be reached" });

        var run = await _pair.Operator.RunAsync("drill", "--region", "--cluster", cluster);

        Assert.Equal((0, "The drill passed: b can be promoted now."), (run.ExitCode, run.Lines[^1]));
    }

    [Fact]
    public Task A_secondary_that_is_down_fails_it_with_exit_code_1() =>
        AssertFailsAsync("clusters", () => _pair.B.Handler = _ => Results.StatusCode(503));

    [Fact]
    public Task A_rejected_admin_key_fails_it() =>
        AssertFailsAsync("promotion", () => _pair.B.Handler = r => r.Method == "PUT" ? Results.StatusCode(401) : null);

    [Fact]
    public Task An_admin_key_that_the_primary_rejects_fails_it_if_the_failback_is_manual() =>
        AssertFailsAsync("configuration", () => _pair.A.Handler = r => r.Method == "PUT" ? Results.StatusCode(401) : null);

    [Fact]
    public Task A_change_of_the_configuration_that_has_not_reached_the_secondary_fails_it() =>
        AssertFailsAsync("configuration", () => ScriptedPair.Configure(_pair.A, "a", _pair.Attached(new TopicFilter(["orders"], []))));

    [Fact]
    public Task A_client_secret_that_only_the_secondary_accepts_fails_it() =>
        AssertFailsAsync("client secret", () => _pair.A.Answers["/metadata/nodes"] = () => Results.StatusCode(401));

    [Fact]
    public async Task A_token_that_only_the_failback_would_use_fails_it_and_names_the_rotation()
    {
        var stale = Node with { NodeId = "n2", PeerProblem = "401", IsTokenRejected = true };

        var line = await AssertFailsAsync("replication token on a", () => Nodes(_pair.A, Node, stale));

        Assert.Contains("`baton attach b --cluster a --rotate-tokens`", line, StringComparison.Ordinal);
    }

    [Fact]
    public Task A_rejected_token_is_not_reported_again_as_a_broken_link() => AssertFailsAsync("replication token", () =>
    {
        Nodes(_pair.B, Node with { PeerProblem = "401", IsTokenRejected = true });
        _pair.B.Answer("/api/mirror", Interrupted);
    });

    [Fact]
    public async Task A_secondary_that_is_not_listed_is_reported_once_with_the_reason_of_the_primary()
    {
        var unlisted = Protected with { IsProtected = false, Record = new("pair", 1, "a", 1) };
        var ofPrimary = unlisted with { Phase = WitnessPhase.Alone, Problem = "Alone." };

        var line = await AssertFailsAsync("witness", () => Witness(ofPrimary, unlisted));

        Assert.EndsWith("Alone.", line, StringComparison.Ordinal);
    }

    [Fact]
    public Task A_node_that_cannot_reach_the_running_primary_fails_it() =>
        AssertFailsAsync("replication token", () => Nodes(_pair.B, Node with { PeerProblem = "a.example cannot be reached" }));

    [Fact]
    public Task A_node_that_does_not_run_the_probe_fails_it() =>
        AssertFailsAsync("replication token", () => Nodes(_pair.B, Node, new("n2") { Failure = "no response" }));

    [Fact]
    public async Task What_an_older_version_cannot_check_is_a_note()
    {
        _pair.A.Answers.TryRemove("/api/mirror/probe", out _);
        Nodes(_pair.B, Node, new("n2") { IsOutdated = true });

        var run = await _pair.Operator.RunAsync("drill", "--region", "--cluster", "a");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("note   replication token: not checked: node n2 of b is older than 0.5.0.", run.Lines);
        Assert.Contains("note   replication token on a: not checked: the control plane of a is older than 0.5.0.", run.Lines);
    }

    [Fact]
    public async Task One_of_several_gateways_that_accepts_no_access_tokens_fails_it()
    {
        var requests = 0;

        var line = await AssertFailsAsync("access tokens", () => _pair.B.Answers["/health"] = () => Results.Json(
            Interlocked.Increment(ref requests) % 4 == 0
                ? new { gatewayId = "g2", oidc = new OidcSummary(OidcSummary.Off, HasKeys: false) }
                : new { gatewayId = "g1", oidc = Oidc }));

        Assert.Contains("off on b/g2", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("4567", true)]
    [InlineData("0123", false)]
    public Task A_node_with_other_token_settings_or_without_the_issuers_keys_fails_it(string digest, bool hasKeys) =>
        AssertFailsAsync("access tokens", () => Nodes(_pair.B, Node with { Oidc = new(digest, hasKeys) }));

    [Theory]
    [InlineData(true, "ok     access tokens: the same settings on 4 servers of both clusters")]
    [InlineData(false, "note   access tokens: not checked: a gateway of b is older than 0.5.0.")]
    public async Task Access_tokens_are_ok_only_if_every_gateway_reports_its_settings(bool reports, string line)
    {
        _pair.B.Answer("/health", new { gatewayId = "g1", oidc = reports ? Oidc : null });

        Assert.Contains(line, (await _pair.Operator.RunAsync("drill", "--region", "--cluster", "a")).Lines);
    }

    [Fact]
    public Task A_broken_link_to_a_running_primary_fails_it() => AssertFailsAsync("lag", () => _pair.B.Answer("/api/mirror", Interrupted));

    [Fact]
    public Task A_secondary_without_a_cut_fails_it() => AssertFailsAsync("promotion mode", () => Expect(PromotionMode.KeepAll));

    [Fact]
    public Task An_orchestration_that_does_not_run_fails_it() => AssertFailsAsync("durable", () => Probe(_pair.B, passes: false));

    [Fact]
    public Task An_orchestration_that_does_not_run_on_the_primary_fails_it() =>
        AssertFailsAsync("durable on a", () => Probe(_pair.A, passes: false));

    [Fact]
    public Task A_problem_with_the_pair_that_only_the_primary_knows_fails_it() =>
        AssertFailsAsync("lag", () => _pair.A.Answer("/api/mirror", Healthy with { Problems = ["Cluster b is slow."] }));

    [Fact]
    public Task A_channel_without_a_leader_fails_it() => AssertFailsAsync("leaders", () => _pair.B.Answer(
        "/api/topology", new TopologyView("b", 1, ClusterRole.Secondary, [], [new("b-ch0", null, 1, [], ChannelAvailability.Offline)])));

    [Fact]
    public Task An_unprotected_pair_fails_it() =>
        AssertFailsAsync("witness", () => Witness(Protected, Protected with { IsProtected = false }));

    [Fact]
    public Task A_problem_of_the_primary_with_the_witness_fails_it() =>
        AssertFailsAsync("witness on a", () => Witness(Protected with { IsProtected = false, Problem = "Broken." }, Protected));

    [Fact]
    public Task A_primary_that_serves_without_its_control_plane_fails_it_if_there_is_a_witness() => AssertFailsAsync("witness on a", () =>
    {
        Witness(Protected, Protected);
        _pair.A.Handler = _ => Results.StatusCode(503);
    });

    [Theory]
    [InlineData("a", "failback on a")]
    [InlineData("b", "failback")]
    public Task A_cluster_that_would_reject_the_update_after_a_promotion_fails_it(string cluster, string check) =>
        AssertFailsAsync(check, () =>
        {
            ConfigureWitness();
            (cluster == "a" ? _pair.A : _pair.B).Answer("/api/mirror/probe", new PairProbeView([Node]) { FailbackProblem = "invalid" });
        });

    [Fact]
    public Task A_node_that_cannot_report_a_lost_cluster_fails_it() => AssertFailsAsync("witness reports", () =>
    {
        ConfigureWitness();
        Nodes(_pair.B, Node with { ReportProblem = "unauthorized" });
    });

    [Fact]
    public Task A_Kafka_address_that_serves_something_else_fails_it() =>
        AssertFailsAsync("Kafka login", () => _pair.B.Answer("/health", new { kafka = _pair.B.Address.Authority }), "--kafka-tls");

    [Fact]
    public async Task The_Kafka_address_that_the_primary_gives_its_clients_is_tried_too()
    {
        var pair = _pair.Attached(TopicFilter.All);
        var old = _pair.GatewayOfA.Address.Authority;
        ScriptedPair.Configure(_pair.B, "b", pair with { Clusters = [pair.Find("a"), pair.Find("b")! with { Kafka = old }] });
        _pair.B.Answer("/health", new { kafka = _pair.B.Address.Authority });

        var run = await _pair.Operator.RunAsync("drill", "--region", "--kafka-tls", "--cluster", "a");

        Assert.Single(run.Lines, l => l.StartsWith($"WRONG  Kafka address: {old} ", StringComparison.Ordinal));
    }

    private async Task<string> AssertFailsAsync(string check, Action fault, params string[] options)
    {
        fault();

        var run = await _pair.Operator.RunAsync(["drill", "--region", .. options, "--probe-timeout", "1", "--cluster", "a"]);

        Assert.Equal(1, run.ExitCode);
        var failure = Assert.Single(run.Lines, l => l.StartsWith("WRONG", StringComparison.Ordinal));
        Assert.StartsWith($"WRONG  {check}: ", failure, StringComparison.Ordinal);
        return failure;
    }

    private void Expect(PromotionMode mode) => ScriptedPair.Configure(
        _pair.B, "b", _pair.Attached(TopicFilter.All), new(1, 0, 0, [], [], 0, 0, []) { Topics = new([], null) { Cut = new(mode) } });

    private void ConfigureWitness()
    {
        var configuration = _pair.Attached(TopicFilter.All) with { MaxLagMs = 0, Witness = new(Protected.Uri) };
        ScriptedPair.Configure(_pair.A, "a", configuration);
        ScriptedPair.Configure(_pair.B, "b", configuration);
    }

    private void Witness(WitnessStatus ofA, WitnessStatus ofB)
    {
        _pair.A.Answer("/api/mirror", Healthy with { Witness = ofA });
        _pair.B.Answer("/api/mirror", Healthy with { Witness = ofB });
    }

    private static void Nodes(ScriptedControlPlane plane, params NodeProbeResult[] nodes) =>
        plane.Answer("/api/mirror/probe", new PairProbeView(nodes));

    private static void Probe(ScriptedControlPlane plane, bool passes)
    {
        var probe = new TriggerProbeView(7, [new("durable", passes)]);
        plane.Answer("/api/probes", probe);
        plane.Answer("/api/probes/7", probe);
    }
}
