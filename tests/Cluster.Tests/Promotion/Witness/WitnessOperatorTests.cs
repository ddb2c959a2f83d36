using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Promotion.Witness;

/// <summary>The commands of a pair with a witness. Its delay is an hour, so no cluster promotes itself.</summary>
public sealed class WitnessOperatorTests
{
    private const string Protected = "The pair is protected.";

    [Fact, Tier(Tier.Nightly)]
    public Task An_operator_sets_a_witness_changes_roles_and_limits_through_it_and_removes_it() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await cluster.ExpectAsync($"witness set {cluster.WitnessUrl} --yes -c a", 1, "needs RPO 0");
        await pair.SetWitnessAsync(TimeSpan.FromHours(1));
        await cluster.ExpectAsync("witness -c b", 0, Protected);
        await cluster.ExpectEventuallyAsync("status -c a", 0, "delay 60 min, protected");
        await cluster.ExpectEventuallyAsync("drill --region --kafka-tls false -c b", 0, "promotion mode: lossless");

        await cluster.ExpectAsync("rpo off -c a", 0, "The pair is unprotected");
        await cluster.ExpectAsync("status -c b", 1, "! The pair is unprotected");
        await cluster.ExpectAsync("promote --force --yes -c b", 1, "FAIL  the witness allows it");
        await cluster.ExpectAsync("rpo 0 --yes -c a", 0, "RPO 0");
        await cluster.ExpectEventuallyAsync("witness -c a", 0, Protected);

        await cluster.ExpectAsync("switchover b --yes -c a", 0, "b accepts writes");
        await cluster.ExpectEventuallyAsync("witness -c b", 0, Protected);
        await cluster.ExpectEventuallyAsync("drill --region --kafka-tls false -c b", 0, "without TLS accepts the client secret");

        cluster.B.KillForNow();
        await cluster.ExpectAsync("promote --yes -c a", 0, "No write that b acknowledged is lost");
        Assert.True((await cluster.A.Client.MirrorAsync()).Witness!.Record!.IsClaimedBy("a", "b"));
        await cluster.ExpectEventuallyAsync("status -c a", 1, "0 (suspended)");
        await cluster.ExpectAsync("promote --yes -c a", 0, "a was already promoted");
        await cluster.ExpectAsync("rpo off -c a", 0, "no lag limit");
        await cluster.ExpectAsync("rpo 0 --yes -c a", 0, "RPO 0 is suspended");
        await cluster.ExpectAsync("witness remove --ignore-witness --yes -c a", 0, "Warning: b is not connected");
        await cluster.ExpectAsync("witness -c a", 0, "No witness is set");
    });

    [Fact]
    public Task A_lost_witness_refuses_each_change_until_the_operator_overrides_it() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (cluster, witness) = (pair.Cluster, pair.Cluster.Accounts[^1]);
        await pair.SetWitnessAsync(TimeSpan.FromHours(1));
        await cluster.ExpectAsync("attach b --exclude tmp --yes -c a", 0, "b follows a");
        await cluster.ExpectEventuallyAsync("witness -c a", 0, Protected);

        witness.Throttle();
        await cluster.ExpectAsync("drill --region --kafka-tls false -c a", 1, "WRONG  witness");
        await cluster.ExpectAsync("detach --yes -c a", 2, "--ignore-witness");
        await cluster.ExpectAsync("switchover b --yes -c a", 2, "--ignore-witness");
        await cluster.ExpectAsync("switchover b --ignore-witness --yes -c a", 0, "b accepts writes");
        await cluster.ExpectAsync("witness -c a", 0, "No witness is set");
        await cluster.ExpectAsync("witness -c b", 0, "No witness is set");

        witness.Heal();
        await cluster.ExpectAsync("rpo 0 --yes -c b", 0, "RPO 0");
        await cluster.ExpectAsync($"witness set {cluster.WitnessUrl} --delay 1h --yes -c b", 0, Protected);

        witness.Throttle();
        await cluster.ExpectAsync("promote --force --yes -c a", 1, "FAIL  the witness allows it");
        await cluster.ExpectAsync("promote --force --ignore-witness --yes -c a", 0, "Mode: consistent cut");
        await cluster.ExpectEventuallyAsync("status -c b", 1, "`baton salvage` lists what only");
        await cluster.ExpectAsync("attach b --yes -c a", 0, "Suspended since a promotion: the witness");
        await cluster.ExpectEventuallyAsync("status -c b", 0, "secondary of a");
    });
}
