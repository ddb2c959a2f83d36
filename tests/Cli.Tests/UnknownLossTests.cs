using Baton.Core.Api;

namespace Baton.Cli.Tests;

/// <summary>What <c>promote</c> says where nothing has arrived on a channel.</summary>
public sealed class UnknownLossTests
{
    [Theory]
    [InlineData(null)]
    [InlineData(56_000L)] // A control plane of an earlier version leaves such channels out of its estimate.
    public async Task Promote_gives_no_bound_on_the_loss_and_names_the_channel(long? estimateMs)
    {
        await using var pair = await ScriptedPair.StartAsync();
        LastReplicated[] last = [new("b-ch0", 5, DateTimeOffset.UtcNow), new("orders-0", 0, null)];
        pair.FollowA(pair.A.Address, new PromotionReport(2, 0, 0, [], last, estimateMs, 1, []));

        var run = await pair.Operator.RunAsync("promote", "--cluster", "b", "--yes");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        const string warning = "The loss is unknown: no record is known to have arrived on orders-0.";
        Assert.Equal(2, run.Lines.Count(l => l.StartsWith(warning, StringComparison.Ordinal)));
        Assert.DoesNotContain("acknowledged after", run.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("in the last", run.Output, StringComparison.Ordinal);
    }
}
