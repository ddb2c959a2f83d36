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
    Conditions Conditions, bool IsPair, bool KillsLeader, int[] Multiples, TimeSpan Offer, TimeSpan Backlog, Action<string> Say)
{
    /// <summary>How long the last multiple is offered.</summary>
    public TimeSpan LastOffer { get; init; } = Offer;

    /// <summary>Added to each storage call of the secondary.</summary>
    public TimeSpan SecondaryDelay { get; init; }

    public ProducerTimeouts Timeouts => IsPair ? ProducerTimeouts.OfPair : ProducerTimeouts.Default;
}

/// <summary>A producer's <c>socket.timeout.ms</c> and <c>message.timeout.ms</c>. Null keeps librdkafka's default.</summary>
internal sealed record ProducerTimeouts(int? SocketMs, int? MessageMs)
{
    public static readonly ProducerTimeouts Default = new(SocketMs: null, MessageMs: null);

    /// <summary>What the manual recommends for a pair.</summary>
    public static readonly ProducerTimeouts OfPair = new(SocketMs: 10_000, MessageMs: 30_000);

    /// <summary>The shortest timeout of a write. By default that is <c>request.timeout.ms</c>.</summary>
    public TimeSpan Shortest => TimeSpan.FromMilliseconds(SocketMs ?? 30_000);
}
