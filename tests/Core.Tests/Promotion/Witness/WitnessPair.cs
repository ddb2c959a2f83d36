using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;
using static Baton.Core.Tests.Pairs.Configuration.Configurations;

namespace Baton.Core.Tests.Promotion.Witness;

/// <summary>Primary c1 and secondary c2 under RPO 0, with a witness, at configuration version <see cref="Now"/>.</summary>
internal static class WitnessPair
{
    public const long Now = 7;
    public const string Address = "https://third.example/baton/witness";

    public static ReplicateConfiguration Unwitnessed { get; } = Base with { Topics = TopicFilter.All, MaxLagMs = 0 };

    public static ReplicateConfiguration Witnessed { get; } = Unwitnessed with { Witness = new(Address) { Token = "sig=secret" } };

    /// <summary>It lists nobody, and an earlier version wrote it.</summary>
    public static WitnessRecord Empty { get; } = new(WitnessConfiguration.PairOf(Witnessed), Epoch: 3, "c1", Now - 2);

    public static WitnessRecord Listing { get; } = Empty.Listed("c2", Now - 1);

    public static WitnessRecord Claimed { get; } = Listing.ClaimedBy("c2", "c1", 4)!;

    public static StoredRole Secondary => After(null, Witnessed, "c2");

    /// <summary>The row of a primary that has been joining before.</summary>
    public static StoredRole Primary(WitnessPhase phase)
    {
        var first = After(null, Witnessed);
        return first with
        {
            Witness = first.Witness! with { Phase = phase, IsShared = true },
            MaxLagMs = phase == WitnessPhase.Alone ? null : 0,
        };
    }

    public static StoredRole After(StoredRole? row, ReplicateConfiguration next, string clusterId = "c1") =>
        After(row, PairEvent.Of(next, clusterId));

    public static StoredRole After(StoredRole? row, PairEvent happened) =>
        StoredRole.Of(PairTransitions.Apply(row?.ToRole(), happened, Now)!);

    public static WitnessStep Enter(WitnessPhase phase) => new WitnessStep.Apply(new PairEvent.PhaseEntered(phase));
}
