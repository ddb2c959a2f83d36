using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>rpo</c> refuses, and which states of the mirror it waits for.</summary>
public sealed class RpoCommandTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task It_sets_no_bound_that_would_stop_writes() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        pair.Cluster.B.KillForNow();
        await pair.Cluster.EventuallyAsync("a misses b", async () => (await pair.Primary.MirrorAsync()).Problems.Count > 0);
        var updates = Tap.Watch(pair.Cluster.A.ControlPlane, "PUT *");

        Assert.Matches(@"writes would stop.*Not being mirrored.*cluster b\b", await pair.Cluster.ExpectAsync("rpo 0 --yes -c a", 1));

        Assert.Empty(updates.Requests);
    });

    // These states last only milliseconds here, so a tap prolongs them.
    [Fact]
    public Task It_waits_until_the_change_is_in_effect_and_the_secondary_has_caught_up() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Cluster.ExpectAsync("rpo 0 --yes -c a");
        (string, Func<MirrorStatus, MirrorStatus>)[] cases =
        [
            ("0", status => status with { Sync = SyncPhase.Off }),
            ("0", status => status with { Links = [status.Links[0] with { IsEqual = false, LagMs = 600_000 }] }),
            ("off", status => status with { Sync = SyncPhase.Ending }),
        ];

        foreach (var (bound, state) in cases)
        {
            const int polls = 4;
            var seen = 0;
            Tap.Rewrite<MirrorStatus>(pair.Cluster.A.ControlPlane, "GET /api/mirror", (_, real) => ++seen <= polls ? state(real) : real);

            await pair.Cluster.ExpectAsync($"rpo {bound} --yes -c a");

            Assert.True(seen > polls, $"`rpo {bound}` returned after {seen} polls.");
        }
    });
}
