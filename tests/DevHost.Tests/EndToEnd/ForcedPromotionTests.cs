using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.DevHost.Clusters;
using Baton.DevHost.Demo;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>A secondary of real processes is promoted; everything is read back over HTTP.</summary>
[Collection(PromotableClusterGroup.Name)]
public sealed class ForcedPromotionTests(SharedPromotableCluster shared)
{
    [Fact, Tier(Tier.Nightly)]
    public async Task A_refusal_writes_nothing_and_two_force_updates_at_once_are_one_promotion()
    {
        var b = shared.Cluster;
        var before = await b.ForcedRecordsAsync(b.Cluster.Channels[0]);

        // What another test has left in force would be no change.
        await AssertRefusedAsync(b, RefusedForceUpdate.OnPrimary(b.Self with { Uri = "http://127.0.0.1:9" }));
        await b.BecomeSecondaryAsync();
        await AssertSecondaryRefusesAsync(b);
        var half = await b.LeaveHalfDoneAsync();

        var answers = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => b.Client.UpdateReplicateConfigurationAsync(b.ForceUpdate, CancellationToken.None)));

        // Both join one promotion and get the same answer, unless one of them came so late that it was over: that one finds nothing to change.
        var applied = answers.Where(a => a.Value.Outcome == UpdateOutcome.Applied).ToList();
        Assert.NotEmpty(applied);
        Assert.Single(applied.Select(a => a.Text).Distinct(StringComparer.Ordinal));
        foreach (var a in answers.Except(applied))
        {
            Assert.Equal(UpdateOutcome.Unchanged, a.Value.Outcome);
        }

        Assert.Single(answers.Select(a => a.Value.OperationId).Distinct(StringComparer.Ordinal));
        var promotion = applied[0].Value.Promotion!;
        Assert.Equal((2, 1, 1), (promotion.Channels, promotion.TransactionsRolledBack, promotion.BroadcastsSupplemented));
        await b.AssertPromotedAsync(half);
        foreach (var channel in b.Cluster.Channels)
        {
            Assert.Equal(before + 1, await b.ForcedRecordsAsync(channel));
        }

        await AssertToldAsync(applied[0].Value.OperationId!);
        var version = (await b.Client.ReplicateConfigurationAsync(CancellationToken.None)).Version;
        Assert.Equal(UpdateOutcome.Unchanged, (await b.Client.UpdateReplicateConfigurationAsync(b.ForceUpdate, CancellationToken.None)).Value.Outcome);
        Assert.Equal(version, (await b.Client.ReplicateConfigurationAsync(CancellationToken.None)).Version);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_caller_that_hangs_up_changes_nothing_and_the_meta_survives_a_restart()
    {
        await using var b = await PromotableCluster.StartAsync();
        await b.BecomeSecondaryAsync();
        var half = await b.LeaveHalfDoneAsync();

        using (var impatient = new CancellationTokenSource())
        {
            var call = b.Client.UpdateReplicateConfigurationAsync(b.ForceUpdate, impatient.Token);
            await ClusterClient.UntilAsync(
                "the promotion has begun",
                async () => (await b.Client.GetAsync<object>("api/timeline?last=20", CancellationToken.None)).Text.Contains("promote-", StringComparison.Ordinal),
                PromotableCluster.Patience,
                CancellationToken.None);
            await impatient.CancelAsync();
            try
            {
                await call;
            }
            catch (OperationCanceledException)
            {
                // Or it was quicker than the hanging up; either way the promotion has to be whole.
            }
        }

        await ClusterClient.UntilAsync(
            "b is promoted", async () => (await b.Client.UpdateReplicateConfigurationAsync(b.ForceUpdate, CancellationToken.None)).Status == 200, PromotableCluster.Patience, CancellationToken.None);
        await b.AssertPromotedAsync(half);
        var before = await b.Client.ReplicateConfigurationAsync(CancellationToken.None);

        await b.Cluster.KillControlPlaneAsync();
        await b.Cluster.StartControlPlaneAsync(null, CancellationToken.None);

        var after = await b.Client.ReplicateConfigurationAsync(CancellationToken.None);
        Assert.Equal(before.Version, after.Version);
        Assert.True(after.ForceUpdated);
        Assert.Equal(before.ForceUpdateTimestamp, after.ForceUpdateTimestamp);
        Assert.True(ReplicateEquality.Same(before.Configuration, after.Configuration));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_force_update_switched_off_by_setting_is_refused_with_403()
    {
        await using var b = await PromotableCluster.StartAsync(nodes: 1, ("ForceUpdate__Enabled", "false"));
        await b.BecomeSecondaryAsync();

        var answer = await b.Client.UpdateReplicateConfigurationAsync(b.ForceUpdate, CancellationToken.None);

        Assert.Equal((403, "FeatureDisabled", "force_update is disabled by configuration"), (answer.Status, answer.Problem?.Code, answer.Problem?.Detail));
        Assert.Equal(ClusterRole.Secondary, (await b.Client.ReplicateConfigurationAsync(CancellationToken.None)).Role);
    }

    private async Task AssertToldAsync(string operationId)
    {
        var told = shared.Hooks.Received.Where(h => h.Body.Contains(operationId, StringComparison.Ordinal));
        await ClusterClient.UntilAsync(
            "the promotion is told", () => Task.FromResult(told.Any()), PromotableCluster.Patience, CancellationToken.None);
        Assert.Equal(("cluster.standalone", true), (told.First().Type, told.First().IsSignedWith(HookReceiver.Secret)));
    }

    private static async Task AssertSecondaryRefusesAsync(PromotableCluster b)
    {
        var before = await b.Client.ReplicateConfigurationAsync(CancellationToken.None);
        var timeline = await TimelineAsync(b);

        foreach (var refused in RefusedForceUpdate.OnSecondary(b.Self, PromotableCluster.Gone))
        {
            await AssertRefusedAsync(b, refused);
        }

        await AssertRefusedAsync(b, new("no cluster at all", new([]), "force_update requires configuration with exactly one cluster (current cluster only), got 0 clusters"));
        await AssertRefusedAsync(b, new("the general validator", new([b.Self with { Uri = "not a uri" }]), null));

        Assert.Equal(before.Version, (await b.Client.ReplicateConfigurationAsync(CancellationToken.None)).Version);
        Assert.Equal(timeline, await TimelineAsync(b));
    }

    // What is said of nodes may still be of one that another test has killed, and a reconciliation may follow that late.
    private static async Task<IReadOnlyList<string>> TimelineAsync(PromotableCluster b)
    {
        var entries = await b.Client.TimelineAsync(100, CancellationToken.None);
        return [.. entries.Select(e => e.Summary).Where(
            s => !s.StartsWith("Node ", StringComparison.Ordinal) && !s.StartsWith("Reconciled", StringComparison.Ordinal))];
    }

    private static async Task AssertRefusedAsync(PromotableCluster b, RefusedForceUpdate refused)
    {
        var answer = await b.Client.UpdateReplicateConfigurationAsync(refused.Request, CancellationToken.None);
        Assert.Equal((refused.Check, 400, nameof(ApiErrorCode.InvalidArgument)), (refused.Check, answer.Status, answer.Problem?.Code));
        if (refused.Detail is not null)
        {
            Assert.Equal(refused.Detail, answer.Problem!.Detail);
        }
    }
}
