namespace Baton.Core.Coordination.Transactions;

/// <summary>The producer that holds a transactional id.</summary>
/// <param name="TransactionalId">The id.</param>
/// <param name="ProducerId">The producer.</param>
/// <param name="Epoch">Its epoch. A lower one is fenced.</param>
/// <param name="TimeoutMs">How long its transactions may last.</param>
public sealed record TransactionalProducer(string TransactionalId, long ProducerId, short Epoch, int TimeoutMs)
{
    /// <summary>Characters of a transactional id.</summary>
    public const int MaxIdLength = 1_024;

    /// <summary>The <see cref="ClusterEpoch"/> after a repair or a change of the primary that may have lost its last changes.</summary>
    public const long UnknownClusterEpoch = -1;

    /// <summary>Rises with every write for this id, except when an ongoing transaction gets another partition or group.</summary>
    public long Version { get; init; }

    /// <summary>The <see cref="Version"/> of its last InitProducerId or decision. Later requests belong to its next transaction.</summary>
    public long IdleVersion { get; init; }

    /// <summary>Its latest transaction; 0 if it has had none in this epoch.</summary>
    public long TxnId { get; init; }

    /// <summary>Whether that committed; null until it is decided.</summary>
    public bool? Committed { get; init; }

    /// <summary>The producer that may adopt this epoch: it asked for it, or its transaction timed out. -1 for none.</summary>
    public long LastProducerId { get; init; } = -1;

    /// <summary>That producer's epoch.</summary>
    public short LastEpoch { get; init; } = -1;

    /// <summary>The <see cref="Pairs.Roles.MirrorState.Epoch"/> in which it got its producer id.</summary>
    public long ClusterEpoch { get; init; }

    /// <summary>The <see cref="Pairs.Protection.SyncState.FenceId"/> under which it was initialised, if any.</summary>
    public long? FenceId { get; init; }

    /// <summary>Its latest transaction has offsets. Up to 0.9.0 only clusters that mirror noted it.</summary>
    public bool? CommitsOffsets { get; init; }
}

/// <summary>Who sends a transactional request.</summary>
/// <param name="TransactionalId">Its transactional id.</param>
/// <param name="ProducerId">Its producer id; -1 in its first InitProducerId.</param>
/// <param name="Epoch">Its epoch.</param>
public readonly record struct ProducerIdentity(string TransactionalId, long ProducerId, short Epoch);
