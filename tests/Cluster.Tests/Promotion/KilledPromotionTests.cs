using System.Text.Json;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Promotion;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>
/// Whatever happens to a promotion between two of its calls to storage and nodes, from the request on, it ends with each step done once.
/// Each promotion finds a broadcast and a transaction half replicated. One pair goes through all of them, and swaps its roles each time.
/// </summary>
public sealed class KilledPromotionTests
{
    private const int Step = 7;

    [Fact, Tier(Tier.Nightly)]
    public Task Killed_at_any_call_the_next_attempt_ends_it_as_if_nothing_had_died() => SweepAsync(async (promotion, call) =>
    {
        bool crashed;
        using (var crash = new CrashPoint(promotion.Region, call))
        {
            crashed = await crash.RunUpdateAsync(promotion.Request);
        }

        await CrashPoint.StartNextAttemptsAsync(promotion.Region);
        await promotion.RepeatAndAssertAsync();
        return crashed;
    });

    [Fact, Tier(Tier.Nightly)]
    public Task With_the_response_to_any_write_lost_it_ends_the_same() => SweepAsync(async (promotion, writes) =>
    {
        var (region, instance) = (promotion.Region, $"{promotion.Id}-1");
        using (new OperationCalls(region, LoseResponse))
        {
            // It may fail, and is repeated below.
            await region.Client.ControlAsync<OperationAccepted>(HttpMethod.Put, RegionUpdates.Path, promotion.Request with { WaitMs = 0 });
            await (region.Engine.InstanceIds.Contains(instance) ? region.Engine.EndOfAsync(instance) : Task.CompletedTask);
        }

        await region.SweepOperationsAsync();
        await promotion.RepeatAndAssertAsync();
        return writes < 0;

        StorageFault LoseResponse(string call)
        {
            var isStorageWrite = OperationCalls.IsWrite(call) && !call.EndsWith(OperationCalls.Node, StringComparison.Ordinal);
            return isStorageWrite && writes-- == 0 ? StorageFault.ErrorAfterEffect : StorageFault.None;
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_run_that_sleeps_at_any_call_and_wakes_after_a_later_update_changes_nothing() => SweepAsync(async (promotion, calls) =>
    {
        var (region, id, isSleeper) = (promotion.Region, promotion.Id, new AsyncLocal<bool>());
        var (others, asleep, wake) = (new TaskCompletionSource(), new TaskCompletionSource(), new TaskCompletionSource());
        region.Engine.BeforeActivity = _ => others.Task;
        await region.BeginUpdateAsync(promotion.Request);
        region.Storage.Before = async _ =>
        {
            if (isSleeper.Value && --calls < 0)
            {
                asleep.TrySetResult();
                await wake.Task;
            }
        };
        var sleeper = RunSleeperAsync();
        var slept = await Task.WhenAny(asleep.Task, sleeper) == asleep.Task;
        others.SetResult();
        await Promoted.AssertAsync(region, id);
        await promotion.AssertReportAsync();
        await promotion.Pair.ReverseAsync();
        var before = (await region.StoredAsync()).Meta;

        wake.SetResult();
        await sleeper;
        await region.SweepOperationsAsync();

        var after = (await region.StoredAsync()).Meta;
        Assert.Equal((before.Version, false), (after.Version, after.ForceUpdated));
        Assert.True(ReplicateEquality.Same(before.Configuration, after.Configuration));
        await Promoted.AssertAppendedOnceAsync(region, id);
        await promotion.AssertReportAsync();
        return slept;

        async Task RunSleeperAsync()
        {
            var input = await region.ControlPlane.Service<OperationStore>().ReadInputAsync(id, default);
            var work = input.Deserialize<PromotionInput>(BatonJson.Options)! with { InstanceId = $"{id}-1" };
            isSleeper.Value = true;
            if (await region.ControlPlane.Service<PromoteChannels>().RunAsync(work, default) == PromotionRound.Promoted)
            {
                await region.ControlPlane.Service<CompletePromotion>().RunAsync(work, default);
            }
        }
    });

    [Fact]
    public Task With_every_activity_run_twice_it_ends_the_same() => ChannelPair.RunAsync(async pair =>
    {
        var promotion = await StalledPromotion.PrepareAsync(pair);
        promotion.Region.Engine.RunsEachTwice = true;

        await promotion.RepeatAndAssertAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task After_a_crash_beside_an_activity_the_next_attempt_takes_the_lock_and_ends_the_same() => ChannelPair.RunAsync(async pair =>
    {
        string[] activities = [nameof(PromoteChannels), nameof(CompletePromotion)];
        foreach (var (activity, after) in activities.SelectMany(name => new[] { (name, false), (name, true) }))
        {
            pair.Cluster.Log.Write("test", $"losing the attempt {(after ? "after" : "before")} {activity}");
            var promotion = await StalledPromotion.PrepareAsync(pair);
            var (region, engine) = (promotion.Region, promotion.Region.Engine);
            engine.LoseAt = new Loss(activity, after, engine.Runs(activity) + 1);

            await engine.EndOfAsync($"{await region.BeginUpdateAsync(promotion.Request)}-1");
            Assert.Null(engine.LoseAt);
            await region.SweepOperationsAsync();

            await region.UntilSucceededAsync(promotion.Id);
            Assert.Equal(UpdateOutcome.Unchanged, (await region.ApplyAsync(promotion.Request)).Outcome);
            await promotion.RepeatAndAssertAsync();
        }
    });

    private static Task SweepAsync(Func<StalledPromotion, int, Task<bool>> attempt) => ChannelPair.RunAsync(pair =>
        CrashPoint.SweepAsync(Step, async call => await attempt(await StalledPromotion.PrepareAsync(pair), call)));

    /// <summary>The next promotion of a pair's secondary. <paramref name="Half"/> is the broadcast that it must complete.</summary>
    private sealed record StalledPromotion(
        ChannelPair Pair, Region Region, UpdateReplicateConfigurationRequest Request, string Id, long Half)
    {
        public static async Task<StalledPromotion> PrepareAsync(ChannelPair pair)
        {
            var (region, half) = (pair.Secondary, await pair.StallAsync());
            var request = await region.PromotionAsync();
            return new(pair, region, request, PromotionOperationId.For(request.Configuration!, (await region.StoredAsync()).Meta), half);
        }

        /// <summary>Sends the request, checks everything, and attaches the former primary.</summary>
        public async Task RepeatAndAssertAsync()
        {
            await Region.ApplyAsync(Request);
            await Promoted.AssertAsync(Region, Id);
            await AssertReportAsync();
            await Pair.ReverseAsync();
        }

        public async Task AssertReportAsync()
        {
            var report = await Promoted.ReportAsync(Region, Id);
            Assert.Equal((2, 1, 1), (report.Channels, report.TransactionsRolledBack, report.BroadcastsSupplemented));
            Assert.Equal($"{RegionBroadcasts.Control} {ChannelPair.Missing}", await Region.AppendedAsync(Half));
            Assert.Equal(2, (await Region.TimelineRowsAsync()).Count(entry => entry.OperationId == Id));
        }
    }
}
