using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Promotion;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Log.Broadcasts.RegionBroadcasts;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>A promotion that finds many broadcasts half delivered.</summary>
public sealed class SupplementScaleTests
{
    // Paced appends would outlast a round, which then ends before its batch does.
    private static readonly ClusterPlan Plan = TwoChannels.Plan with { Settings = ["Wal:WritesPerSecond=1000"] };

    [Fact, Tier(Tier.Nightly)]
    public Task Killed_between_two_batches_the_next_attempt_goes_on_and_sends_nothing_twice() => TwoChannels.SecondaryAsync(Plan, async a =>
    {
        const int Count = SupplementBroadcasts.MaxBroadcasts + 20;
        await Task.WhenAll(Enumerable.Range(10, Count).Select(id => AddAsync(a, id, "ch2_v2")));
        var request = await a.PromotionAsync();

        // After the forced configuration on two channels, and the first batch.
        using (var crash = new CrashPoint(a, 2 + SupplementBroadcasts.MaxBroadcasts, call => call == $"POST {OperationCalls.Node}"))
        {
            Assert.True(await crash.RunUpdateAsync(request));
        }

        Assert.Equal(SupplementBroadcasts.MaxBroadcasts, (await a.BroadcastIdsAsync("ch2_v2")).Count);
        var appends = Tap.Watch(a.Nodes[0], "POST /control");
        await CrashPoint.StartNextAttemptsAsync(a);
        var report = (await a.ApplyAsync(request)).Promotion!;

        Assert.Equal(Enumerable.Range(10, Count).Select(id => (long)id), await a.BroadcastIdsAsync("ch2_v2"));
        Assert.Equal((20, Count), (appends.Count, report.BroadcastsSupplemented));
        Assert.Equal($"{Count} of {Count} broadcasts", report.Steps.Single(step => step.Name == "Supplement").Detail);
        var broadcasts = a.ControlPlane.Service<BroadcastStore>();
        Assert.Empty(await broadcasts.ListPlacesBeforeAsync(new CallbackPlace(long.MaxValue, 0), 10, default));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Of_80_channels_and_300_broadcasts_a_bounded_number_is_in_flight_and_few_rows_are_written() =>
        TestCluster.RunAsync(Plan with { Nodes = 2, Settings = [.. Plan.Settings, "Placement:LeaderPolicy=Spread"] }, async cluster =>
        {
            var (a, channels) = (cluster.A, await FollowWithChannelsAsync(cluster.A, 80));
            await Task.WhenAll(
                Enumerable.Range(0, 300).Select(i => AddAsync(a, 10 + i, $"{channels[i % 80]}_v1", $"{channels[(i + 40) % 80]}_v1")));
            var (inFlight, seen) = (0, new List<(bool IsForced, int InFlight)>());
            a.TapAppends(async (request, http, next) =>
            {
                seen.Add((request.Message.AlterReplicateConfig is not null, ++inFlight));
                await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(20));
                inFlight--;
                await next(http);
            });
            var writes = 0;
            using var calls = new OperationCalls(a, call =>
            {
                var isCompleting = a.Engine.Runs(nameof(PromoteChannels)) > 0;
                writes += isCompleting && OperationCalls.IsWrite(call) && call.Split(' ')[1] is "BroadcastTasks" or "$batch" ? 1 : 0;
                return StorageFault.None;
            });

            var report = await a.PromoteAsync();

            Assert.Equal((80, 300, 80 + 600), (report.Channels, report.BroadcastsSupplemented, seen.Count));
            Assert.Equal(NodeClient.MaxControlCalls, seen.Where(call => call.IsForced).Max(call => call.InFlight));
            Assert.Equal(SupplementBroadcasts.MaxCalls, seen.Where(call => !call.IsForced).Max(call => call.InFlight));

            // Three batches, a write or two each, and the promotion's own acks, tombstone and lock.
            Assert.InRange(writes, 3, 12);
        });

    [Fact]
    public Task With_many_missing_the_steps_text_stays_short() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var (a, channels) = (cluster.A, await FollowWithChannelsAsync(cluster.A, 12));
        await Task.WhenAll(channels.Select((channel, i) => AddAsync(a, 10 + i, $"{channel}_v1")));
        var (isFailing, problem) = (true, Problem.From(new ApiError(ApiErrorCode.Unavailable, new string('x', 900))));
        a.TapAppends((request, http, next) => isFailing && request.Message.AlterReplicateConfig is null
            ? Results.Json(problem, BatonJson.Options, statusCode: problem.Status).ExecuteAsync(http)
            : next(http));

        var id = await a.BeginUpdateAsync(await a.PromotionAsync());
        var detail = (await a.UntilStepSaysAsync(id, "broadcasts")).Detail!;
        isFailing = false;

        await a.UntilSucceededAsync(id);
        Assert.Matches(@"^0 of 12 \D*waiting for c00_v1 \(broadcast 10, 1 missing", detail);
        Assert.EndsWith("; and 4 more", detail, StringComparison.Ordinal);
        Assert.InRange(detail.Length, 900, 4_000);
    });

    private static Task AddAsync(Region region, long id, params string[] missing) =>
        region.AddIncompleteAsync(id, new BroadcastMessage("drop", [Control, .. missing], []), Control);

    private static async Task<string[]> FollowWithChannelsAsync(Region region, int count)
    {
        string[] channels = [.. Enumerable.Range(0, count).Select(i => $"c{i:D2}")];
        var request = new CreateChannelRequest();
        foreach (var channel in channels)
        {
            _ = (await region.Client.ControlAsync<ChannelView>(HttpMethod.Put, $"api/channels/{channel}", request)).Value;
        }

        await region.ApplyAsync(new(TwoChannels.WithChannels(TwoChannels.FromB, channels)));
        return channels;
    }
}
