using System.Text.Json;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Promotion;
using Baton.Functions.Runtime;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Promotion;

[Tier(Tier.Quick)]
public sealed class ForcedPromotionTests
{
    [Fact]
    public Task A_promotion_makes_every_channel_writable_persists_once_and_reports_what_it_did() => ChannelPair.RunAsync(async pair =>
    {
        var b = pair.Secondary;
        await pair.StallAsync();
        await b.Client.CreateChannelAsync("ch3", 1);
        var (version, lastTick) = ((await b.StoredAsync()).Meta.Version, await SettledTickAsync(pair));

        var response = await b.UpdateAsync(await b.PromotionAsync());

        var (meta, report, id) = (response.Value.Meta, response.Value.Promotion!, response.Value.OperationId!);
        Assert.Equal((200, UpdateOutcome.Applied), (response.Status, response.Value.Outcome));
        Assert.Equal((ClusterRole.Standalone, version + 1, true), (meta.Role, meta.Version, meta.ForceUpdated));
        Assert.NotNull(meta.ForceUpdateTimestamp);
        Assert.Equal((3, 1, 1), (report.Channels, report.TransactionsRolledBack, report.BroadcastsSupplemented));
        Assert.Equal(new LastReplicated("ch1", lastTick, TimeTicks.ToInstant(lastTick)), report.LastReplicated[0]);
        Assert.True(report.LastReplicated[2] is { Channel: "ch3", TimeTick: 0, At: null, Problem: not null });
        Assert.Null(report.EstimatedLossWindowMs);
        Assert.Equal(Promoted.Steps, report.Steps.Select(step => step.Name));
        await Promoted.AssertAsync(b, id, "ch1_vcontrol ch2 ch3");
        foreach (var channel in (string[])["ch1", "ch2", "ch3"])
        {
            await b.Client.AppendAsync(channel, "after");
            Assert.Equal("after", await b.Client.TextsAsync(channel));
        }

        // A caller that got 202 finds the same in the operation.
        var operation = await b.Client.GetAsync<Operation>($"api/operations/{id}");
        Assert.Equal(response.Text, JsonSerializer.Serialize(operation.Result, BatonJson.Options));
        var entries = (await b.TimelineRowsAsync()).Where(entry => entry.OperationId == id).ToList();
        Assert.Equal([TimelineKinds.PromotionFinished, TimelineKinds.PromotionStarted], entries.Select(entry => entry.Kind));
        Assert.Contains("nothing had been replicated to ch3", entries[0].Summary, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_dry_run_says_what_would_be_lost_and_whose_leader_does_not_respond() => ChannelPair.RunAsync(async pair =>
    {
        var b = pair.Secondary;
        await pair.StallAsync();
        var lastTick = await SettledTickAsync(pair);
        Tap.Intercept(b.Nodes[0], "GET /channels/ch2/status", (http, _) =>
        {
            http.Abort();
            return Task.CompletedTask;
        });

        var expected = (await b.ApplyAsync(await b.PromotionAsync() with { DryRun = true })).Promotion!;

        Assert.Equal((2, 1, 1), (expected.Channels, expected.TransactionsRolledBack, expected.BroadcastsSupplemented));
        Assert.Equal(new LastReplicated("ch1", lastTick, TimeTicks.ToInstant(lastTick)), expected.LastReplicated[0]);
        Assert.Contains("node b-node1", expected.LastReplicated[1].Problem, StringComparison.Ordinal);
        Assert.Null(expected.EstimatedLossWindowMs);
    });

    [Fact]
    public Task Two_force_updates_at_once_are_one_promotion_with_two_equal_responses() => TwoChannels.SecondaryAsync(async a =>
    {
        // It is held before it persists until both have asked, and before its end for a third that finds the configuration in force.
        var (bothAsked, allAsked, request) = (new TaskCompletionSource(), new TaskCompletionSource(), await a.PromotionAsync());
        a.Engine.BeforeActivity = name => name == nameof(CompletePromotion) ? bothAsked.Task : Task.CompletedTask;
        a.Storage.Before = call =>
            bothAsked.Task.IsCompleted && OperationCalls.NameOf(call) == "POST Timeline" ? allAsked.Task : Task.CompletedTask;
        var both = Task.WhenAll(a.UpdateAsync(request), a.UpdateAsync(request));
        await a.Client.Cluster.UntilAsync("the channels are promoted", () => a.Engine.Runs(nameof(PromoteChannels)) > 0);
        var operations = a.ControlPlane.Service<OperationStore>();
        await a.Client.Cluster.EventuallyAsync(
            "both have asked", async () => (await operations.ListRunningAsync(default)).Any(head => head.Requests == 2));
        bothAsked.SetResult();
        await a.UntilStoredAsync("is promoted", stored => stored.Meta.ForceUpdated);
        var third = await a.Client.ControlAsync<OperationAccepted>(HttpMethod.Put, RegionUpdates.Path, request with { WaitMs = 0 });
        allAsked.SetResult();

        var responses = await both;
        Assert.Equal((UpdateOutcome.Applied, responses[0].Text), (responses[1].Value.Outcome, responses[1].Text));
        Assert.Equal((202, responses[0].Value.OperationId), (third.Status, third.Value.OperationId));
        Assert.Single(a.Engine.InstanceIds, id => id.StartsWith("promote-", StringComparison.Ordinal));
        await Promoted.AssertAsync(a, third.Value.OperationId);
    });

    [Fact, Tier(Tier.Gate)]
    public Task A_channel_that_fails_is_shown_and_retried_for_longer_than_one_history_while_the_others_stay_done() =>
        TwoChannels.SecondaryAsync(async a =>
        {
            var done = Tap.Watch(a.Nodes[0], "POST /channels/ch1/control");
            var failing = Tap.Reject(a.Nodes[0], "POST /channels/ch2/control", StatusCodes.Status503ServiceUnavailable);

            var id = await a.BeginUpdateAsync(await a.PromotionAsync());
            Assert.Equal("Append", (await a.UntilStepSaysAsync(id, "waiting for ch2")).Name);
            await a.Client.Cluster.UntilAsync(
                "the orchestration has begun afresh", () => failing.Count > Backoff.RoundsPerExecution + 2, TimeSpan.FromMinutes(6));
            Assert.False((await a.StoredAsync()).Meta.ForceUpdated);
            failing.Remove();

            await Promoted.AssertAsync(a, id);
            Assert.Single(done.Requests);
            Assert.Single(a.Engine.InstanceIds, instance => instance.StartsWith("promote-", StringComparison.Ordinal));
        });

    [Fact]
    public Task A_channel_whose_leader_is_dead_is_failed_over_first() =>
        TwoChannels.SecondaryAsync(TwoChannels.Plan with { Nodes = 2 }, async a =>
        {
            var (before, request) = (await a.Client.ChannelAsync("ch2"), await a.PromotionAsync());
            var survivor = a.Nodes.Single(node => node.Host != before.Leader);
            _ = new UrgentQueue(a);
            a.Client.NodeOf(before.Leader!).KillForNow();

            Assert.Equal(UpdateOutcome.Applied, (await a.ApplyAsync(request)).Outcome);

            var after = await a.Client.ChannelAsync("ch2");
            Assert.Equal((survivor.Host, before.Term + 1), (after.Leader, after.Term));
            Assert.True(await a.Client.LeadsAsync(survivor, "ch2"));
            Assert.Contains(await a.TimelineRowsAsync(), e => e.Summary.Contains("for a control message", StringComparison.Ordinal));
        });

    [Fact, Tier(Tier.Gate)]
    public Task The_chosen_mode_is_stored_with_the_configuration_until_the_cluster_is_a_secondary_again() =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var cluster = pair.Cluster;
            (Region, PromotionMode)[] promotions = [(cluster.B, PromotionMode.Cut), (cluster.A, PromotionMode.KeepAll)];
            foreach (var (region, mode) in promotions)
            {
                var former = cluster.PeerOf(region);
                await cluster.ExpectAsync($"rpo 0 --yes -c {former}");
                await cluster.EventuallyAsync(
                    "a promotion would be lossless", async () => (await region.Client.MirrorAsync()).Cut?.Mode == PromotionMode.Lossless);
                var request = await region.PromotionAsync() with { PromoteAs = mode };

                var dryRun = await region.ApplyAsync(request with { DryRun = true });
                var done = await region.ApplyAsync(request);

                Assert.Equal((mode, mode), (dryRun.Promotion!.Topics!.Cut!.Mode, (await region.StoredAsync()).Standing.Mirror!.PromoteAs));

                // A later attempt starts from the stored input.
                var input = await region.ControlPlane.Service<OperationStore>().ReadInputAsync(done.OperationId!, default);
                Assert.Equal(mode, input.Deserialize<PromotionInput>(JsonSerializerOptions.Web)!.PromoteAs);
                await cluster.Operator.InsistAsync($"attach {former} --yes -c {region}");
                Assert.Null((await former.StoredAsync()).Standing.Mirror!.PromoteAs);
            }
        });

    /// <summary>The tick of ch1's checkpoint on the secondary, once the transaction's message has followed its beginning.</summary>
    private static async Task<long> SettledTickAsync(ChannelPair pair)
    {
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        return (await pair.StatusAsync("ch1")).Checkpoint!.TimeTick;
    }
}
