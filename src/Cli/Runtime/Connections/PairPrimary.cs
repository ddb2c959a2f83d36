namespace Baton.Cli.Runtime.Connections;

/// <summary>The primary of a cluster that is not the primary itself.</summary>
/// <param name="Of">That cluster's id.</param>
/// <param name="Id">The primary's cluster id.</param>
/// <param name="IsSuccessor">It was promoted in that cluster's place.</param>
/// <param name="IsMirrored">Whether the pair's patterns match a topic of the command.</param>
internal sealed record PairPrimary(string Of, string Id, bool IsSuccessor, Func<string, bool> IsMirrored)
{
    /// <summary>Null unless it has a profile, and has confirmed its role.</summary>
    public NamedCluster? Connected { get; init; }

    /// <summary>How to run the command there.</summary>
    public string Advice { get; init; } = "";

    public string Relation => $"{Of} {(IsSuccessor ? "was superseded by" : "is a secondary of")} {Id}";

    public PairPrimary At(NamedCluster cluster) => this with { Connected = cluster, Advice = $"Run this there, with{cluster.Argument}." };
}
