using System.Collections.Concurrent;
using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>A replicate configuration of the clusters a and b, as a value.</summary>
/// <param name="Owner">The source of the other cluster, or the only cluster.</param>
/// <param name="IsPair">It has both clusters.</param>
internal sealed record Setup(string Owner, bool IsPair)
{
    private static readonly ConcurrentDictionary<Setup, ReplicateConfiguration> Built = new();

    public bool HasRpoZero { get; init; }

    public bool HasWitness { get; init; }

    /// <summary>The secret that it has as the token of a.</summary>
    public int TokenA { get; init; }

    public int TokenB { get; init; }

    public ReplicateConfiguration Configuration => Built.GetOrAdd(this, setup => setup.Build());

    public static string Token(int secret) => secret == 0 ? "first" : $"rotated-{secret}";

    public bool Follows(string id) => IsPair && Owner != id;

    public bool Feeds(string id) => IsPair && Owner == id;

    public int TokenOf(string id) => id == "a" ? TokenA : TokenB;

    private ReplicateConfiguration Build()
    {
        ReplicateCluster Entry(string id) => new(id, $"https://{id}.example", [$"{id}-ch0"], Token(TokenOf(id)));
        if (!IsPair)
        {
            return new ReplicateConfiguration([Entry(Owner)]);
        }

        return new ReplicateConfiguration([Entry("a"), Entry("b")], new ReplicateTopology([new(Owner, World.Other(Owner))]))
        {
            Topics = TopicFilter.All,
            MaxLagMs = HasRpoZero ? 0 : null,
            Witness = HasWitness ? new("https://third.example/baton/witness") : null,
        };
    }
}
