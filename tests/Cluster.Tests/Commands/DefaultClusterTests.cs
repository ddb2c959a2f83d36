using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Commands;

/// <summary>Where a command without <c>--cluster</c> runs. The default is <c>b</c>, which was connected last.</summary>
public sealed class DefaultClusterTests
{
    private const string OnA = "so this command runs with --cluster a.";

    [Fact, Tier(Tier.Nightly)]
    public Task Changes_run_on_the_primary_and_say_so_on_standard_error() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        string[] changes =
        [
            "topics create t", "topics alter t --partitions 2", "topics produce t hello", "groups reset g --topic t --to-earliest --yes",
            "groups delete-offsets g --topic t --yes", "users add ann", "users grant ann --read --topic t",
            "users remove ann --yes", "topics delete t --yes", "topics restore t --yes", "attach b --exclude x --yes", "rpo 0 --yes",
            "rpo off --yes", "switchover b --dry-run", "detach b --yes",
        ];

        foreach (var change in changes)
        {
            var run = await cluster.Operator.RunAsync($"{change} --json");

            Assert.True(run.Succeeded, $"{change}: {run.Output}");
            Assert.Contains(OnA, run.Error, StringComparison.Ordinal);
            Assert.NotNull(JsonNode.Parse(run.Printed));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        }

        await cluster.ExpectAsync("topics tail t -c a", 0, "hello");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Reads_and_commands_about_one_cluster_stay() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        string[] commands = ["status", "topics", "rpo", "salvage", "promote --dry-run", "detach --yes", "attach a --dry-run"];

        foreach (var command in commands)
        {
            Assert.DoesNotContain(OnA, (await pair.Cluster.Operator.RunAsync(command)).Output, StringComparison.Ordinal);
        }

        await pair.Cluster.ExpectAsync("status -c a", 0, "primary of b");
    });

    [Fact]
    public Task A_named_secondary_refuses_and_names_the_flag() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Cluster.ExpectAsync("topics create t -c b", 1, "with --cluster a.");
        await pair.Cluster.ExpectAsync("rpo 0 --yes -c b", 1, "with --cluster a.");
        await pair.Cluster.ExpectAsync("switchover b --yes -c b", 1, "with --cluster a.");
        pair.Cluster.Operator.Variables["BATON_CLUSTER"] = "b";
        await pair.Cluster.ExpectAsync("users add ann", 1, "with --cluster a.");

        Assert.Empty(await pair.Primary.TopicsAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_primary_is_never_found_by_its_name_alone() => Pair.RunAsync(Pair.Plan with { Regions = 3 }, async pair =>
    {
        var cluster = pair.Cluster;
        await cluster.ExpectAsync("clusters --forget a --use b");
        Assert.Contains("--cluster a", await cluster.ExpectAsync("topics create t", 1, "is not connected"), StringComparison.Ordinal);

        await ConnectAsync(cluster.Regions[2], "a");
        await cluster.ExpectAsync("topics create t", 1, "connected as a is not paired with b");
        Assert.Empty(await cluster.Regions[2].Client.TopicsAsync());

        await ConnectAsync(cluster.A, "east");
        await cluster.ExpectAsync("topics create t", 0, "runs with --cluster east.");

        async Task ConnectAsync(Region region, string name)
        {
            var addresses = $"--url {region.ControlPlaneUrl} --gateway http://{region.Address}";
            await cluster.ExpectAsync($"connect {cluster.Operator.SaveSecrets(region)} {addresses} --name {name}");
            await cluster.ExpectAsync("clusters --use b");
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_that_has_detached_the_default_unheard_is_not_changed() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        cluster.B.KillForNow();
        await cluster.ExpectAsync("detach b --gone --yes -c a");
        await cluster.B.StartAsync();

        await cluster.ExpectEventuallyAsync("topics create t", 1, "Refused");

        Assert.Empty(await pair.Primary.TopicsAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_read_only_copy_changes_nothing_on_its_former_primary() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Cluster.ExpectAsync("detach b --read-only --yes -c a");
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        await pair.Cluster.ExpectAsync("topics create t", 1, "read-only");

        Assert.Empty(await pair.Primary.TopicsAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_superseded_default_sends_changes_to_its_successor() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Cluster.ExpectAsync("clusters --use a");
        await pair.SupersedeAsync();

        await pair.Cluster.ExpectEventuallyAsync("topics create t", 0, "a was superseded by b, so this command runs with --cluster b.");
        await pair.Cluster.ExpectEventuallyAsync("attach a --yes", 0, "a follows b.");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_the_secondary_has_for_itself_is_changed_there() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.ExpectAsync("topics create own -c a");
        await cluster.ExpectAsync("topics create own -c b");
        await cluster.Pair.AttachAsync("--exclude own");

        await cluster.Operator.RunAsync("topics delete own --yes");

        Assert.Single(await cluster.A.Client.TopicsAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_is_asked_for_its_role_once_and_only_as_the_default_of_several() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        var roles = Tap.Watch(cluster.A.Gateways[0], "GET /metadata/role");

        await cluster.ExpectAsync("topics create named -c a");
        await cluster.ExpectAsync("clusters --use a");
        await cluster.ExpectAsync("topics create several");
        await cluster.ExpectAsync("clusters --forget b");
        await cluster.ExpectAsync("topics create alone");

        Assert.Equal(1, roles.Count);
    });
}
