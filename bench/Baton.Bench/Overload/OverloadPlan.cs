using Baton.DevHost.Clusters;

namespace Baton.Bench.Overload;

/// <summary>What a load consists of.</summary>
internal sealed record Shape(string Name, int Producers, int MessageBytes, int Partitions)
{
    public static readonly IReadOnlyList<Shape> All =
    [
        new("bytes", Producers: 18, MessageBytes: 10_000, Partitions: 12),
        new("batches", Producers: 48, MessageBytes: 100, Partitions: 100),
    ];
}

/// <summary>The options of <see cref="OverloadBench"/>.</summary>
internal sealed record OverloadPlan(
    Conditions Conditions, bool IsPair, bool KillsLeader, int[] Multiples, TimeSpan Offer, TimeSpan Backlog, Action<string> Say);
