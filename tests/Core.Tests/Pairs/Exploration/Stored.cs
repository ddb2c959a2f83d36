using System.Collections.Concurrent;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>A cluster's role and metadata. There is one instance for each value, so what follows from them is computed once.</summary>
internal sealed class Stored
{
    /// <summary>Every row has this version between two steps. The versions in its past are numbered from 1, in their order.</summary>
    public const long PresentVersion = 5;

    private static readonly ConcurrentDictionary<(string, ReplicateStanding, MirrorState?), Stored> Instances = new();

    private readonly MetadataState _metadata;

    private Stored(string id, ReplicateStanding row, MirrorState? state)
    {
        (Id, Row, State) = (id, row, state);
        _metadata = state is null ? MetadataState.Empty : Catalogue.Of(new SetMirrorState(state));
        var known = Knowing(null);
        AcceptsWrites = known.CheckWrite(state, TimeSpan.Zero).Refusal is null;
        AcknowledgesAlone = AcceptsWrites && !known.IsSynchronous;
        View = known.View(TimeSpan.Zero, isPaced: false);
    }

    public string Id { get; }

    public ReplicateStanding Row { get; }

    public MirrorState? State { get; }

    public bool AcceptsWrites { get; }

    /// <summary>It acknowledges writes that the other cluster has not confirmed.</summary>
    public bool AcknowledgesAlone { get; }

    public MirrorRoleView View { get; }

    /// <summary>The same with canonical versions. Versions are only ever compared, so only their order counts.</summary>
    public Stored Renumbered => field ??= Renumber();

    public static Stored Of(string id, ReplicateStanding row, MirrorState? state) =>
        Instances.GetOrAdd((id, row, state), key => new Stored(key.Item1, key.Item2, key.Item3));

    /// <summary>What its nodes know after a promotion check that has brought <paramref name="other"/>.</summary>
    public RoleSnapshot Knowing(MirrorRoleView? other) =>
        new(Id, HasJoined: true, Row, new PromotionCheck(Row.Version, other is null ? [] : [other]), _metadata, Cluster: null);

    private Stored Renumber()
    {
        var (role, written) = (Row.Mirror!, State?.Version ?? 0);
        var discard = role.DiscardVersion > written ? role.DiscardVersion : 0;
        long[] versions = [.. new[] { 0, role.PrimarySince, discard, written }.Distinct().Order()];

        // What is suspended only starts the updates of `rpo 0` and `witness set`, and those are tried in every state.
        role = role with { PrimarySince = Rank(role.PrimarySince), DiscardVersion = Rank(discard), Suspended = null };
        return Of(Id, Row with { Version = PresentVersion, Mirror = role }, State is null ? null : State with { Version = Rank(written) });

        long Rank(long version) => Array.IndexOf(versions, version);
    }
}
