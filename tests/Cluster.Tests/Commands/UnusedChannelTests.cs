using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Commands;

/// <summary>The channel that <c>attach</c> creates for the configuration stays out of sight until a client writes to it.</summary>
public sealed class UnusedChannelTests
{
    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(3);

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public Task Only_a_used_channel_is_listed_and_widens_the_loss(bool isUsed, bool switchesOver) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.Primary.RunAsync(new CreateTopic("orders", 1));
        if (switchesOver)
        {
            await pair.SwitchOverAsync();
        }

        if (isUsed)
        {
            await pair.Primary.AppendAsync("a-ch0", "plain");
        }

        await cluster.AdvanceAsync(Idle);
        var secondary = pair.Secondary;
        var status = await cluster.ExpectAsync($"status -c {secondary}");
        var verify = await cluster.ExpectAsync("verify a b");
        await cluster.ExpectAsync($"status --all -c {secondary}", 0, $"{secondary}-ch0");
        pair.Primary.Region.KillForNow();
        var preview = await cluster.ExpectAsync($"promote --dry-run -c {secondary}");
        var report = JsonNode.Parse(await cluster.ExpectAsync($"promote --yes --json -c {secondary}"))!["promotion"]!;

        Every.Item([status, verify, preview], output => Assert.True(isUsed == output.Contains("-ch0", StringComparison.Ordinal), output));
        Assert.Equal(isUsed, (long)report["estimatedLossWindowMs"]! > Idle.TotalMilliseconds / 2);
        Assert.Single(report["lastReplicated"]!.AsArray());
    });

    [Theory]
    [ExtraData(false)]
    [InlineData(true)]
    public Task A_restart_does_not_change_whether_a_channel_is_unused(bool isUsed) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        if (isUsed)
        {
            await pair.Primary.AppendAsync("a-ch0", "plain");
        }

        await cluster.AdvanceAsync(Idle);
        cluster.B.KillForNow();
        await cluster.B.StartAsync();
        await pair.UntilEqualAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(isUsed ? null : true, (await pair.Secondary.ChannelAsync("b-ch0")).IsUnused);
    });
}
