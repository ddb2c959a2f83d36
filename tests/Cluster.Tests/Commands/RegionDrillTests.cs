using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What makes <c>drill --region</c> fail, and what does not.</summary>
public sealed class RegionDrillTests
{
    private const string Drill = "drill --region --kafka-tls false --probe-timeout 2";
    private const string Update = "PUT /api/replicate-configuration", NodeProbe = "POST /mirror/probe";
    private const string NewSecret = "a-secret-that-the-other-cluster-does-not-have";

    private static readonly TimeSpan ForGood = TimeSpan.FromHours(1);

    private Pair _pair = null!;

    private TestCluster Cluster => _pair.Cluster;

    private Region A => Cluster.A;

    private Region B => Cluster.B;

    [Fact, Tier(Tier.Nightly)]
    public Task A_healthy_pair_passes_from_either_cluster_and_only_dry_runs_and_probes_are_sent() => RunAsync(async () =>
    {
        var changes = new SortedSet<string>(StringComparer.Ordinal);
        A.ControlPlane.Middleware.Add(RecordAsync);
        B.ControlPlane.Middleware.Add(RecordAsync);

        foreach (var region in Cluster.Regions)
        {
            var (atA, atB) = (Tap.Watch(A.ControlPlane, "PUT *"), Tap.Watch(B.ControlPlane, "PUT *"));

            var report = JsonSerializer.Deserialize<JsonElement>(await Cluster.ExpectAsync($"{Drill} --json -c {region}"));

            Assert.Equal(("b", true), (report.GetProperty("secondary").GetString(), report.GetProperty("passed").GetBoolean()));
            Assert.True(Assert.Single(atA.Requests).BodyAs<UpdateReplicateConfigurationRequest>() is { ForceUpdate: false, DryRun: true });
            Assert.True(Assert.Single(atB.Requests).BodyAs<UpdateReplicateConfigurationRequest>() is { ForceUpdate: true, DryRun: true });
        }

        Assert.Equal(["POST /api/mirror/probe", "POST /api/probes", Update], changes);

        // Every request of the operator but a GET names its author.
        Task RecordAsync(HttpContext http, RequestDelegate next)
        {
            if (http.Request.Headers.ContainsKey(BatonHeaders.By))
            {
                changes.Add($"{http.Request.Method} {http.Request.Path}");
            }

            return next(http);
        }
    });

    [Fact]
    public Task A_primary_that_is_down_does_not_fail_it_and_a_secondary_that_is_down_does() => RunAsync(async () =>
    {
        A.KillForNow();
        await UntilInterruptedAsync();
        await Cluster.ExpectAsync($"{Drill} -c a", 0, "The drill passed: b can be promoted now.");
        await Cluster.ExpectAsync($"{Drill} -c b", 0, "The drill passed: b can be promoted now.");

        await A.StartAsync();
        B.KillForNow();
        await AssertFailsAsync("clusters");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_key_or_client_secret_that_one_cluster_rejects_fails_it() => RunAsync(async () =>
    {
        foreach (var (region, check) in new[] { (B, "promotion"), (A, "configuration") })
        {
            Cluster.Operator.SaveSecrets(region, secrets => secrets with { AdminKey = "wrong" });
            await AssertFailsAsync(check);
            Cluster.Operator.SaveSecrets(region);
        }

        await RestartAsync(A.Gateways[0], $"Cluster:ClientSecret={NewSecret}");
        await AssertFailsAsync("client secret");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_token_that_only_the_failback_would_use_fails_it_and_names_the_rotation() => RunAsync(async () =>
    {
        await ChangeReplicationSecretAsync(B, B.ControlPlane);

        var run = await AssertFailsAsync("replication token on a");

        Assert.Contains("`baton attach b --cluster a --rotate-tokens`", run.Row("WRONG"), StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_rejected_token_is_not_reported_again_as_a_broken_link() => RunAsync(async () =>
    {
        await ChangeReplicationSecretAsync(A, A.ControlPlane, A.Nodes[0]);
        await UntilInterruptedAsync();

        await AssertFailsAsync("replication token");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_broken_link_to_a_running_primary_fails_it_and_so_does_a_change_that_it_holds_back() => RunAsync(async () =>
    {
        await Cluster.ExpectAsync("rpo 5000 --yes -c a");
        CutBetweenRegions();
        await UntilInterruptedAsync();
        await AssertFailsAsync("lag", "replication token", "replication token on a");

        await Cluster.ExpectAsync("rpo off -c a");
        await AssertFailsAsync("lag", "replication token", "replication token on a", "configuration");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_or_queue_function_that_does_not_run_the_probe_fails_it() => RunAsync(async () =>
    {
        var tap = Tap.Reject(B.Nodes[0], NodeProbe, 503);
        await AssertFailsAsync("replication token");
        tap.Remove();

        foreach (var (region, check) in new[] { (B, QueueNames.Urgent), (A, $"{QueueNames.Urgent} on a") })
        {
            region.Queues.Triggers.Remove(QueueNames.Urgent, out var function);
            await AssertFailsAsync(check);
            region.Queues.Triggers.Add(QueueNames.Urgent, function!);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task One_of_several_gateways_or_a_node_with_other_token_settings_fails_it() => RunAsync(
        async () =>
        {
            Assert.Matches(@"\boff .* 6 servers", (await AssertPassesAsync()).Row("ok access tokens:"));

            string[] issuer = ["Oidc:Issuer=https://issuer.test", "Oidc:Audience=baton"];
            await RestartAsync(B.Gateways[1], issuer);
            Assert.Matches(@"\w{16} on b/b-gateway2[;.]", (await AssertFailsAsync("access tokens")).Row("WRONG"));

            await RestartAsync(B.Gateways[1]);
            await RestartAsync(A.Nodes[0], issuer);
            await _pair.UntilConnectedAsync();
            Assert.Matches(@"\w{16} on a/a-node1[;.]", (await DrillAsync()).Row("WRONG access tokens"));
        },
        Pair.Plan with { Gateways = 2 });

    // That a secondary has no cut or is slow cannot be brought about reliably.
    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_without_a_cut_fails_it_and_so_does_a_problem_that_only_the_primary_reports() => RunAsync(async () =>
    {
        var tap = Tap.Rewrite<UpdateReplicateConfigurationResponse>(B.ControlPlane, Update, (_, dryRun) => dryRun with
        {
            Promotion = dryRun.Promotion! with { Topics = dryRun.Promotion!.Topics!.PromotedAs(PromotionMode.KeepAll) },
        });
        await AssertFailsAsync("promotion mode");
        tap.Remove();

        Tap.Rewrite<MirrorStatus>(A.ControlPlane, "GET /api/mirror", (_, mirror) => mirror with { Problems = ["Cluster b is slow."] });
        await AssertFailsAsync("lag");
    });

    [Fact]
    public Task A_channel_without_a_leader_fails_it() => RunAsync(async () =>
    {
        B.Nodes[0].KillForNow();
        await _pair.Secondary.ControlAsync<JsonElement>(HttpMethod.Post, "api/nodes/b-node1/failed", new NodeFailedRequest("killed"));
        await Cluster.EventuallyAsync("b-ch0 has no leader", async () => (await _pair.Secondary.ChannelAsync("b-ch0")).Leader is null);

        var run = await DrillAsync();

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("b-ch0", run.Row("WRONG leaders: "), StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_Kafka_address_that_serves_something_else_fails_it_also_if_only_the_primary_still_gives_it_out() => RunAsync(async () =>
    {
        await RestartAsync(B.Gateways[0], $"Kafka:AdvertisedPort={Server.HttpPort}");
        await AssertFailsAsync("Kafka login");

        await _pair.AttachAsync();
        await RestartAsync(B.Gateways[0]);
        (await AssertFailsAsync("Kafka address")).Row($"WRONG Kafka address: {B.Address}:{Server.HttpPort} ");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_pair_name_that_one_cluster_lacks_or_spells_otherwise_fails_it() => RunAsync(async () =>
    {
        string[] named = ["Kafka:PairPort=0", "Kafka:PairAdvertisedHost=pair.test"];
        Assert.DoesNotContain("pair name", (await AssertPassesAsync()).Output, StringComparison.Ordinal);

        await RestartAsync(A.Gateways[0], named);
        Assert.Contains("none on b/b-gateway1", (await AssertFailsAsync("pair name")).Row("WRONG pair name"), StringComparison.Ordinal);

        await RestartAsync(B.Gateways[0], [.. named, "Kafka:PairAdvertisedPort=1"]);
        await AssertFailsAsync("pair name");

        await RestartAsync(B.Gateways[0], named);
        Assert.Contains("both clusters listen for pair.test:9093", (await AssertPassesAsync()).Output, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cluster_that_would_take_writes_after_a_rebuild_is_a_note() => RunAsync(async () =>
    {
        await RestartAsync(A.ControlPlane, ["Cluster:Paired=true"]);
        (await AssertPassesAsync()).Row("note rebuild: Cluster:Paired=true is missing on b.");

        await RestartAsync(B.ControlPlane, ["Cluster:Paired=true"]);
        Assert.DoesNotContain("Cluster:Paired", (await AssertPassesAsync()).Output, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_cluster_that_cannot_use_the_witness_fails_it() => RunWithWitnessAsync(async () =>
    {
        var witness = Cluster.Accounts[^1];
        witness.Faults = (caller, _) => caller.Region == "a" ? StorageFault.Throttled : StorageFault.None;
        await AssertFailsAsync("witness on a");

        witness.Faults = (caller, _) => caller.Region == "b" ? StorageFault.Throttled : StorageFault.None;
        await AssertFailsAsync("promotion", "witness");
        witness.Heal();

        A.ControlPlane.KillForNow();
        await AssertFailsAsync("witness on a");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_channel_that_the_update_after_a_promotion_lacks_or_a_node_that_cannot_report_fails_it() => RunWithWitnessAsync(async () =>
    {
        foreach (var (region, check) in new[] { (A, "failback on a"), (B, "failback") })
        {
            await Cluster.ExpectAsync($"create new-in-{region} -c {region}");
            (await DrillAsync()).Row($"WRONG {check}: {region} would reject");
            await _pair.AttachAsync();
            await Cluster.ExpectEventuallyAsync($"{Drill} -c a");
        }

        Cluster.Network.Cut((from, to) => from.Host == B.Nodes[0].Host && to.Host == B.Queues.Host, ForGood);
        await AssertFailsAsync("witness reports");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_is_not_listed_is_reported_once_with_the_reason_of_the_primary() => RunAsync(async () =>
    {
        await _pair.SetWitnessAsync(TimeSpan.FromSeconds(10));
        CutBetweenRegions();
        await Cluster.EventuallyAsync("a is alone", async () => (await _pair.Primary.MirrorAsync()).Witness!.Phase == WitnessPhase.Alone);

        var run = await DrillAsync();

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("this cluster acknowledges writes without b", run.Row("WRONG witness"), StringComparison.Ordinal);
    });

    private void CutBetweenRegions() => Cluster.Network.Cut((from, to) => (from.Region, to.Region) is ("a", "b") or ("b", "a"), ForGood);

    private Task UntilInterruptedAsync() =>
        Cluster.EventuallyAsync("b fetches nothing", async () => (await _pair.Secondary.MirrorAsync()).Links is [{ IsConnected: false }]);

    private async Task RestartAsync(Server server, params string[] settings)
    {
        server.Settings.Clear();
        server.Settings.AddRange(settings);
        server.Kill(TimeSpan.FromMilliseconds(100));
        await server.UntilStartedAsync();
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
    }

    private async Task ChangeReplicationSecretAsync(Region region, params Server[] servers)
    {
        Cluster.Operator.SaveSecrets(region, secrets => secrets with { ReplicationSecret = NewSecret });
        foreach (var server in servers)
        {
            await RestartAsync(server, $"Cluster:ReplicationSecret={NewSecret}");
        }
    }

    private Task<CommandResult> DrillAsync() => Cluster.Operator.RunAsync($"{Drill} -c a");

    private async Task<CommandResult> AssertPassesAsync()
    {
        var run = await DrillAsync();
        Assert.True(run.Succeeded, run.Output);
        return run;
    }

    /// <summary>Asserts that exactly these checks fail.</summary>
    private async Task<CommandResult> AssertFailsAsync(params string[] checks)
    {
        var run = await DrillAsync();
        var failed = run.Rows.Where(row => row.StartsWith("WRONG ", StringComparison.Ordinal)).Select(row => row.Split(':')[0][6..]);
        Assert.True(
            run.ExitCode == 1 && failed.SequenceEqual(checks, StringComparer.Ordinal),
            $"Expected {string.Join(", ", checks)} to fail, but got exit code {run.ExitCode}:\n{run.Output}");
        return run;
    }

    private Task RunWithWitnessAsync(Func<Task> test) => RunAsync(async () =>
    {
        await _pair.SetWitnessAsync(TimeSpan.FromHours(1));
        await Cluster.ExpectEventuallyAsync($"{Drill} -c a");
        await test();
    });

    private Task RunAsync(Func<Task> test, ClusterPlan? plan = null) => Pair.RunAsync(plan ?? Pair.Plan, async pair =>
    {
        _pair = pair;
        await Cluster.EventuallyAsync("b has a cut", async () => (await pair.Secondary.MirrorAsync()).Cut?.Mode == PromotionMode.Cut);
        await test();
    });
}
