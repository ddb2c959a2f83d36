using Baton.Core.Cluster.Hooks;

namespace Baton.Core.Tests.Cluster;

public sealed class HookTriesTests
{
    [Fact]
    public void Twelve_tries_lie_within_a_day_and_ever_further_apart()
    {
        var pauses = Enumerable.Range(1, HookTries.Most - 1).Select(HookTries.PauseAfter).ToList();

        Assert.Equal(11, pauses.Count);
        Assert.Equal(pauses.Order().Distinct(), pauses);
        Assert.InRange(pauses.Aggregate(TimeSpan.Zero, (sum, pause) => sum + pause), TimeSpan.FromHours(20), TimeSpan.FromHours(24));
    }
}
