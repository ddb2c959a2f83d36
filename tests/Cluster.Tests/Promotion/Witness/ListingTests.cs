using System.Text.Json;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Json;
using Baton.Functions.Promotion.Witness;
using Baton.Node.Pairs.Mirroring;
using static Baton.Cluster.Tests.Promotion.Witness.WitnessedPair;

namespace Baton.Cluster.Tests.Promotion.Witness;

/// <summary>The primary, <c>a</c>, has gone on alone, and its secondary returns.</summary>
public sealed class ListingTests
{
    /// <summary>Longer than a listing takes, and less than the primary waits before it goes on alone again.</summary>
    private static readonly TimeSpan LongEnoughToList = TimeSpan.FromSeconds(1);

    private static readonly ClusterPlan TwoNodes = CrashPoint.Plan with { Nodes = 2 };

    [Fact]
    public Task A_proof_in_flight_does_not_undo_a_later_configuration() => ProtectedAsync(async pair =>
    {
        var configuration = await pair.A.ConfigurationAsync();
        var changed = configuration with { Witness = configuration.Witness! with { DelayMs = 20_000 } };

        await ReturnSecondaryAsync(pair, beforeJoining: () => pair.A.ApplyAsync(new(changed)));

        await UntilInPhaseAsync(pair.A, WitnessPhase.Protected);
        Assert.Equal(20_000, (await pair.A.StoredAsync()).Role!.Witness!.DelayMs);
    });

    [Fact]
    public Task The_secondary_is_not_listed_until_every_node_has_said_that_writes_wait() => ProtectedAsync(TwoNodes, async pair =>
    {
        var leader = await pair.A.Client.LeaderAsync(MetadataChannel.Name);
        Tap? silence = null;

        await ReturnSecondaryAsync(pair, beforeJoining: () =>
        {
            silence = Tap.Reject(pair.A.Nodes.Single(node => node != leader), "GET /mirror/node", 503);
            return Task.CompletedTask;
        });

        await AssertListedOnlyAfterAsync(pair, silence!.Remove);
    });

    [Fact]
    public Task The_secondary_is_not_listed_until_it_has_confirmed_what_was_acknowledged_alone() => ProtectedAsync(async pair =>
    {
        await pair.A.Client.RunAsync(new CreateTopic("orders", 1));
        var arrival = new TaskCompletionSource();

        await ReturnSecondaryAsync(pair, beforeJoining: async () =>
        {
            // The open stream stays connected, and only its acknowledgements are held.
            Tap.Intercept(pair.A.Nodes[0], MirrorTap.Route, ResponseFaults.DelayUntil(arrival.Task));
            Assert.Equal(200, (await pair.A.Client.AppendOnceAsync("orders-0")).Status);
        });

        await AssertListedOnlyAfterAsync(pair, arrival.SetResult);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_secondary_is_not_listed_until_its_cut_is_synchronous() => ProtectedAsync(async pair =>
    {
        Tap? olderCut = null;

        await ReturnSecondaryAsync(pair, beforeJoining: () =>
        {
            olderCut = MirrorTap.ChangeMetadata(
                pair.A.Nodes[0], request => request with { Cut = request.Cut is { } cut ? cut with { IsSynchronous = false } : null });
            return Task.CompletedTask;
        });

        await AssertListedOnlyAfterAsync(pair, olderCut!.Remove);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_proof_holds_only_for_the_present_configuration_and_its_witness() => ProtectedAsync(async pair =>
    {
        var prover = pair.A.Nodes[0].Service<SyncProver>();
        var version = (await pair.A.StoredAsync()).Meta.Version;
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(new SyncProof(version, IsClose: true, IsInSync: false), await prover.ProveAsync(version, default));
        Assert.False((await prover.ProveAsync(version - 1, default)).IsClose);

        MirrorTap.ChangeMetadata(pair.A.Nodes[0], request => request with { WitnessUri = "https://other.test/witness/pair" });
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.False((await prover.ProveAsync(version, default)).IsClose);
    });

    /// <summary>Loses and restarts the secondary. <paramref name="beforeJoining"/> delays the first proof that it is close again.</summary>
    private static async Task ReturnSecondaryAsync(WitnessedPair pair, Func<Task> beforeJoining)
    {
        pair.B.KillForNow();
        await UntilInPhaseAsync(pair.A, WitnessPhase.Alone);
        var delivered = new TaskCompletionSource();
        var tap = Tap.Intercept(await pair.A.Client.LeaderAsync(MetadataChannel.Name), "GET /mirror/in-sync", async (http, next) =>
        {
            var proof = await ResponseFaults.CaptureAsync(http, next);
            if (!delivered.Task.IsCompleted && http.Response.StatusCode == 200
                && JsonSerializer.Deserialize<SyncProof>(proof, BatonJson.Options)!.IsClose)
            {
                await beforeJoining();
                Assert.False(http.RequestAborted.IsCancellationRequested);
                delivered.SetResult();
            }

            await http.Response.Body.WriteAsync(proof);
        });

        await pair.B.StartAsync();
        await delivered.Task;
        tap.Remove();
    }

    private static async Task AssertListedOnlyAfterAsync(WitnessedPair pair, Action heal)
    {
        // Nodes report only once a second, and by then the lag alone would keep the secondary out.
        var reconciler = pair.A.ControlPlane.Service<WitnessReconciler>();
        for (var until = pair.Cluster.Now + LongEnoughToList; pair.Cluster.Now < until;)
        {
            await reconciler.RunAsync(pair.A.Engine, null, default);
            await pair.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(50));
        }

        Assert.Equal(WitnessPhase.Joining, await PhaseAsync(pair.A));
        Assert.Empty((await pair.RecordAsync()).InSync);

        heal();
        await UntilInPhaseAsync(pair.A, WitnessPhase.Protected);
    }
}
