using System.Globalization;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Broadcasts;
using Baton.Core.ForcedPromotion;
using Baton.Core.Operations;
using Baton.Core.Replication;
using Baton.Functions.ForcedPromotion;
using Baton.Functions.ReplicateConfiguration;
using Baton.Functions.Tests.Doubles;
using Baton.Testing;
using Xunit.Abstractions;

namespace Baton.Functions.Tests.ForcedPromotion;

/// <summary>
/// Whatever happens to a promotion between two of its calls to storage and nodes, from the request on: it ends as if nothing had
/// happened, each step done once. One cluster goes through all of it and is made a secondary again in between. Of the places
/// every seventh is tried, from one on that the seed says, and with <c>BATON_TESTS=all</c> each. A failure names the place;
/// <c>BATON_SEED</c> begins there.
/// </summary>
public sealed class KilledPromotionTests(ModelAccounts storage, ITestOutputHelper output) : IClassFixture<ModelAccounts>
{
    // More than a promotion of two channels has: where it ends is seen.
    private const int MaxPlaces = 300;
    private static readonly int Seed =
        int.TryParse(Environment.GetEnvironmentVariable("BATON_SEED"), CultureInfo.InvariantCulture, out var seed)
            ? seed
            : Random.Shared.Next(1_000);

    private static IEnumerable<int> Places => Sampled.Every(7, Enumerable.Range(Seed % 7, MaxPlaces));

    [Fact]
    public async Task Killed_at_any_call_the_next_attempt_ends_it_as_if_nothing_had_died()
    {
        await using var plane = await StartAsync();
        var process = DyingProcess.Of(plane);
        foreach (var place in Places)
        {
            var (id, half) = await BecomeSecondaryAsync(plane, place);
            process.DieAfter(place);
            await AskAsync(plane, process);
            await EndOfFirstAttemptAsync(plane, id);
            var died = process.StartAgain();
            await plane.SweepAsync();
            Assert.Equal(200, (await plane.UpdateAsync(Clusters.BAlone, force: true)).Status);
            await AssertPromotedAsync(plane, id, half, place);
            if (!died)
            {
                output.WriteLine($"{place} calls are more than it has.");
                return;
            }
        }

        Assert.Fail($"A promotion has more than {MaxPlaces} calls.");
    }

    [Fact]
    public async Task With_the_answer_to_any_write_lost_it_ends_the_same()
    {
        await using var plane = await StartAsync();
        foreach (var place in Places)
        {
            var (id, half) = await BecomeSecondaryAsync(plane, place);
            var writes = place;
            plane.Storage.LoseAnswer = call =>
                !call.StartsWith("GET ", StringComparison.Ordinal) && Interlocked.Decrement(ref writes) == -1 ? 500 : null;
            await AskAsync(plane, process: null);
            await EndOfFirstAttemptAsync(plane, id);
            plane.Storage.LoseAnswer = _ => null;
            await plane.SweepAsync();
            Assert.Equal(200, (await plane.UpdateAsync(Clusters.BAlone, force: true)).Status);
            await AssertPromotedAsync(plane, id, half, place);
            if (writes >= 0)
            {
                return;
            }
        }

        Assert.Fail($"A promotion has more than {MaxPlaces} writes.");
    }

    [Fact]
    public async Task A_run_that_sleeps_at_any_call_and_wakes_after_a_later_update_changes_nothing()
    {
        await using var plane = await StartAsync();
        var isSleeper = new AsyncLocal<bool>();
        foreach (var place in Places)
        {
            var (id, half) = await BecomeSecondaryAsync(plane, place);
            var others = new TaskCompletionSource();
            plane.Engine.BeforeActivity = _ => others.Task;
            Assert.Equal(202, (await plane.UpdateAsync(Clusters.BAlone, force: true, waitMs: 0)).Status);

            var (calls, asleep, wake) = (0, new TaskCompletionSource(), new TaskCompletionSource());
            plane.Storage.Before = async _ =>
            {
                if (isSleeper.Value && Interlocked.Increment(ref calls) > place)
                {
                    asleep.TrySetResult();
                    await wake.Task;
                }
            };
            var input = (await plane.Operations.ReadInputAsync(id, default)).Deserialize<PromotionInput>(BatonJson.Options)!;
            var work = new PromotionWork(id, $"{id}-1", input.RequestedAt);
            var sleeper = Task.Run(async () =>
            {
                isSleeper.Value = true;
                if (await plane.RunAsync<PromoteChannels, PromotionRound>(f => f.RunAsync(work, default)) == PromotionRound.Promoted)
                {
                    await plane.RunAsync<CompletePromotion, PromotionRound>(f => f.RunAsync(work, default));
                }
            });
            var slept = await Task.WhenAny(asleep.Task, sleeper) == asleep.Task;
            others.SetResult();
            await ForcedPromotionTests.FinishedAsync(plane, id);
            await AssertPromotedAsync(plane, id, half, place);
            Assert.Equal(200, (await plane.UpdateAsync(Clusters.BToA)).Status);
            var before = await plane.MetaAsync();

            wake.SetResult();
            await sleeper;
            await plane.SweepAsync();
            var after = await plane.MetaAsync();
            Assert.Equal((place, before.Version, false), (place, after.Version, after.ForceUpdated));
            Assert.True(ReplicateEquality.Same(Clusters.BToA, after.Configuration));
            await AssertOnceAsync(plane, id, half, place);
            if (!slept)
            {
                return;
            }
        }

        Assert.Fail($"A promotion has more than {MaxPlaces} calls.");
    }

    [Fact]
    public async Task With_every_activity_run_twice_it_ends_the_same()
    {
        await using var plane = await StartAsync();
        var (id, half) = await BecomeSecondaryAsync(plane, 1);
        plane.Engine.RunsEachTwice = true;

        Assert.Equal(200, (await plane.UpdateAsync(Clusters.BAlone, force: true)).Status);

        await AssertPromotedAsync(plane, id, half, 1);
    }

    [Fact]
    public async Task An_activity_that_comes_after_a_refusal_does_not_promote_what_could_be_promoted_by_then()
    {
        await using var plane = await StartAsync();
        var (id, _) = await BecomeSecondaryAsync(plane, 1);
        var refused = new TaskCompletionSource();
        plane.Engine.BeforeActivity = _ => refused.Task;
        Assert.Equal(202, (await plane.UpdateAsync(Clusters.BAlone, force: true, waitMs: 0)).Status);
        await plane.PutInForceAsync(Clusters.BToA);
        refused.SetResult();
        Assert.Equal(OperationStatus.Failed, (await ForcedPromotionTests.FinishedAsync(plane, id)).Status);
        await plane.PutInForceAsync(Clusters.AToB);

        var work = new PromotionWork(id, $"{id}-1", DateTimeOffset.UtcNow);
        var late = await plane.RunAsync<PromoteChannels, PromotionRound>(f => f.RunAsync(work, default));

        Assert.Equal(PromotionRound.Ended, late);
        Assert.Empty(plane.Logs.Appended);
        Assert.Empty(await plane.LocksAsync());
    }

    private async Task<ControlPlane> StartAsync()
    {
        output.WriteLine($"BATON_SEED={Seed}");
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();
        plane.Logs.OpenTransactions["ch1"] = [18];
        return plane;
    }

    // With one broadcast that the old primary left half delivered. Answers the id that the next promotion has, and that of the broadcast.
    private static async Task<(string OperationId, long Half)> BecomeSecondaryAsync(ControlPlane plane, int place)
    {
        await plane.PutInForceAsync(Clusters.AToB);
        await plane.AddIncompleteAsync(10 + place, acked: ["ch1_vcontrol"]);
        return (PromotionOperationId.For(Clusters.BAlone, await plane.MetaAsync()), 10 + place);
    }

    private static async Task AskAsync(ControlPlane plane, DyingProcess? process)
    {
        try
        {
            await plane.UpdateAsync(Clusters.BAlone, force: true, waitMs: 0);
        }
        catch (Exception) when (process is null || process.IsDead)
        {
            // Whoever asked has no answer, and asks again.
        }
    }

    private static Task EndOfFirstAttemptAsync(ControlPlane plane, string id) =>
        plane.Engine.InstanceIds.Contains($"{id}-1", StringComparer.Ordinal) ? plane.Engine.EndOfAsync($"{id}-1") : Task.CompletedTask;

    private static async Task AssertPromotedAsync(ControlPlane plane, string id, long half, int place)
    {
        Assert.Equal((place, OperationStatus.Succeeded), (place, (await ForcedPromotionTests.FinishedAsync(plane, id)).Status));
        var meta = await plane.MetaAsync();
        Assert.Equal((place, true, $"promote-{meta.Version - 1}"), (place, meta.ForceUpdated, id[..id.LastIndexOf('-')]));
        var steps = await plane.Operations.ReadStepsAsync(id, default);
        Assert.Equal(["FenceIn", "Append", "Persist", "Supplement", "Report"], steps.Select(s => s.Name), StringComparer.Ordinal);
        await AssertOnceAsync(plane, id, half, place);
    }

    private static async Task AssertOnceAsync(ControlPlane plane, string id, long half, int place)
    {
        var own = (await FenceIn.ReadAsync(plane.Operations, id, default)).BroadcastId;
        Assert.Equal((place, "ch1_vcontrol ch2"), (place, AppendedOf(plane, own)));
        Assert.Equal((place, "ch1_v1 ch2_v2"), (place, AppendedOf(plane, half)));
        Assert.Equal((place, BroadcastState.Tombstone), (place, (await plane.BroadcastAsync(own)).State));
        Assert.Equal((place, BroadcastState.Tombstone), (place, (await plane.BroadcastAsync(half)).State));
        Assert.Empty(await plane.LocksAsync());
        var report = (await plane.Operations.ReadResultAsync<UpdateResult>(id, default))!.Promotion!;
        Assert.Equal((place, 2, 1, 1), (place, report.Channels, report.TransactionsRolledBack, report.BroadcastsSupplemented));
        Assert.Equal((place, 2), (place, (await plane.TimelineAsync()).Count(e => e.OperationId == id)));
    }

    private static string AppendedOf(ControlPlane plane, long broadcastId)
    {
        var vchannels = plane.Logs.Appended.Where(a => a.BroadcastId == broadcastId).Select(a => a.VChannel);
        return string.Join(' ', vchannels.Order(StringComparer.Ordinal));
    }
}
