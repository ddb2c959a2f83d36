using System.Text;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Promotion.Witness;
using Baton.Deployment.Secrets;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What the commands send and print for a pair with a witness.</summary>
public sealed class WitnessCommandTests
{
    private const string Update = "PUT /api/replicate-configuration";
    private const string Alone = "acknowledges writes without b";

    private static readonly TimeSpan ShortDelay = TimeSpan.FromSeconds(10), LongDelay = TimeSpan.FromHours(1);

    [Fact, Tier(Tier.Nightly)]
    public Task Set_takes_the_URL_from_each_source_and_sends_its_query_as_the_token() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (cluster, url, file) = (pair.Cluster, pair.Cluster.WitnessUrl, pair.Cluster.Operator.PathOf("witness.url"));
        var expected = new WitnessConfiguration(url.Split('?')[0]) { Token = url.Split('?')[1], DelayMs = 90_000 };
        OwnerOnlyFile.Write(file, Encoding.UTF8.GetBytes($"{url}\n"));
        await cluster.ExpectAsync("rpo 0 --yes -c a");
        var updates = Tap.Watch(cluster.A.ControlPlane, Update);

        await cluster.ExpectAsync($"witness set {url} -c a", 1, "Type a to go on");
        await cluster.ExpectAsync("witness set https://third.test/witness?sv=1&sig=x --yes -c a", 1, "must name a blob");
        await cluster.ExpectAsync("witness set http://third.test/witness/pair?sv=1&sig=x --yes -c a", 1, "must use https");
        Assert.Empty(updates.Requests);

        const string other = "https://other.test/not/this";
        foreach (var (arguments, variable) in new[] { ($" {url}", other), ("", url), ($" --url-file {file}", other) })
        {
            cluster.Operator.Variables["BATON_WITNESS_URL"] = variable;

            await cluster.ExpectAsync($"witness set{arguments} --delay 1m30s --yes -c a", 0, "The pair is protected.");

            Assert.Equal((arguments, expected), (arguments, Sent(updates).Configuration!.Witness));
            await cluster.ExpectAsync("witness remove --yes -c a");
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Set_fails_if_only_the_primary_can_write_the_blob() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await cluster.ExpectAsync("rpo 0 --yes -c a");
        cluster.Accounts[^1].Faults = (caller, request) =>
            caller.Region == "b" && request.Method == HttpMethod.Put ? StorageFault.Throttled : StorageFault.None;

        await cluster.ExpectAsync($"witness set {cluster.WitnessUrl} --wait 5 --yes -c a", 1, "\n! The pair is unprotected");

        await cluster.ExpectAsync("witness -c a", 0, "The pair is protected.");
    });

    [Fact]
    public Task While_the_primary_is_alone_each_command_says_so() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.SetWitnessAsync(ShortDelay);
        cluster.B.KillForNow();
        var updates = Tap.Watch(cluster.A.ControlPlane, Update);

        await cluster.ExpectEventuallyAsync("witness -c a", 1, Alone);
        await cluster.ExpectEventuallyAsync("status -c a", 1, "interrupted  0 (suspended)");
        await cluster.ExpectAsync("status -c a", 1, Alone);
        await cluster.ExpectAsync("rpo -c a", 0, "RPO 0 is suspended");

        await cluster.ExpectAsync("witness set --delay 45s --wait 1 --yes -c a", 1, Alone);
        var sent = Sent(updates).Configuration!.Witness!;
        Assert.Equal((cluster.WitnessUrl.Split('?')[0], 45_000), (sent.Uri, sent.DelayMs));

        await cluster.ExpectAsync("rpo off -c a");
        await cluster.ExpectAsync("rpo 0 --yes -c a", 0, "RPO 0 is suspended");
        Assert.Equal(0, Sent(updates).Configuration!.MaxLagMs);

        Assert.Matches(
            "Warning: b is not connected.*writes stop",
            await cluster.ExpectAsync("witness remove --ignore-witness --yes -c a"));
        Assert.True(Sent(updates) is { IgnoreWitness: true, Configuration: { Witness: null, Topics: not null, MaxLagMs: 0 } });
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_detach_drops_the_witness_and_each_command_passes_the_override_on() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.SetWitnessAsync(LongDelay);
        var witness = (await pair.Primary.GetAsync<ReplicateConfigurationView>("api/replicate-configuration")).Configuration!.Witness;
        var updates = Tap.Watch(pair.Cluster.A.ControlPlane, Update);
        Assert.NotNull(witness);

        foreach (var (command, kept) in new[] { ("attach b --include orders", witness), ("rpo off", witness), ("detach", null) })
        {
            await pair.Cluster.ExpectAsync($"{command} --ignore-witness --yes -c a");

            Assert.Equal((command, true, kept), (command, Sent(updates).IgnoreWitness, Sent(updates).Configuration!.Witness));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Promote_shows_the_refusal_of_the_witness_which_force_does_not_override() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.SetWitnessAsync(LongDelay);
        await cluster.ExpectAsync("rpo off -c a");
        var updates = Tap.Watch(cluster.B.ControlPlane, Update);

        await AssertRefusedAsync(409);
        cluster.Accounts[^1].Throttle();
        await AssertRefusedAsync(503);

        await cluster.ExpectAsync("promote --force --ignore-witness --yes -c b", 0, "b accepts writes");
        Assert.True(Sent(updates) is { ForceUpdate: true, IgnoreWitness: true, DryRun: not true });

        async Task AssertRefusedAsync(int status)
        {
            var run = await cluster.Operator.RunAsync("promote --force --yes -c b");

            foreach (var request in updates.Requests)
            {
                Assert.True(request.BodyAs<UpdateReplicateConfigurationRequest>().DryRun);
            }

            var refusal = await pair.Secondary.ControlAsync<object>(
                HttpMethod.Put, "api/replicate-configuration", Sent(updates) with { IgnoreWitness = false });
            Assert.Equal((1, status), (run.ExitCode, refusal.Status));
            run.Row($"FAIL the witness allows it {refusal.Problem!.Detail}");
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Promote_succeeds_without_a_request_on_a_cluster_that_has_promoted_itself() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.SetWitnessAsync(ShortDelay);
        cluster.A.KillForNow();
        await cluster.EventuallyAsync("b is alone", async () => (await pair.Secondary.MirrorAsync()).Witness?.Phase == WitnessPhase.Alone);
        var updates = Tap.Watch(cluster.B.ControlPlane, Update);

        await cluster.ExpectEventuallyAsync("promote --yes -c b", 0, "b was already promoted through the witness.");

        Assert.Empty(updates.Requests);
    });

    private static UpdateReplicateConfigurationRequest Sent(Tap updates) =>
        updates.Requests[^1].BodyAs<UpdateReplicateConfigurationRequest>();
}
