using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Protection;

/// <summary>What a primary has promised its secondaries about RPO 0.</summary>
public enum SyncPhase
{
    /// <summary>Nothing, and they know it.</summary>
    Off,

    /// <summary>Clients see only what every secondary has.</summary>
    On,

    /// <summary>The promise is withdrawn, and still kept while the secondaries are told.</summary>
    Ending,

    /// <summary>It is no longer kept, and a secondary may still rely on it.</summary>
    Unconfirmed,

    /// <summary>It is no longer kept. A secondary may not know that, but the witness keeps it from being promoted as lossless.</summary>
    Unlisted,
}

/// <summary>
/// RPO 0 in the metadata log, where it is ordered with commits and reaches the secondaries. The primary's metadata leader makes it follow
/// the configuration. Each step is one record, and the next leader continues from there.
/// </summary>
/// <param name="Phase">The promise.</param>
/// <param name="FenceId">
/// While it is unconfirmed: a secondary may know the transactions and producers through this id, and would let them commit. So nothing
/// more of theirs is acknowledged.
/// </param>
public sealed record SyncState(SyncPhase Phase, long FenceId = 0)
{
    /// <summary>No promise.</summary>
    public static SyncState Off { get; } = new(SyncPhase.Off);

    /// <summary>Whether acknowledgements and reads wait for the secondaries.</summary>
    [JsonIgnore]
    public bool Waits => Phase is SyncPhase.On or SyncPhase.Ending;

    /// <summary>Whether a secondary may be promoted as lossless, and so with a <see cref="SmallGap"/>.</summary>
    [JsonIgnore]
    public bool MayBeReliedOn => Phase is not (SyncPhase.Off or SyncPhase.Unlisted);

    /// <summary>Whether a batch of this transaction may be acknowledged only if the secondaries have it.</summary>
    public bool Fences(long txnId) => Phase == SyncPhase.Unconfirmed && txnId != 0 && txnId <= FenceId;

    /// <summary>The next state, or this one.</summary>
    /// <param name="isWanted">The configuration has RPO 0 and a secondary.</param>
    /// <param name="isKnown">Every secondary has this state durably.</param>
    /// <param name="isOverdue">They have had time to fetch it.</param>
    /// <param name="nextId">An id above that of every transaction so far.</param>
    /// <param name="isAlone">The primary has removed its secondary in the witness.</param>
    public SyncState Next(bool isWanted, bool isKnown, bool isOverdue, long nextId, bool isAlone = false) => Phase switch
    {
        _ when isAlone && MayBeReliedOn => new(SyncPhase.Unlisted),
        SyncPhase.Off => isWanted ? new(SyncPhase.On) : this,
        SyncPhase.On => isWanted ? this : new(SyncPhase.Ending),
        _ when isKnown => Off,
        SyncPhase.Ending when isOverdue && !isWanted => new(SyncPhase.Unconfirmed, nextId),
        _ => this,
    };

    /// <summary>The append that puts it into <paramref name="mirror"/>. A fence uses up its id.</summary>
    public IReadOnlyList<MetadataCommand> Commands(MirrorState mirror) => Phase == SyncPhase.Unconfirmed
        ? [new SetKnownTransactions(FenceId), new SetMirrorState(mirror with { Sync = this })]
        : [new SetMirrorState(mirror with { Sync = this })];
}
