using Baton.Cluster.Tests.Scenarios;
using Baton.Core.Api;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>The promoted cluster is lost too, and the operator follows what <c>baton</c> says. No offset is used twice.</summary>
public sealed class RepeatedLossTests
{
    private const string Channel = "orders-0";

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(10);

    private long _highestLsn;

    [Fact]
    public Task With_a_witness_each_region_is_lost_again_before_the_other_is_back_and_one_command_resumes_writes() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        await pair.SetWitnessAsync(Delay);

        a.Region.KillForNow();
        await WritesBeyondAllAsync(b);
        await ReplaceAsync(lost: b, back: a);
        await cluster.ExpectAsync("detach b --gone --yes -c a", 1, "baton promote --ignore-witness");
        await cluster.ExpectAsync("promote --yes -c a", 1, "FAIL  the witness allows it");
        await cluster.ExpectAsync("promote --ignore-witness --yes -c a", 0, "a accepts writes");
        await WritesBeyondAllAsync(a);
        await ReplaceAsync(lost: a, back: b);
        await cluster.ExpectAsync("promote --ignore-witness --yes -c b", 0, "b accepts writes");
        await WritesBeyondAllAsync(b);

        await FailBackAsync(primary: b, former: a);
        await cluster.ExpectAsync("rpo 0 --yes -c b", 0, "RPO 0");
        await cluster.ExpectAsync($"witness set {cluster.WitnessUrl} --delay 10s --yes -c b", 0, "The pair is protected.");
        b.Region.KillForNow();
        await WritesBeyondAllAsync(a);
        await b.Region.StartAsync();
        await cluster.ExpectEventuallyAsync("witness -c a", 0, "The pair is protected.");
        await cluster.ExpectEventuallyAsync("verify b -c a", 0, "are equal");

        async Task ReplaceAsync(RegionClient lost, RegionClient back)
        {
            lost.Region.KillForNow();
            await back.Region.StartAsync();
            await cluster.ExpectEventuallyAsync($"status -c {back}", 1, $"If {lost} is lost too, run `baton promote --ignore-witness`");
            Assert.Equal(409, (await back.SendAsync<AppendResponse>($"channels/{Channel}/messages", RegionClient.Messages("no"))).Status);
        }
    });

    [Fact]
    public Task Without_a_witness_a_superseded_primary_is_promoted_and_its_successor_stops_when_it_is_back() => RunAsync(async pair =>
    {
        var (cluster, a, b) = (pair.Cluster, pair.Primary, pair.Secondary);
        a.Region.KillForNow();
        await cluster.ExpectAsync("promote --yes -c b", 0, "b accepts writes");
        await WritesBeyondAllAsync(b);
        await a.Region.StartAsync();
        await cluster.ExpectEventuallyAsync("status -c a", 1, "If b is lost too, `baton promote` this one");
        await cluster.ExpectAsync("promote --yes -c a", 1, "FAIL  the primary is gone");

        b.Region.KillForNow();
        await cluster.ExpectAsync("promote --yes -c a", 0, "a accepts writes");
        await WritesBeyondAllAsync(a);

        await FailBackAsync(primary: a, former: b);
    });

    private Task RunAsync(Func<Pair, Task> test) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("orders", 1, 1));
        await WritesBeyondAllAsync(pair.Primary);
        await pair.Cluster.ExpectEventuallyAsync("verify b -c a", 0, "are equal");
        await test(pair);
    });

    /// <summary>Waits until the region accepts a write. Its offset must be beyond all that either region has used.</summary>
    private async Task WritesBeyondAllAsync(RegionClient region)
    {
        Response<AppendResponse>? written = null;
        await region.Cluster.EventuallyAsync(
            $"{region} accepts writes", async () => (written = await region.AppendOnceAsync(Channel)).IsSuccess);
        Assert.InRange(written!.Value.FirstLsn, _highestLsn + 1, long.MaxValue);
        _highestLsn = written.Value.LastLsn;
    }

    private async Task FailBackAsync(RegionClient primary, RegionClient former)
    {
        var cluster = primary.Cluster;
        await former.Region.StartAsync();
        Assert.NotEqual(200, (await former.AppendOnceAsync(Channel)).Status);
        await cluster.ExpectEventuallyAsync(
            $"status -c {former}", 1, $"Cluster {primary} was promoted in place of this one, which now rejects writes");
        await cluster.ExpectEventuallyAsync($"salvage -c {former}", 1, "orders");
        await cluster.ExpectAsync($"attach {former} --yes -c {primary}", 0, $"{former} follows {primary}");
        await WritesBeyondAllAsync(primary);
        await cluster.ExpectEventuallyAsync($"verify {former} -c {primary}", 0, "are equal");
        await cluster.ExpectEventuallyAsync($"status -c {primary}", 0, "All is well");
    }
}
