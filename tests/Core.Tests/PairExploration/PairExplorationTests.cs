using Xunit.Abstractions;
using static Baton.Core.Tests.PairExploration.Starts;

namespace Baton.Core.Tests.PairExploration;

/// <summary><c>docs/internals/pair.md</c> says what is explored, and what is not.</summary>
public sealed class PairExplorationTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(Attached, 3)]
    [InlineData(Switched, 3)]
    [InlineData(Reattached, 3)]
    [InlineData($"{Reattached}, {Protected}, {Switched}", 2)]
    [ExtraData(Protected, 2)]
    public void Every_order_of_events_keeps_every_property(string start, int depth)
    {
        var explorer = new Explorer(new Rules());

        var findings = explorer.Explore(start, Sampled.Count(depth, all: depth + 1));

        output.WriteLine($"{explorer.StateCount} states");
        Assert.True(findings.Count == 0, string.Join("\n", findings));
    }
}
