using static Baton.Core.Tests.Pairs.Exploration.Starts;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary><c>docs/design/pair.md</c> says what is explored, and what is not.</summary>
public sealed class PairExplorationTests(ITestOutputHelper output)
{
    [Theory, Tier(Tier.Gate)]
    [InlineData(Protected, 1)]
    [InlineData(Attached, 3)]
    [ExtraData(Switched, 3)]
    [ExtraData(Reattached, 3)]
    [InlineData($"{Reattached}, {Protected}, {Switched}", 1)]
    [ExtraData($"{Reattached}, {Protected}, {Switched}", 2)]
    public void Every_order_of_events_keeps_every_property(string start, int depth) => Explore(start, depth);

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Attached, 4)]
    [InlineData(Switched, 4)]
    [InlineData(Reattached, 4)]
    [InlineData(Protected, 2)]
    public void Every_order_of_one_more_event_keeps_every_property(string start, int depth) => Explore(start, depth);

    private void Explore(string start, int depth)
    {
        var explorer = new Explorer(new Rules());

        var findings = explorer.Explore(start, depth);

        output.WriteLine($"{explorer.StateCount} states");
        Assert.True(findings.Count == 0, string.Join("\n", findings));
    }
}
