using System.Text.Json;
using Azure;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Json;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Promotion.Witness;
using Baton.Functions.Runtime;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Promotion.Witness.WitnessedPair;

namespace Baton.Cluster.Tests.Promotion.Witness;

/// <summary>What the primary, <c>a</c>, does with the witness.</summary>
public sealed class PrimaryWitnessTests
{
    [Fact]
    public Task A_lost_secondary_is_removed_and_is_listed_again_when_it_is_back_and_a_late_report_changes_nothing() =>
        UnattachedAsync(HookSettings("Url"), async pair =>
        {
            var a = pair.A;
            pair.Hook(a, () => Results.Ok());
            await pair.AttachAsync();
            await pair.ProtectAsync();
            Assert.True((await StatusAsync(a)).IsProtected);

            pair.B.KillForNow();
            await UntilInPhaseAsync(a, WitnessPhase.Alone);

            Assert.Empty((await pair.RecordAsync()).InSync);
            Assert.Null((await a.StoredAsync()).Standing.Mirror!.MaxLagMs);
            Assert.Contains("acknowledges writes without b", (await StatusAsync(a)).Problem, StringComparison.Ordinal);

            await pair.B.StartAsync();
            await UntilInPhaseAsync(a, WitnessPhase.Protected);
            var version = (await a.StoredAsync()).Meta.Version;
            await ReportAsync(a);

            var stored = await a.StoredAsync();
            Assert.Equal((version, 0, "b"), (stored.Meta.Version, stored.Role!.MaxLagMs, (await pair.RecordAsync()).InSync.Single()));
            await pair.Cluster.UntilAsync("the hook has every event", () => EventsOfA().Count >= 4);
            Assert.Equal(["cluster.primary", "pair.protected", "pair.unprotected", "pair.protected"], EventsOfA());
            Assert.Equal(3, (await a.TimelineRowsAsync()).Count(entry => entry.Kind == TimelineKinds.Witness));
            Assert.DoesNotContain(a.Engine.Shown, text => text.Contains("sig=", StringComparison.Ordinal));

            List<string?> EventsOfA() =>
            [
                .. from hook in pair.HookEvents
                   where hook.GetProperty("data").GetProperty("clusterId").GetString() == "a"
                   select hook.GetProperty("type").GetString(),
            ];
        });

    [Fact]
    public Task A_listing_in_flight_loses_to_a_removal() => UnattachedAsync([], async pair =>
    {
        var a = pair.A;
        var delivered = new TaskCompletionSource<ETag>();
        await pair.AttachAsync();
        Tap.Intercept(a.Nodes[0], "GET /mirror/in-sync", async (http, next) =>
        {
            using var proof = new MemoryStream();
            var body = http.Response.Body;
            http.Response.Body = proof;
            await next(http);
            if (http.Response.StatusCode == 200 && JsonSerializer.Deserialize<SyncProof>(proof.ToArray(), BatonJson.Options)!.IsInSync)
            {
                pair.B.KillForNow();
                await UntilInPhaseAsync(a, WitnessPhase.Alone);
                Assert.False(http.RequestAborted.IsCancellationRequested);
                delivered.SetResult((await pair.Blob.GetPropertiesAsync()).Value.ETag);
            }

            await body.WriteAsync(proof.ToArray());
        });

        await a.BeginUpdateAsync(new(await pair.WithWitnessAsync()));
        var unlisted = await delivered.Task;
        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal((WitnessPhase.Alone, 0), (await PhaseAsync(a), (await pair.RecordAsync()).InSync.Count));
        Assert.Equal(unlisted, (await pair.Blob.GetPropertiesAsync()).Value.ETag);
    });

    // Nodes repeat their reports, so the number of reads varies. A crash before a read leaves what one before the next write leaves.
    [Fact, Tier(Tier.Nightly)]
    public Task Killed_at_any_write_it_never_goes_on_alone_while_the_secondary_is_listed() => ProtectedAsync(pair =>
        CrashPoint.SweepAsync(step: 1, async write =>
        {
            pair.B.KillForNow();
            var crashedInRemoval = await CrashAsync(pair, write, WitnessPhase.Alone);
            await pair.B.StartAsync();
            return await CrashAsync(pair, write, WitnessPhase.Protected) || crashedInRemoval;
        }));

    [Fact]
    public Task Rpo_off_unlists_the_secondary_before_any_channel_hears_of_it_and_rpo_0_lists_it_again() => ProtectedAsync(async pair =>
    {
        var (a, configuration, listed) = (pair.A, await pair.A.ConfigurationAsync(), new List<int>());
        a.Engine.BeforeActivity = async activity =>
        {
            if (activity == nameof(DeliverBroadcast))
            {
                await a.ControlPlane.Service<WitnessReconciler>().RunAsync(a.Engine, null, default);
                listed.Add((await pair.RecordAsync()).InSync.Count);
            }
        };

        await a.ApplyAsync(new(configuration with { MaxLagMs = null }));

        Assert.Equal([0], listed);
        Assert.Contains("baton rpo 0", (await StatusAsync(a)).Problem, StringComparison.Ordinal);
        await a.ApplyAsync(new(configuration));
        await UntilInPhaseAsync(a, WitnessPhase.Protected);
        Assert.True((await StatusAsync(a)).IsProtected);
    });

    [Fact]
    public Task A_switchover_names_the_successor_which_takes_the_witness_and_lists_the_former_primary() => ProtectedAsync(async pair =>
    {
        string? successor = null;
        pair.A.Engine.BeforeActivity = async activity =>
        {
            if (activity == nameof(DeliverBroadcast))
            {
                successor = (await pair.RecordAsync()).Successor;
            }
        };

        var response = await pair.A.ApplyAsync(new(PlannedSwitchover.Turned(await pair.A.ConfigurationAsync(), "b")));

        Assert.Equal(("b", ClusterRole.Secondary), (successor, response.Meta.Role));
        await UntilInPhaseAsync(pair.B, WitnessPhase.Protected);
        Assert.True(await StatusAsync(pair.B) is { IsProtected: true, Record: { Epoch: 2, Primary: "b", InSync: ["a"] } });
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_witness_is_removed_only_once_the_secondary_cannot_rely_on_rpo_0() => ProtectedAsync(async pair =>
    {
        var (a, removal) = (pair.A, new UpdateReplicateConfigurationRequest(await pair.A.ConfigurationAsync() with { Witness = null }));
        pair.B.KillForNow();
        await UntilInPhaseAsync(a, WitnessPhase.Alone);

        Assert.Equal(409, (await a.UpdateAsync(removal)).Status);

        await pair.B.StartAsync();
        await UntilInPhaseAsync(a, WitnessPhase.Protected);
        await a.ApplyAsync(removal);
        Assert.Equal((null, 0), (await PhaseAsync(a), (await pair.RecordAsync()).InSync.Count));
    });

    [Fact]
    public Task It_does_not_go_on_alone_while_the_witness_is_being_removed() => ProtectedAsync(async pair =>
    {
        var (a, phases, losses) = (pair.A, new List<WitnessPhase?>(), 0);
        Tap.Rewrite<PeerReport>(a.Nodes[0], "GET /mirror/peer", (_, report) =>
        {
            losses += report.Loss is null ? 0 : 1;
            return report;
        });
        a.Engine.BeforeActivity = async activity =>
        {
            if (activity == nameof(DeliverBroadcast))
            {
                pair.B.KillForNow();
                await pair.Cluster.UntilAsync("the loss is reported twice", () => losses >= 2);
                phases.Add(await PhaseAsync(a));
            }
        };

        await a.UntilSucceededAsync(await a.BeginUpdateAsync(new(await a.ConfigurationAsync() with { Witness = null })));

        Assert.Equal([WitnessPhase.Unlisted], phases);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_blob_of_something_else_is_not_overwritten() => UnattachedAsync([], async pair =>
    {
        await pair.AttachAsync();
        var request = new UpdateReplicateConfigurationRequest(await pair.WithWitnessAsync());

        await pair.WriteAsync(new WitnessRecord("https://x and https://y", 1, "a", 7));
        var ofAnotherPair = await pair.A.UpdateAsync(request);
        await pair.Blob.UploadAsync(BinaryData.FromString("notes"), overwrite: true);
        var noWitness = await pair.A.UpdateAsync(request);

        Assert.Equal((409, 409, null), (ofAnotherPair.Status, noWitness.Status, await PhaseAsync(pair.A)));
        Assert.Contains("belongs to https://x", ofAnotherPair.Problem!.Detail, StringComparison.Ordinal);
        Assert.Contains("is not a witness", noWitness.Problem!.Detail, StringComparison.Ordinal);
        Assert.Equal("notes", (await pair.Blob.DownloadContentAsync()).Value.Content.ToString());
    });

    /// <summary>Kills the control plane on its way to <paramref name="phase"/>, which it must reach all the same.</summary>
    private static async Task<bool> CrashAsync(WitnessedPair pair, int write, WitnessPhase phase)
    {
        bool crashed;
        using (var crash = new CrashPoint(pair.A, write, OperationCalls.IsWrite))
        {
            crashed = await crash.RunUntilAsync($"is in phase {phase}", stored => stored.Standing.Mirror!.Witness!.Phase == phase);
            Assert.False((await pair.RecordAsync()).InSync.Count > 0 && (await pair.A.StoredAsync()).Standing.Mirror!.MaxLagMs != 0);
        }

        await UntilInPhaseAsync(pair.A, phase);
        return crashed;
    }
}
