namespace Baton.DevHost.Chaos.Rounds;

/// <summary>How a node goes silent without a reset.</summary>
public enum SilenceKind
{
    /// <summary>SIGSTOP, and later SIGCONT.</summary>
    Freeze,

    /// <summary>Traffic to the node is dropped. It still writes heartbeats.</summary>
    InboundBlackHole,

    /// <summary>Its storage traffic is dropped too.</summary>
    BlackHole,
}

/// <summary>A node goes silent for a while, and then continues.</summary>
/// <param name="Kind">How.</param>
/// <param name="Node">Its index.</param>
/// <param name="Duration">For how long.</param>
public sealed record Silence(SilenceKind Kind, int Node, TimeSpan Duration)
{
    /// <summary>Draws one, from too short for a failover to well above the heartbeat timeout.</summary>
    internal static Silence Draw(Random random, IReadOnlyList<int> nodes) => new(
        (SilenceKind)random.Next(Enum.GetValues<SilenceKind>().Length),
        nodes[random.Next(nodes.Count)],
        TimeSpan.FromMilliseconds(random.Next(500, 8_000)));

    /// <summary>What happens to the node, as a predicate.</summary>
    internal string Describe()
    {
        var what = Kind switch
        {
            SilenceKind.Freeze => "is frozen",
            SilenceKind.InboundBlackHole => "is unreachable",
            _ => "is unreachable and cut off from storage",
        };
        return FormattableString.Invariant($"{what} for {Duration.TotalSeconds:0.0} s");
    }
}
