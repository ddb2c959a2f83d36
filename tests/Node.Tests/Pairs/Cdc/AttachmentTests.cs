using Baton.Core.Pairs.Cdc;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Pairs.Cdc;

/// <summary>
/// Whoever is attached, for the first time or again, gets all that its source still has, and what it cannot get is said.
/// </summary>
public sealed class AttachmentTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory, Tier(Tier.Gate)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_target_that_was_detached_gets_what_it_missed_once_it_is_attached_again(bool byItself)
    {
        await using var scene = await CdcScene.SetAsync(fixture);
        await scene.Source.AppendAsync(scene.SourceChannel, "before");
        await scene.ConfigureAndRunAsync();
        await scene.Source.AppendAsync(scene.SourceChannel, "attached");
        await scene.AreSameAsync();
        await scene.ConfigureSourceAsync(scene.AloneA);
        await scene.Source.AppendAsync(scene.SourceChannel, "detached");
        await Eventually.HoldsAsync(() => !scene.SourcePlane.CdcReports.IsEmpty, "the end is reported");
        if (byItself)
        {
            await scene.ConfigureTargetAsync(scene.AloneB);
            await scene.ConfigureTargetAsync(scene.ToB);
        }

        await scene.ConfigureAndRunAsync();
        await scene.Source.AppendAsync(scene.SourceChannel, "attached again");

        await scene.AreSameAsync();
        string[] all = ["before", "attached", "detached", "attached again"];
        Assert.Equal(all, await CdcScene.TextsAsync(scene.Target, scene.TargetChannel));
        await Eventually.HoldsAsync(
            () => Task.FromResult(scene.Progress() is { LagMs: 0, Missing: null }), () => $"nothing lags: {scene.Progress()}");
    }

    [Fact]
    public async Task What_had_been_deleted_before_is_said_by_source_and_target_and_by_the_promotion()
    {
        await using var scene = await CdcScene.SetAsync(fixture, ShippingTests.Trimming);
        foreach (var _ in Enumerable.Range(0, 3))
        {
            await scene.Source.AppendAsync(scene.SourceChannel, [.. Enumerable.Repeat("m", 100)]);

            // The third block rolls the segment. A snapshot that comes late would flush two appends as one.
            await scene.Source.FlushAsync();
        }

        var first = 1L;
        await Eventually.HoldsAsync(async () => (first = await ShippingTests.FirstAsync(scene)) > 1, "the beginning is deleted");
        await scene.ConfigureAndRunAsync();
        await scene.Source.AppendAsync(scene.SourceChannel, "last");

        await scene.StandsAsync(CdcPhase.Shipping);
        var missing = Assert.Single(scene.Progress()!.Missing!);
        Assert.Equal(1, missing.FirstLsn);
        Assert.True(missing.LastLsn >= first - 1);
        await scene.AreSameAsync(missing.LastLsn + 1);
        Assert.True(scene.Progress()!.LagMs > 0);
        foreach (var (plane, node) in new[] { (scene.SourcePlane, "a-1"), (scene.TargetPlane, "b-1") })
        {
            await Eventually.HoldsAsync(
                () => plane.Heartbeats.TryGetValue(node, out var beat)
                    && beat.Channels.Single().Missing is [{ Source: "a", Target: "b" } said]
                    && said.Ranges.SequenceEqual([missing]), $"the heartbeat of {node} says so");
        }

        var promoted = await scene.ConfigureTargetAsync(scene.AloneB, forced: true);
        Assert.Equal([missing], promoted.Missing);
    }
}
