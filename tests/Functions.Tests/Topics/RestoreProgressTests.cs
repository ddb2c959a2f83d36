using Baton.Core.Restore;
using Baton.Functions.Topics;

namespace Baton.Functions.Tests.Topics;

public sealed class RestoreProgressTests
{
    [Theory]
    [InlineData("Waiting: Node n1: The node is still working on it.", "")]
    [InlineData("Waiting: Channel c has no leader.", " Waiting: Channel c has no leader.")]
    public void A_step_shows_what_it_waits_for_unless_a_node_is_still_working(string problem, string shown)
    {
        var progress = new RestoreProgress(RestoreStep.Swap, DateTimeOffset.UnixEpoch);

        var detail = progress.Describe(new("orders", DateTimeOffset.UnixEpoch, "orders", Replaces: true, StartedMs: 0), problem);

        Assert.Equal($"Putting topic orders in place.{shown}", detail);
    }
}
