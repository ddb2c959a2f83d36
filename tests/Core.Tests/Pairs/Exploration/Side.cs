using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>One cluster. Its nodes know all that it has stored, and keep nothing else.</summary>
/// <param name="Setup">Its configuration.</param>
/// <param name="Stored">Its role and metadata.</param>
internal sealed record Side(Setup Setup, Stored Stored)
{
    public string Id => Stored.Id;

    public ReplicateStanding Row { get => Stored.Row; init => Stored = Stored.Of(Id, value, State); }

    public MirrorState? State { get => Stored.State; init => Stored = Stored.Of(Id, Row, value); }

    /// <summary>A promotion has stored its configuration.</summary>
    public bool IsForced { get; init; }

    /// <summary>The operation that holds its cluster lock.</summary>
    public Operation? Running { get; init; }

    /// <summary>The configurations in its log that the other cluster has yet to get.</summary>
    public Shipment? Unsent { get; init; }

    /// <summary>The configuration that restores the pair after a promotion through the witness.</summary>
    public Setup? PairNote { get; init; }

    /// <summary>Its replication secret: how often that was rotated.</summary>
    public int Secret { get; init; }

    /// <summary>The epoch of the last acknowledged write that the other cluster lacks; null if it lacks none.</summary>
    public long? AheadIn { get; init; }

    /// <summary>For the checks: 1 if the other cluster has missed its promotion as a copy, 2 if it has missed more.</summary>
    public int UnheardEpochs { get; init; }

    /// <summary>For the checks: its override that could not write the witness, until that or the other cluster is reached.</summary>
    public BlindOverride Override { get; init; }

    public PairRole Role => Row.Role!;

    public UpdateAdmission Admission => new(Id, new ReplicateConfigurationMeta(Setup.Configuration, Row.Version, IsForced, null), Row);

    /// <summary>A fetch brings the records with the metadata, so a copy that has the promise of RPO 0 has a synchronous cut.</summary>
    public bool IsLossless => State is { IsCopy: true, Sync.Phase: SyncPhase.On };

    /// <summary>Whether <paramref name="other"/> accepts the token that this cluster's role has for it.</summary>
    public bool HasTokenOf(Side other) =>
        (Role.Peer(other.Id) ?? Role.Candidate(other.Id))?.Token == Setup.Token(other.Secret);

    public override string ToString()
    {
        var phase = Role is not PairRole.Secondary && Role.Witness is { } witness ? $", {witness.Phase}" : "";
        return $"{Id}: {Role.GetType().Name}{phase}, epoch {State?.Epoch}{(AheadIn is null ? "" : ", has writes of its own")}";
    }
}

internal enum BlindOverride
{
    None,

    /// <summary>Of a promotion, which excuses the other cluster only until the witness is within reach again.</summary>
    Promotion,

    /// <summary>Of an update, which may drop the witness for good.</summary>
    Update,
}

/// <summary>A configuration on its way to the other cluster, and those behind it.</summary>
/// <param name="Setup">The configuration.</param>
/// <param name="Token">The secret that the sender has for the other cluster.</param>
/// <param name="IsFailback">The sender knew that it was replaced.</param>
/// <param name="Next">The next one.</param>
internal sealed record Shipment(Setup Setup, int Token, bool IsFailback, Shipment? Next = null)
{
    public Shipment Before(Shipment last) => this with { Next = Next is null ? last : Next.Before(last) };
}
