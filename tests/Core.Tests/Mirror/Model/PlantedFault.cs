namespace Baton.Core.Tests.Mirror.Model;

/// <summary>A mistake that the model makes on purpose, to show that its checks find it.</summary>
public enum PlantedFault
{
    None,

    /// <summary>A promoted cluster appends without writing the gap.</summary>
    GapLeftOut,

    /// <summary>A forced promotion is recorded as a switchover, so the epoch goes on.</summary>
    PromotionKeepsEpoch,

    /// <summary>A switchover does not wait for the successor.</summary>
    SwitchoverWithoutDrain,

    /// <summary>A shipment loses its last record.</summary>
    ShipmentCutShort,

    /// <summary>Records are shipped without their producer ids.</summary>
    ProducerIdsDropped,

    /// <summary>A secondary's request names no epochs.</summary>
    EpochsNotCompared,

    /// <summary>A topic that the primary lacks is deleted instead of retired.</summary>
    DeleteInsteadOfRetire,

    /// <summary>A secondary keeps a topic that has diverged.</summary>
    DivergenceIgnored,

    /// <summary>A secondary takes any topic of the same name for its copy.</summary>
    TopicsPairedByName,

    /// <summary>A secondary clamps committed offsets to the end of its log.</summary>
    OffsetsClamped,

    /// <summary>After a crash between two batches of commands, a secondary asks only for later changes.</summary>
    PartialMetadataTakenForWhole,

    /// <summary>A secondary does not move its log start.</summary>
    LogStartNotMirrored,
}
