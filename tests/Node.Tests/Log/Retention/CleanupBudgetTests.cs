using Baton.Node.Log.Partitions;

namespace Baton.Node.Tests.Log.Retention;

public sealed class CleanupBudgetTests
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromHours(12);
    private static readonly TimeSpan Step = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan OneRun = TimeSpan.FromSeconds(CleanupBudget.RunWrites / CleanupBudget.WritesPerSecond);
    private static readonly CleanupRequest Usual = new(CleanupBudget.RunWrites, 1_000_000, TimeSpan.Zero, TimeSpan.FromHours(1));

    private readonly CleanupBudget _budget = new(MaxDelay);

    // One node of three for 13 hours. Every partition is always due.
    [Theory, Tier(Tier.Gate)]
    [InlineData(100, 1, 1)]
    [InlineData(5_000, 1, 1)]
    [InlineData(10, 100, 5)]
    [InlineData(1_000, 100, 5)]
    public void Writes_follow_the_throughput_and_not_the_number_of_partitions(int partitions, int megabytes, int maxWritesPerSecond)
    {
        const int Steps = 390;
        var requests = Enumerable.Range(0, partitions / 3).ToDictionary(p => p, _ => Usual);
        var (bytes, writes) = ((long)(megabytes * 1e6 / 3 * Step.TotalSeconds), 0);
        for (var step = 0; step < Steps; step++)
        {
            var granted = _budget.Grant(requests, Step, bytes);
            writes += granted.Count * Usual.Writes;
            foreach (var (partition, request) in requests)
            {
                requests[partition] = granted.Contains(partition)
                    ? Usual
                    : request with { Bytes = request.Bytes + (bytes / requests.Count), Waited = request.Waited + Step };
            }

            Assert.True(requests.Values.Max(r => r.Waited) < MaxDelay);
        }

        Assert.InRange(writes / (Steps * Step.TotalSeconds), 0.1, maxWritesPerSecond);
    }

    [Fact]
    public void An_idle_node_saves_up_for_eight_runs_and_appends_earn_more()
    {
        Assert.Empty(Grant(TimeSpan.FromDays(1)));

        Assert.Equal(8, Drain());
        Assert.Equal(2, Drain(appendedBytes: 256L << 20));
    }

    [Fact]
    public void The_largest_request_takes_turns_with_the_one_furthest_beyond_its_tolerance()
    {
        var (large, old) = (Usual with { Bytes = 9_000_000 }, Usual with { Waited = TimeSpan.FromMinutes(30) });
        var eager = Usual with { Bytes = 1, Tolerance = TimeSpan.FromSeconds(1) };
        Drain();

        Assert.Equal([1], Grant(OneRun, Usual, large, old, eager));
        Assert.Equal([3], Grant(OneRun, Usual, large, old, eager));
        Assert.Equal([1], Grant(OneRun, Usual, large, old, eager));
        Assert.Equal([2], Grant(OneRun, Usual, large, old with { Waited = TimeSpan.FromHours(1) }, eager));
    }

    [Fact]
    public void An_empty_budget_holds_nothing_beyond_the_longest_delay_or_the_largest_size_and_keeps_no_debt()
    {
        Drain();

        Assert.Equal(
            [1, 2], Grant(TimeSpan.Zero, Usual, Usual with { Waited = MaxDelay }, Usual with { Bytes = CleanupBudget.MaxWaitingBytes }));
        Assert.Equal([0], Grant(OneRun, Usual));
    }

    private int Drain(long appendedBytes = 0) =>
        _budget.Grant(Enumerable.Range(0, 100).ToDictionary(p => p, _ => Usual), TimeSpan.Zero, appendedBytes).Count;

    private List<int> Grant(TimeSpan elapsed, params CleanupRequest[] requests) =>
        [.. _budget.Grant(requests.Index().ToDictionary(), elapsed, appendedBytes: 0).Order()];
}
