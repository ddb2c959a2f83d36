using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Promotion;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Pairs;

namespace Baton.Functions.Tests.Promotion;

public sealed class ForcedPromotionTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_caller_that_hangs_up_changes_nothing()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.AsSecondaryAsync();
        await plane.StorePromotionAcksAsync();
        var hold = new TaskCompletionSource();
        plane.Engine.BeforeActivity = _ => hold.Task;
        using var caller = new CancellationTokenSource();
        var request = new UpdateReplicateConfigurationRequest(Clusters.BAlone, ForceUpdate: true, WaitMs: 60_000);
        var call = plane.CallAsync<Functions.Promotion.ReplicateConfigurationUpdate>(
            (f, r) => f.RunAsync(r, plane.Engine, caller.Token), request);
        await Eventually.HoldsAsync(() => plane.Engine.InstanceIds.Count == 1, "the promotion has started");

        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        hold.SetResult();

        await AssertDoneAsync(plane, plane.Engine.InstanceIds.Single()[..^2]);
    }

    [Fact]
    public async Task After_a_restart_the_meta_is_still_forced_and_the_same_again_is_unchanged()
    {
        var account = storage.NewAccount();
        ReplicateConfigurationMeta before;
        await using (var plane = await ControlPlane.StartAsync(account))
        {
            await plane.AsSecondaryAsync();
            Assert.Equal(200, (await plane.PromoteAckedAsync()).Status);
            before = await plane.MetaAsync();
        }

        await using var restarted = await ControlPlane.StartAsync(account);
        restarted.Storage.Clear();
        var answer = await restarted.UpdateAsync(Clusters.BAlone, force: true);

        var body = answer.Read<UpdateReplicateConfigurationResponse>();
        Assert.Equal((200, UpdateOutcome.Unchanged, true), (answer.Status, body.Outcome, body.Meta.ForceUpdated));
        Assert.Equal((before.Version, before.ForceUpdateTimestamp), (body.Meta.Version, body.Meta.ForceUpdateTimestamp));
        Assert.DoesNotContain(restarted.Storage.Calls, call => !call.StartsWith("GET ", StringComparison.Ordinal));
        Assert.Empty(restarted.Engine.InstanceIds);
    }

    [Fact]
    public async Task A_held_lock_is_waited_for_and_the_checks_run_again_under_it()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.AsSecondaryAsync();
        Assert.Null(await plane.Get<LockStore>().TryAcquireAsync("somebody-else", ResourceLocks.ExclusiveCluster, default));

        var accepted = await plane.UpdateAsync(Clusters.BAlone, force: true, waitMs: 0);
        var id = accepted.Read<OperationAccepted>().OperationId;
        await Eventually.HoldsAsync(
            async () => (await plane.Operations.ReadStepsAsync(id, default)).Any(s => s.Detail == "waiting for somebody-else"),
            "it waits for the lock");
        await plane.PutInForceAsync(Clusters.BToA);
        await plane.Get<LockStore>().ReleaseAsync("somebody-else", default);

        var head = await FinishedAsync(plane, id);
        Assert.Equal(OperationStatus.Failed, head.Status);
        Assert.Equal("force_update can only be used on secondary clusters, current cluster is primary", head.Error!.Detail);
        Assert.Empty(await plane.LocksAsync());
        plane.AssertNoAppends();
    }

    [Fact]
    public async Task An_attempt_lost_after_its_end_does_not_undo_what_came_later()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.AsSecondaryAsync();
        var id = await plane.StorePromotionAcksAsync();
        var entries = 0;
        plane.Storage.Refuse = call =>
        {
            var written = call == "POST Timeline" ? Interlocked.Increment(ref entries) : Volatile.Read(ref entries);
            return written >= 2 && call == "PUT Operations" ? 400 : null;
        };
        Assert.Equal(202, (await plane.UpdateAsync(Clusters.BAlone, force: true, waitMs: 0)).Status);
        await plane.Engine.EndOfAsync($"{id}-1");
        plane.Storage.Refuse = _ => null;

        // The lock is gone, and the head row does not say the end yet: the new primary is configured anew.
        Assert.Empty(await plane.LocksAsync());
        Assert.True((await plane.Operations.ReadHeadAsync(id, default))!.Running);
        var later = await plane.UpdateAckedAsync(Clusters.BToA);
        Assert.Equal(UpdateOutcome.Applied, later.Read<UpdateReplicateConfigurationResponse>().Outcome);
        await plane.SweepAsync();
        await plane.Engine.EndOfAsync($"{id}-2");

        var meta = await plane.MetaAsync();
        Assert.True(ReplicateEquality.Same(Clusters.BToA, meta.Configuration));
        Assert.False(meta.ForceUpdated);
        Assert.Equal(OperationStatus.Succeeded, (await plane.Operations.ReadHeadAsync(id, default))!.Status);
    }

    [Fact]
    public async Task An_activity_that_comes_after_a_refusal_does_not_promote_what_could_be_promoted_by_then()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.AsSecondaryAsync();
        var refused = new TaskCompletionSource();
        plane.Engine.BeforeActivity = _ => refused.Task;
        var id = (await plane.UpdateAsync(Clusters.BAlone, force: true, waitMs: 0)).Read<OperationAccepted>().OperationId;
        await plane.PutInForceAsync(Clusters.BToA);
        refused.SetResult();
        Assert.Equal(OperationStatus.Failed, (await FinishedAsync(plane, id)).Status);
        await plane.PutInForceAsync(Clusters.AToB);

        var work = new PromotionInput(id, TestMachine.Time.GetUtcNow()) { InstanceId = $"{id}-1" };
        var late = await plane.RunAsync<PromoteChannels, PromotionRound>(f => f.RunAsync(work, default));

        Assert.Equal(PromotionRound.Ended, late);
        plane.AssertNoAppends();
        Assert.Empty(await plane.LocksAsync());
    }

    internal static async Task<OperationHead> FinishedAsync(ControlPlane plane, string id)
    {
        var head = await plane.Get<OperationWait>().WaitAsync(id, TimeSpan.FromSeconds(60), default);
        Assert.False(head.Running);
        return head;
    }

    private static async Task AssertDoneAsync(ControlPlane plane, string id)
    {
        Assert.Equal(OperationStatus.Succeeded, (await FinishedAsync(plane, id)).Status);
        Assert.True((await plane.MetaAsync()).ForceUpdated);
        Assert.Empty(await plane.LocksAsync());
        Assert.DoesNotContain(await plane.Broadcasts.ListAsync(null, 100, default), t => t.State is BroadcastState.Pending or BroadcastState.Replicated);
        Assert.Equal(["FenceIn", "Append", "Persist", "Supplement", "Report"], (await plane.Operations.ReadStepsAsync(id, default)).Select(s => s.Name), StringComparer.Ordinal);
    }
}
