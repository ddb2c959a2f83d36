using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Repair;
using Baton.Core.Runtime.Json;
using Baton.Functions.Repair;
using Baton.Functions.Runtime;
using Baton.Storage.Wal;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Commands;

/// <summary>A repair is an operation: it outlasts its terminal, its nodes and the control plane, within the confirmed loss.</summary>
public sealed class RepairOperationTests
{
    private const string Channel = "t-0", Loss = "loses offset 1.";

    private static readonly ClusterPlan Plan = new() { Nodes = 1, Gateways = 1, Settings = LogDamage.Settings };

    [Fact]
    public Task A_repair_goes_on_without_its_terminal_and_shows_its_result_as_an_operation() => TestCluster.RunAsync(Plan, async c =>
    {
        var a = await DamagedAsync(c);
        var terminal = c.Network.Spawn("terminal");
        var applied = OnFirstApply(c.A.Nodes[0], () => terminal.Kill());

        _ = c.Operator.RunAsync(["repair", "--yes", "--reason", "bit rot"], terminal);
        await applied;

        var id = Assert.Single(await a.GetAsync<List<Operation>>("api/operations"), o => RepairIds.IsRepair(o.Id)).Id;
        await c.ExpectAsync("operation", 0, id);
        Assert.Contains("1 channel of 1 repaired.", await c.ExpectAsync($"operation {id} --wait", 0, Loss), StringComparison.Ordinal);
        var entry = Assert.Single(await c.A.TimelineRowsAsync(), e => e.Kind == TimelineKinds.Repair);
        Assert.Equal((id, "bit rot"), (entry.OperationId, entry.Reason));
        Assert.Equal("first third fourth fifth", await a.TextsAsync(Channel));
    });

    [Theory]
    [ExtraData("node", 1)]
    [ExtraData("node", 120)]
    [InlineData("control plane", 1)]
    [InlineData("control plane", 120)]
    public Task A_repair_outlasts_a_restart(string killed, int seconds) => TestCluster.RunAsync(Plan, async c =>
    {
        var a = await DamagedAsync(c);
        var server = killed == "node" ? c.A.Nodes[0] : c.A.ControlPlane;
        var applied = OnFirstApply(c.A.Nodes[0], () => server.Kill(TimeSpan.FromSeconds(seconds)));

        await c.ExpectAsync("repair --yes", 0, "1 channel of 1 repaired.");

        Assert.True(applied.IsCompleted);
        Assert.Equal("first third fourth fifth", await a.TextsAsync(Channel));
        await c.ExpectEventuallyAsync("status");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_repair_continues_on_the_next_leader() => TestCluster.RunAsync(Plan with { Nodes = 2 }, async c =>
    {
        var a = await DamagedAsync(c);
        var leader = await a.LeaderAsync(Channel);
        var applied = OnFirstApply(leader, leader.KillForNow);

        await c.ExpectAsync("repair", 0, "1 channel of 1 repaired.");

        Assert.True(applied.IsCompleted);
        Assert.Equal("first second third fourth fifth", await a.TextsAsync(Channel));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_loss_that_has_grown_since_its_confirmation_ends_the_repair() => TestCluster.RunAsync(Plan, async c =>
    {
        var a = await DamagedAsync(c);
        _ = OnFirstApply(c.A.Nodes[0], () =>
        {
            c.A.Nodes[0].Kill(TimeSpan.FromSeconds(1));
            c.DamageMessage(Channel, "fourth");
        });

        var output = await c.ExpectAsync("repair --yes", 1, "0 channels of 1 repaired.");

        Assert.Matches("not confirmed: .*loses offset 3", output);
        Assert.DoesNotContain(await a.TimelineAsync(), e => e.Kind == TimelineKinds.Repair);
        await c.ExpectAsync("operation", 0, "failed");
        await c.ExpectAsync("repair --yes", 0, "loses offset 3.");
    });

    [Fact]
    public Task Two_operators_at_once_both_succeed_and_the_log_is_rewritten_once() => TestCluster.RunAsync(Plan, async c =>
    {
        var a = await DamagedAsync(c);
        var term = (await a.ChannelAsync(Channel)).Term;
        string[] scans = [await ScanAsync(a), await ScanAsync(a)];

        var repairs = await Task.WhenAll(scans.Concat(scans).Select(scan => ConfirmAsync(a, scan)));
        await c.ExpectAsync("repair --yes");

        Assert.Equal(2, repairs.Distinct(StringComparer.Ordinal).Count());
        await Task.WhenAll(repairs.Select(c.A.UntilSucceededAsync));
        Assert.Equal(term + RepairTerms.Count, (await a.ChannelAsync(Channel)).Term);
    });

    [Fact]
    public Task No_record_is_given_up_while_the_scan_of_the_metadata_fails() => TestCluster.RunAsync(Plan, async c =>
    {
        var a = await DamagedAsync(c);
        var refusal = new ChannelRepair(MetadataChannel.Name, RepairStatus.Failed) { Error = "Promote b." };
        Tap.Rewrite<RepairView>(c.A.Nodes[0], "POST /repair", (_, view) => view with { Channels = [refusal, .. view.Channels] });

        await c.ExpectAsync("repair --yes", 1, "Promote b.");
        var repair = await c.A.EndOfAsync(await ConfirmAsync(a, await ScanAsync(a)));

        Assert.Equal(OperationStatus.Failed, repair.Status);
        Assert.DoesNotContain(await a.TimelineAsync(), e => e.Kind == TimelineKinds.Repair);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondarys_scan_is_not_applied_after_its_promotion() =>
        Pair.RunAsync(Pair.Plan with { Settings = LogDamage.Settings }, async pair =>
        {
            var c = pair.Cluster;
            await WriteAsync(c);
            await pair.UntilEqualAsync();
            await c.FlushJournalsAsync(c.B);
            Assert.NotNull(c.B.Storage.DamageLog($"{Channel}/", "second"));
            var scan = await ScanAsync(c.B.Client);
            Assert.False(Assert.Single((await c.B.Client.GetAsync<RepairView>($"api/repairs/{scan}")).Channels).LosesRecords());
            c.A.LoseUntilReleased();
            await pair.PromoteAsync();

            var repair = await c.B.EndOfAsync(await ConfirmAsync(c.B.Client, scan));

            Assert.Matches("not confirmed: .*loses offset 1", repair.Error?.Detail);
            await c.ExpectAsync("repair --yes -c b", 0, Loss);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_scan_without_a_node_ends_and_calls_no_log_whole() => TestCluster.RunAsync(Plan, async c =>
    {
        await WriteAsync(c);
        c.A.Nodes[0].KillForNow();

        await c.ExpectAsync($"repair {Channel} --dry-run", 1, "The scan failed for 1 partition");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Status_advises_one_repair_for_several_partitions_whose_blobs_are_printed_whole() => TestCluster.RunAsync(Plan, async c =>
    {
        var a = c.A.Client;
        await c.ExpectAsync("topics create Orders --partitions 3");
        var channels = Assert.Single(await a.TopicsAsync()).Partitions.Select(p => p.Channel).ToList();
        await Task.WhenAll(channels.Select(channel => a.AppendAsync(channel, "first")));
        await c.FlushJournalsAsync();
        channels.ForEach(channel => c.DamageMessage(channel, "first"));

        await c.ExpectAsync("repair --dry-run", 1, $"  {new WalSegment(1, 1).BlobName(channels[2])}");

        Assert.DoesNotContain("baton repair Orders", await c.ExpectAsync("status", 1, "Run `baton repair`."), StringComparison.Ordinal);
        await c.ExpectAsync("repair --yes", 0, "3 channels of 3 repaired.");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_largest_clusters_reports_are_stored_and_the_first_of_two_writers_wins() => TestCluster.RunAsync(Plan, async c =>
    {
        var store = c.A.ControlPlane.Service<RepairStore>();
        var random = new Random(Seeds.First);
        var reports = Enumerable.Range(0, PartitionInitializer.MaxChannels)
            .Select(p => new ChannelRepair($"t-{p}", RepairStatus.Damaged) { Damage = [random.GetHexString(120)] })
            .ToList();
        var empty = await store.ReplaceAsync("scan-1", null, new RepairProgress([]), default);

        var first = await store.ReplaceAsync("scan-1", empty, empty.Progress with { View = new(false, 0, [], reports) }, default);
        var second = await store.ReplaceAsync("scan-1", empty, empty.Progress, default);

        Assert.Equal(first.Key, second.Key);
        Assert.Equal(reports.Select(r => r.Damage[0]), second.Progress.View.Channels.Select(r => r.Damage[0]));
    });

    private static async Task<string> ScanAsync(RegionClient client)
    {
        var id = (await client.ControlAsync<OperationAccepted>(HttpMethod.Post, "api/repairs/scan")).Value.OperationId;
        await client.Region.EndOfAsync(id);
        return id;
    }

    private static async Task<string> ConfirmAsync(RegionClient client, string scan) =>
        (await client.ControlAsync<OperationAccepted>(HttpMethod.Post, $"api/repairs/{scan}/confirm")).Value.OperationId;

    /// <summary>Acts before the node gets the first request to rewrite a log.</summary>
    private static Task OnFirstApply(Server node, Action act)
    {
        var applied = new TaskCompletionSource();
        Tap.Intercept(node, "POST /repair", async (http, next) =>
        {
            var request = await http.Request.ReadFromJsonAsync<RepairRequest>(BatonJson.Options);
            http.Request.Body.Position = 0;
            if (request!.Apply is not null && applied.TrySetResult())
            {
                act();
            }

            await (node.Process.IsAlive ? next(http) : Task.CompletedTask);
        });
        return applied.Task;
    }

    /// <summary>Writes five blocks to a partition with a replica on each node.</summary>
    private static async Task WriteAsync(TestCluster cluster)
    {
        await cluster.A.Client.RunAsync(new CreateTopic("t", 1, cluster.Plan.Nodes));
        await cluster.Operator.InsistAsync("status -c a");
        foreach (var text in (string[])["first", "second", "third", "fourth", "fifth"])
        {
            await cluster.A.Client.AppendAsync(Channel, text);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
    }

    private static async Task<RegionClient> DamagedAsync(TestCluster cluster)
    {
        await WriteAsync(cluster);
        await cluster.FlushJournalsAsync();
        cluster.DamageMessage(Channel, "second");
        return cluster.A.Client;
    }
}
